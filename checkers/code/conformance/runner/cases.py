"""A case: the steps that are to overlap, or the step that a fault strikes, and the way there."""

from __future__ import annotations

from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import lru_cache
from operator import methodcaller
from typing import Any, NamedTuple, TypeVar

from quorate.harness.event_loop.moments import REQUESTS, SLOW_JOBS
from quorate.harness.event_loop.resources import Moment
from quorate.harness.event_loop.schedule import CRASH
from quorate.harness.history import History
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Kind
from quorate.language.retries import AutoCapacityEvaluator
from quorate.language.roles.table import UNDECLARED, SpecRoles
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap
from quorate.traces.differences import state_differences
from quorate.traces.formatting import step_text
from quorate.traces.partial_states import Named
from quorate.traces.participants.events import SYSTEM
from quorate.traces.participants.nodes import node_of
from quorate.traces.spec_run import SpecRun
from quorate.traces.trace import StepOverlap, Trace

T = TypeVar("T")
Lanes = tuple[tuple[Label, ...], ...]
Footprint = frozenset[str] | None
"""The things that a stretch of code has used; None for anything. See `probes.sections`."""
IN_TURN = "requests in turn"
"""The resource of a moment before a request, from which on the steps take turns at the server."""
PAUSED = "paused requests"
"""The resource of a moment before a request, at which a step stays throughout a time-out."""
HELD = "held awaits"
"""The resource of a moment at an await, at which a step stays until the others end or block."""


class OverlappingStep(NamedTuple):
    """A step, with the states between which the spec takes it if nothing else happens."""

    label: Label
    before: Named
    after: Named

    @property
    def changes(self) -> set[str]:
        """The variables that it changes."""
        return {name for name, old in self.before.items() if old != self.after[name]}


