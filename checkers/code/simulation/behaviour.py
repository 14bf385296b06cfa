"""Matches the events of an implementation to a behaviour of its spec."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from quorate.harness.observed import ObservedEvent
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.language.ir.types import BagType, RecordType, SetType, UnionType
from quorate.language.retries import growing
from quorate.language.roles.table import Role
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label, Trap
from quorate.traces.claims.disabled import false_guards
from quorate.traces.differences import FieldDiff, state_differences
from quorate.traces.partial_states import Named

from ...specs.confirmation import ReferenceRun

MOST_RUNS = 8
"""The maximum number of matching runs tracked at once."""
MOST_STEPS = 6
"""The maximum number of spec steps per event."""
MOST_STATES = 20_000
"""States looked at for one event."""

FOLLOWING = (Kind.INTERNAL, Kind.TIMEOUT, Kind.REQUEST)
"""Kinds of step that a core may take by itself after the first step of an event."""


@dataclass(frozen=True)
class MatchedSpecRun:
    """The run of the spec that matches the longest prefix of the observed events.

    `steps` has the run's length in steps after each event. `parted` is the index of the first
    unmatched event, if any, and `reasons` explain the mismatch.
    """

    run: ReferenceRun
    steps: tuple[int, ...]
    parted: int | None = None
    reasons: tuple[str, ...] = ()


@growing
def follow(instance: Instance, start: Named, observed: Sequence[ObservedEvent]) -> MatchedSpecRun:
    """Find the run of a spec that shows the same states, event by event."""
    search = _EventToStepMatcher(instance)
    initial = [one for one in instance.evaluator().initial_states() if not isinstance(one, Trap)]
    runs = [ReferenceRun((state,)) for state in initial if not search.differences(state, start)]
    if not runs:
        reason = "it does not start in a state of the spec"
        return MatchedSpecRun(ReferenceRun((initial[0],)), (), 0, (reason,))
    steps: list[int] = []
    for number, event in enumerate(observed):
        longer = search.after(runs, event)
        if not longer:
            return MatchedSpecRun(runs[0], tuple(steps), number, search.why(runs[0], event))
        runs = longer
        steps.append(len(runs[0].labels))
    return MatchedSpecRun(runs[0], tuple(steps))


class _EventToStepMatcher:
    """Searches for the spec steps that match an event."""

    def __init__(self, instance: Instance) -> None:
        self._instance = instance
        self._evaluator = instance.evaluator()
        self._names = tuple(variable.name for variable in instance.ir.variables)
        kinds = enumerate(variable.type for variable in instance.ir.variables)
        self._messages = [at for at, kind in kinds if _is_of_messages(kind)]
        if (declared := instance.roles.declared.get(Role.NETWORK)) is not None:
            self._messages = [at for at in self._messages if self._names[at] in declared]

    def after(self, runs: Sequence[ReferenceRun], event: ObservedEvent) -> list[ReferenceRun]:
        """Return the shortest extensions of the runs that match the event, within a step limit."""
        level = list(runs)
        if (event.kind is not Kind.DELIVER and event.label is None) or event.message is None:
            found = [run for run in level if self._shows(run.last, event)]
            if found and event.kind in (Kind.DELIVER, *FOLLOWING):
                return found[:MOST_RUNS]
        looked = 0
        for depth in range(MOST_STEPS):
            longer: dict[State, ReferenceRun] = {}
            for run in level:
                for label, state in self._steps(run.last, event, first=depth == 0):
                    longer.setdefault(state, run.then(label, state))
                    looked += 1
            found = [run for run in longer.values() if self._shows(run.last, event)]
            if found or looked > MOST_STATES:
                return found[:MOST_RUNS]
            level = list(longer.values())
        return []

    def _steps(
        self, state: State, event: ObservedEvent, *, first: bool
    ) -> Iterator[tuple[Label, State]]:
        """Yield the candidate steps for an event: those that send only messages it sent."""
        there = self._in_flight(state)
        for step in self._evaluator.successors(state):
            if isinstance(step.target, Trap) or not _fits(step.label, event, first=first):
                continue
            if self._in_flight(step.target) - there <= event.sent:
                yield step.label, step.target

    def _shows(self, state: State, event: ObservedEvent) -> bool:
        sent = not self._messages or event.sent <= self._in_flight(state)
        return sent and not self.differences(state, event.shown)

    def differences(self, state: State, shown: Named) -> tuple[FieldDiff, ...]:
        """Compare a state with the one that the implementation shows."""
        return state_differences(dict(zip(self._names, state, strict=True)), shown)

    def _in_flight(self, state: State) -> set[Value]:
        return {message for at in self._messages for message in state[at]}

    def why(self, run: ReferenceRun, event: ObservedEvent) -> tuple[str, ...]:
        """Explain why no step of the spec matches the event."""
        near = [
            (self.differences(state, event.shown), label)
            for label, state in self._steps(run.last, event, first=True)
        ]
        if near:
            found, nearest = min(near, key=lambda one: len(one[0]))
            told = (f"{d.field}: {_one(d.left)} on the spec, {_one(d.right)}" for d in found)
            return (f"after {nearest} the states differ", *told)
        reasons = []
        ir = self._instance.ir
        for action in ir.actions:
            label: Label | None = event.label
            if event.message is not None:
                kinds = [one.type for one in action.parameters]
                named = type(event.message).__name__
                if kinds and isinstance(kinds[0], RecordType) and kinds[0].name == named:
                    given = ((action.parameters[0].name, event.message),)
                    label = Label(action.name, action.kind, given)
            if label is not None and label.action == action.name:
                guards = false_guards(action, label, run.last, ir, self._instance.universe)
                reasons += [f"{label} is not enabled", *map(str, guards)]
        return tuple(reasons) or ("no step of the spec is like it",)


def _fits(label: Label, event: ObservedEvent, *, first: bool) -> bool:
    if not first:
        return label.kind in FOLLOWING
    if event.label is not None:
        return (label.action, label.parameters) == (event.label.action, event.label.parameters)
    if event.message is not None:
        return label.kind is Kind.DELIVER and event.message in dict(label.parameters).values()
    if event.kind is Kind.TIMEOUT:
        return label.kind in FOLLOWING
    return label.kind is event.kind


def _is_of_messages(kind: object) -> bool:
    inner = kind.element if isinstance(kind, SetType | BagType) else None
    return isinstance(inner, RecordType | UnionType)


def _one(lines: Sequence[str]) -> str:
    return ", ".join(lines) or "nothing"
