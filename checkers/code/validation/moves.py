"""Successor states under a log's events and unlogged steps, for both search strategies."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice

from quorate.language.evaluation.expressions import EvaluationFrame
from quorate.language.ir.capacity import is_open
from quorate.language.ir.nodes import Property, TrapKind
from quorate.language.ir.types import cardinality
from quorate.language.values.core import FrozenBag, State, Value
from quorate.language.values.labels import Label, Trap
from quorate.support.limits import NO_DEADLINE, Deadline, Limit, LimitReached, Stop
from quorate.support.plurals import counted

from .claims import LogClaims
from .log import CandidateAction, LogEvent, LoggedValue
from .order import Cut, PerNodeEvents
from .patterns import ExactPattern, Pattern, SubsetPattern
from .persistent import LargeBag, shared, without
from .steps import ChoiceSequence, CompiledActions

States = tuple[State, ...]
_Bindings = tuple[tuple[Value, ...], ...]

LISTED = 100_000
"""Values of a parameter that the log leaves open, at most."""

FEW = 1000
"""Bindings that are remembered, where they do not depend on the state."""


@dataclass(frozen=True)
class ValidationLimits:
    """Limits of a search. Reaching one makes the verdict "inconclusive".

    `states`: that unlogged steps lead to; `unlogged`: steps in a row without a line; `effort`:
    steps tried to get past one event; `window`: places that an event may be moved by against the
    others; `seconds`: for all of it, None for as long as it takes.
    """

    states: int = 1000
    unlogged: int = 8
    effort: int = 1_000_000
    window: int = 32
    seconds: float | None = None


@dataclass
class LogMatchPoint:
    """Events that have happened, and the states that are possible then."""

    cut: Cut
    states: States
    count: int


@dataclass
class LogStepper:
    """The steps that a log allows, and the progress and limits of a search through them.

    `full`: places of variables, and with how many elements they may keep others out where those of
    a run of the spec need not; `crowded`: so many were met. `growing`: the sets that never keep
    anything from happening otherwise. `heeded`: the claims that no shortcut may overlook.
    """

    steps: CompiledActions
    claims: LogClaims
    runs: PerNodeEvents
    unlogged: tuple[CandidateAction, ...]
    limits: ValidationLimits
    full: tuple[tuple[int, float], ...] = ()
    growing: Collection[str] = ()
    deadline: Deadline = NO_DEADLINE
    heeded: tuple[Property, ...] = ()
    crowded: bool = False
    trail: list[LogMatchPoint] = field(default_factory=list)
    possible: States = ()
    effort: int = 0
    unverified: set[str] = field(default_factory=set)
    """The events that may not have added what they are logged to have added."""
    _window: float = 0
    _held_back: bool = False
    _cut_short: str = ""
    _listed: dict[int, tuple[CandidateAction, _Bindings]] = field(default_factory=dict)

    def watch(self) -> None:
        """Raise LimitReached where a search has taken too long."""
        if (seconds := self.deadline.seconds) is not None and self.deadline.is_over:
            raise LimitReached(Stop.at(Limit.TIME, shown=counted(seconds, "second")))
        if self.effort > self.limits.effort:
            reason = f"{self.limits.effort:,} steps were tried to get past it"
            raise LimitReached(reason, Limit.STEPS)

    def near(self, cut: Cut) -> Iterator[tuple[LogEvent, Cut]]:
        """The events that may come next, and are not moved too far."""
        last = None
        for event, behind in self.runs.next(cut):
            place = self.runs.places[event.line]
            last = place + self._window if last is None else last
            if place > last:
                self._held_back = True
                return
            yield event, behind

    def after(self, states: Iterable[State], event: LogEvent) -> States:
        """The states that an event may lead to."""
        if event.before:
            states = self.closure(states, event.before)
        found: list[State] = []
        for state in states:
            if event.shows(state):
                found.append(state)
            for candidate in event.candidates:
                for binding in self.bindings(state, candidate):
                    found += self.targets(event, state, candidate, binding)
        return tuple(found) if len(found) < 2 else tuple(dict.fromkeys(found))

    def targets(
        self, event: LogEvent, state: State, candidate: CandidateAction, binding: tuple[Value, ...]
    ) -> Iterator[State]:
        """The targets of one step that match the event."""
        self.effort += 1
        for choices, target in self.steps.outcomes(state, candidate.action.name, binding):
            self._note_if_full(target)
            if isinstance(target, Trap) or not event.admits(target):
                continue
            step = candidate.action.name, binding
            is_match = all(self._adds(one, choices, (state, target), step) for one in event.added)
            if is_match and self.claims.allow_step(state, target):
                yield target

    def _taken(
        self, state: State, candidate: CandidateAction, binding: tuple[Value, ...]
    ) -> Iterator[State]:
        self.effort += 1
        for transition in self.steps.taken(state, candidate.action.name, binding):
            target = transition.target
            self._note_if_full(target)
            if not isinstance(target, Trap) and self.claims.allow_step(state, target):
                yield target

    def _note_if_full(self, target: State | Trap) -> None:
        """Note whether there may have been no room for something."""
        if self.full and not self.crowded:
            self.crowded = (
                target.kind is TrapKind.BOUND
                if isinstance(target, Trap)
                else any(len(target[place]) >= size for place, size in self.full)
            )

    def _adds(
        self,
        added: tuple[LoggedValue, SubsetPattern],
        choices: ChoiceSequence,
        ends: tuple[State, State],
        step: tuple[str, tuple[Value, ...]],
    ) -> bool:
        """True if a step adds the elements that the event is logged to have added.

        If the step assigns the whole variable, or a map entry, and the element was already there,
        the next state does not show it. The step is then repeated without the element, ignoring
        guards.
        """
        place, told = added
        held, new = map(place.value, ends)
        if not place.at and place.position not in choices.stored:
            put = [one for one in choices.put.get(place.position, ()) if one in new]
            if isinstance(new, FrozenBag | LargeBag):
                return told.matches(put)
            return all(any(map(one.admits, put)) for one in told.elements)
        there = {one for part in told.elements for one in _matching(part, held)}
        if not there:
            return True
        before = place.changed(ends[0], without(held, there))
        targets = [
            target
            for other, target in self.steps.unguarded.outcomes(before, *step)
            if other.chosen == choices.chosen and not isinstance(target, Trap)
        ]
        return not targets or any(told.admits(place.value(target)) for target in targets)

    def bindings(self, state: State, candidate: CandidateAction) -> Iterator[tuple[Value, ...]]:
        """The parameters that the log allows and for which the action may be enabled."""
        if candidate.is_whole:
            yield tuple(one.value for one in candidate.parameters if isinstance(one, ExactPattern))
            return
        if id(candidate) in self._listed:
            yield from self._listed[id(candidate)][1]
            return
        names = [variable.name for variable in self.steps.ir.variables]
        found = self._bound(candidate, {}, dict(zip(names, state, strict=True)))
        depths = range(len(candidate.parameters))
        if any(self.steps.evaluator.source(candidate.action, depth) for depth in depths):
            yield from found
            return
        first = tuple(islice(found, FEW))
        if len(first) < FEW:  # the same in every state
            self._listed[id(candidate)] = candidate, first
        yield from first
        yield from found

    def other_steps(self, state: State, candidate: CandidateAction) -> Sequence[Label] | None:
        """The enabled steps of an action, if only they can explain why it has no `bindings`."""
        return None

    def _bound(
        self, candidate: CandidateAction, bound: dict[str, Value], variables: dict[str, Value]
    ) -> Iterator[tuple[Value, ...]]:
        action = candidate.action
        depth = len(bound)
        if depth == len(action.parameters):
            yield tuple(bound.values())
            return
        parameter = action.parameters[depth]
        told = candidate.parameters[depth]
        values: Iterable[Value]
        if isinstance(told, ExactPattern):
            values = (told.value,)
        elif is_open(parameter.type) and self.steps.evaluator.source(action, depth) is None:
            reason = f"{action.name}: {parameter.name} has no bounds: log its value"
            raise LimitReached(reason, Limit.METHOD)
        else:
            frame = EvaluationFrame(variables, None, bound)
            values = map(shared, self.steps.evaluator.candidates(action, depth, frame))
        for number, value in enumerate(values):
            if number == LISTED:
                size = cardinality(parameter.type)
                reason = f"{action.name}: {parameter.name} has {size} values: log its value"
                raise LimitReached(reason, Limit.METHOD)
            if told is None or told.admits(value):
                yield from self._bound(candidate, {**bound, parameter.name: value}, variables)

    def closure(self, states: Iterable[State], unlogged: tuple[CandidateAction, ...]) -> States:
        """These states, and those that unlogged steps lead to."""
        found = dict.fromkeys(states)
        newest = tuple(found) if unlogged else ()
        for _ in range(self.limits.unlogged):
            reached = [
                target
                for state in newest
                for one in unlogged
                for binding in self.bindings(state, one)
                for target in self._taken(state, one, binding)
            ]
            newest = tuple(state for state in dict.fromkeys(reached) if state not in found)
            found.update(dict.fromkeys(newest))
            if len(found) > self.limits.states:
                most = counted(self.limits.states, "state")
                self._cut_short = f"unlogged steps lead to more than {most}"
                return tuple(found)
            if not newest:
                return tuple(found)
        self._cut_short = f"more than {self.limits.unlogged} unlogged steps may come in a row"
        return tuple(found)


def _matching(part: Pattern, held: Collection[Value]) -> Iterable[Value]:
    """The elements of a collection that a log may speak of."""
    if isinstance(part, ExactPattern):
        return (part.value,) if part.value in held else ()
    return filter(part.admits, held)