@dataclass(frozen=True)
class OverlapCase:
    """Lanes of steps that run at the same time, after the `labels` have led through the `states`.

    1. The steps of a lane follow each other. Only a concurrent node has steps in two lanes.
    2. If the lanes are the first steps of processes, those processes run freely instead.
    3. With `strict`, the code must refuse a step that the spec forbids, and may not just ignore it;
       processes must end as the spec's do.
    4. A case `is_blind` if an order of its steps leaves the spec's types, and so explains anything.
    5. `moment`, `fault`, `then`, `queries`, `messages` and `second_key` are those of `StepOverlap`.
    6. `kinds` are that of the first step, and those of the other steps or of the fault.
    7. A restart `is_shown` if at that moment the adapter shows the node as up.
    8. It `is_interrupted` unless its run has shown that the steps merely follow each other.
    """

    states: tuple[State, ...]
    labels: tuple[Label, ...]
    lanes: Lanes
    strict: bool = True
    is_blind: bool = False
    moment: Moment = field(default_factory=Moment)
    fault: str = ""
    then: tuple[Label, ...] = ()
    queries: tuple[Label, ...] = ()
    messages: tuple[str, ...] = ()
    second_key: int = 0
    kinds: tuple[Hashable, ...] = ()
    is_shown: bool = True
    is_interrupted: bool = field(default=True, compare=False)
    fails_in_adapter: bool = False
    """True once its run has ended in an exception of the adapter."""
    is_forced: bool = False
    """True if the spec allows the crash before the step, but not after it."""
    loss: int = 0
    """The way in which the crash loses unsynced changes; see `Resource.lose_power`."""
    roles: SpecRoles = field(default=UNDECLARED, compare=False, repr=False)
    is_tentative: bool = False
    """True if steps of one node overlap in it, and the adapter does not say that they can."""

    @classmethod
    def of(cls, trace: Trace) -> OverlapCase:
        """The case that a trace has saved."""
        saved = trace.meta.overlap
        assert saved is not None
        states = trace.states[: saved.start + 1]
        labels = trace.labels[: saved.start]
        return cls(
            states,
            labels,
            saved.lanes,
            saved.strict,
            moment=Moment(saved.resource, saved.moment),
            fault=saved.fault,
            then=saved.then,
            queries=saved.queries,
            messages=saved.messages,
            second_key=saved.second_key,
        )

    def saved(self, schedule: Mapping[str, Any]) -> StepOverlap:
        """The form in which a trace has it."""
        return StepOverlap(
            start=len(self.labels),
            lanes=self.lanes,
            strict=self.strict,
            schedule=schedule,
            moment=self.moment.number,
            fault=self.fault,
            then=self.then,
            queries=self.queries,
            messages=self.messages,
            resource=self.moment.resource,
            second_key=self.second_key,
        )

    def at(self, sent: OverlapCase) -> OverlapCase:
        """A worker's case with the states that it was sent. Under CPython, copies have no steps."""
        return replace(self, states=sent.states)

    @property
    def sequel(self) -> tuple[Label, ...]:
        """The steps after the lanes. A further step could repair what the queries would show."""
        return (*self.then, *self.queries) if self.recovery else (*self.queries, *self.then)

    @property
    def steps(self) -> tuple[Label, ...]:
        """The steps of all lanes."""
        return tuple(label for lane in self.lanes for label in lane)

    @property
    def own_lanes(self) -> Lanes:
        """The lanes of the first key."""
        return tuple(lane for at, lane in enumerate(self.lanes, 1) if at != self.second_key)

    @property
    def meeting(self) -> Moment:
        """The moment of the first step at which the others begin."""
        if self.moment.resource == HELD:
            return Moment(number=self.moment.number)
        is_at_request = self.moment.resource in (IN_TURN, PAUSED)
        return Moment(REQUESTS, self.moment.number) if is_at_request else self.moment

    @property
    def has_slow_jobs(self) -> bool:
        """True if its moment comes only if the jobs of pools take time."""
        return self.moment.resource == SLOW_JOBS

    @property
    def is_of_restart(self) -> bool:
        """True if the first step starts a node again, by itself or as a part of a crash."""
        return self.lanes[0][0].kind in (Kind.RESTART, Kind.CRASH)

    @property
    def is_of_crashing_node(self) -> bool:
        """True if the first step belongs to the node that a crash names."""
        return self.fault == CRASH and self.node(self.steps[0]) == self.node(self.then[0]) != SYSTEM

    def node(self, step: Label) -> str:
        """The node that takes a step. A step without one can overlap with any other."""
        return node_of(step, self.roles)

    @property
    def is_within_a_node(self) -> bool:
        """True if some node has steps in two lanes."""
        lanes = [{*map(self.node, lane)} - {SYSTEM} for lane in self.lanes]
        return sum(map(len, lanes)) > len(set[str]().union(*lanes))

    @property
    def recovery(self) -> tuple[Label, ...]:
        """The crash that is the fault, and the restart after it."""
        return self.then if self.fault == CRASH else ()

    @property
    def fault_text(self) -> str:
        """The fault, in words."""
        return step_text(self.then[0]) if self.fault == CRASH else "a cancellation"

    @property
    def actions(self) -> str:
        """The names of the steps' actions."""
        return " and ".join(sorted(step.action for step in self.steps))


class LabelFollower:
    """Follows labels through a spec."""

    def __init__(self, instance: Instance) -> None:
        self._semantics = AutoCapacityEvaluator(instance, instance)
        self._names = [variable.name for variable in instance.ir.variables]
        self._next = lru_cache(1 << 12)(self._successors)

    def _successors(self, state: State, label: Label) -> list[tuple[Label, State]]:
        """The step with the label's choices first, and then those with others."""
        steps = self._semantics(methodcaller("taken", state, label))
        steps = sorted(steps, key=lambda step: step.label != label)
        return [(step.label, step.target) for step in steps if not isinstance(step.target, Trap)]

    def named(self, state: State) -> Named:
        """A state by its variables."""
        return dict(zip(self._names, state, strict=True))

    def starts(self) -> list[State]:
        """The initial states."""
        every = self._semantics(methodcaller("initial_states"))
        return [state for state in every if not isinstance(state, Trap)]

    def taken(self, state: State, labels: Iterable[Label]) -> list[tuple[Label, State]]:
        """Those of the steps that are possible one after another, with their states."""
        found = []
        for label in labels:
            for step in self._next(state, label)[:1]:
                found.append(step)
                state = step[1]
        return found

    def run_of(self, case: OverlapCase, labels: Iterable[Label]) -> SpecRun:
        """The way to a case, followed by those of some steps that are possible."""
        taken = self.taken(case.states[-1], labels)
        states = *case.states, *(state for _, state in taken)
        return SpecRun(states, (*case.labels, *(label for label, _ in taken)))

    def is_cut(self, state: State, label: Label) -> bool:
        """True if a step ends at a `within`, or at the constraint of a module."""
        cut = self._semantics(methodcaller("cut", state))
        return any((x.action, x.parameters) == (label.action, label.parameters) for x in cut)

    def ends(self, state: State, labels: Iterable[Label]) -> list[Named]:
        """All states that the steps can lead to, whatever they choose."""
        states = [state]
        for label in labels:
            states = [after for state in states for _, after in self._next(state, label)]
        return list(map(self.named, states))

    def only_reads(self, state: State, label: Label) -> bool:
        """True if no outcome of a step changes the state."""
        return all(after == state for _, after in self._next(state, label))

    def queries_in(self, state: State, labels: Iterable[Label]) -> list[Label]:
        """Those of a case's queries that still are some. Background work may have moved on."""
        return [x for x in labels if self._next(state, x) and self.only_reads(state, x)]

    def successors(self, state: State) -> list[tuple[Label, State]]:
        """All steps out of a state."""
        every = self._semantics(methodcaller("successors", state))
        return [(x.label, x.target) for x in every if not isinstance(x.target, Trap)]

    def walk(self, state: State, actions: Collection[str], most: int) -> list[Label]:
        """Some steps that change the state, with many different actions. Time goes first."""
        labels = list[Label]()

        def rank(step: tuple[Label, State]) -> tuple[bool, int]:
            label, _ = step
            times = sum(earlier.action == label.action for earlier in labels)
            return label.kind is not Kind.TIMEOUT or times >= most // 2, times

        for _ in range(most):
            every = self.successors(state)
            steps = [(x, after) for x, after in every if x.action in actions and after != state]
            if not steps:
                break
            label, state = min(steps, key=rank)
            labels.append(label)
        return labels

    def steps(self, states: Sequence[State], labels: Sequence[Label]) -> list[OverlappingStep]:
        """The steps of a path."""
        named = list(map(self.named, states))
        return list(map(OverlappingStep, labels, named, named[1:]))

    def history(self, case: OverlapCase) -> History:
        """The history of a case before its first call."""
        initial, *later = map(self.named, case.states)
        return History(initial, tuple(zip(case.labels, later, strict=True)), case.messages)

    def leads_to(self, case: OverlapCase, order: Sequence[Label], shown: Named) -> bool:
        """True if some steps of a case end in the code's state. Past a bound, they do not."""
        return not state_differences(self.named(self.run_of(case, order).states[-1]), shown)

    def lane(self, state: State, labels: Sequence[Label]) -> list[OverlappingStep]:
        """The steps of a lane, as if it ran alone."""
        states = [state, *(after for _, after in self.taken(state, labels))]
        return self.steps([*states, *states[-1:] * len(labels)], labels)

    def after(self, case: OverlapCase, labels: Iterable[Label]) -> OverlapCase | None:
        """A case at the end of another way; None if its steps are not as possible there."""

        def possible(case: OverlapCase) -> list[int]:
            ways = ((*way, *case.sequel) for way in (*orders(case.lanes), ()))
            return [len(self.taken(case.states[-1], way)) for way in ways]

        taken = self.taken(case.states[0], labels)
        states = case.states[0], *(state for _, state in taken)
        moved = replace(case, states=states, labels=tuple(label for label, _ in taken))
        return moved if possible(moved) == possible(case) else None

    def in_turn(self, case: OverlapCase) -> list[SpecRun]:
        """The spec's runs through the steps of a case, and their beginnings, the shortest first."""
        runs = {}
        for order in orders(case.lanes):
            run = self.run_of(case, (*order, *case.sequel))
            for length in range(len(case.labels), len(run.labels) + 1):
                runs[run.labels[:length]] = run.until(length)
        return sorted(runs.values(), key=lambda run: len(run.labels))

    def lanes(self, case: OverlapCase) -> list[list[OverlappingStep]]:
        """The steps of each lane. One that begins within the first step follows it, if it can."""
        start = later = case.states[-1]
        both = self.taken(start, case.steps) if case.moment and not case.second_key else []
        if len(both) == len(case.steps):
            later = both[0][1]
        return [self.lane(later if at else start, labels) for at, labels in enumerate(case.lanes)]


def orders(lanes: Sequence[Sequence[T]]) -> Iterator[tuple[T, ...]]:
    """All ways to run the steps one at a time."""
    if not any(lanes):
        yield ()
    for at, lane in enumerate(lanes):
        if lane:
            others = [*lanes[:at], lane[1:], *lanes[at + 1 :]]
            yield from ((lane[0], *rest) for rest in orders(others))
