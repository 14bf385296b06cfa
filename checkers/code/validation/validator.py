"""Is the log of a running implementation the log of a run of the spec?"""

from __future__ import annotations

import math
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import product

from quorate.harness.log_map import LogMap
from quorate.language.declare.processes import expansion_of
from quorate.language.instance import Instance
from quorate.language.ir.capacity import is_open
from quorate.language.ir.nodes import Action, Property
from quorate.language.ir.types import cardinality
from quorate.language.ir.walk import state_read
from quorate.language.retries import growing as with_more_capacity
from quorate.language.values.core import State
from quorate.language.values.domains import values_of
from quorate.language.values.universe import Universe
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline, LimitReached, Stop
from quorate.support.omissions import Omission, OmissionKind, as_limits
from quorate.support.results import Status, VerdictEnum

from ...specs.assertions import require_start
from .claims import BrokenClaims, LogClaims
from .interpreted import InterpretedActions, InterpretedSearch
from .log import UNLOGGED, CandidateAction, LogEvent, is_declared
from .moves import ValidationLimits
from .order import EventOrder, PerNodeEvents, chosen, unused
from .patterns import ExactPattern
from .reasons import EventMismatch, reasons
from .search import LogMatchSearch
from .steps import CompiledActions
from .unlogged import capacities, keeping, needless

FEW = 64
"""Bindings of an unlogged action that are told apart beforehand, at most."""


class Verdict(VerdictEnum):
    """The verdict on a log.

    VALID: the log of a run of the spec that keeps its claims. INVALID: of none. INCONCLUSIVE: a
    limit ended the search.
    """

    VALID = "valid", Status.HOLDS
    INVALID = "invalid", Status.VIOLATED
    INCONCLUSIVE = "inconclusive", Status.INCONCLUSIVE


@dataclass(frozen=True)
class Validation:
    """A verdict and what it rests on.

    The first `passed` events match a run, which can end in any of `states`. `stuck` is the event
    that cannot come next, with `reasons` for each action that it may stand for. `untold` are the
    variables that are never logged. No event was moved past more than `window` others.
    """

    verdict: Verdict
    events: int
    passed: int
    states: tuple[State, ...]
    order: EventOrder
    unlogged: tuple[str, ...]
    untold: tuple[str, ...]
    window: int
    stuck: LogEvent | None = None
    reasons: tuple[EventMismatch, ...] = ()
    limit: str = ""
    unused: tuple[EventOrder, ...] = ()
    """The orders, besides `order`, for which the log has data."""
    unread: tuple[str, ...] = ()
    """The ignored keys that are named like a parameter or a variable."""
    unverified: tuple[str, ...] = ()
    """The events that may not have added what they are logged to have added."""
    ambiguous: tuple[str, ...] = ()
    """The guesses about values that have two readings."""
    guessed_roles: tuple[Omission, ...] = ()
    broken: BrokenClaims | None = None
    """Set if the spec can follow `stuck`, but each run that was found breaks a claim by then."""

    @property
    def omissions(self) -> tuple[Omission, ...]:
        """The data that the verdict is without. More variables could only refute more logs."""
        orders = OmissionKind.UNUSED_ORDER.each(one.value for one in self.unused)
        remedy = "move them into `parameters` or `state`, or give a map with --map"
        hidden = [
            *(replace(x, own_remedy=remedy) for x in OmissionKind.UNREAD_FIELD.each(self.unread)),
            *OmissionKind.UNLOGGED_STATE.each(self.untold),
            *OmissionKind.UNVERIFIED_ADDITION.each(self.unverified),
        ]
        guesses = OmissionKind.AMBIGUOUS_VALUE.each(self.ambiguous)
        return (
            *orders,
            *guesses,
            *self.guessed_roles,
            *(as_limits(hidden) if self.verdict is Verdict.INVALID else hidden),
        )


@with_more_capacity
def validate(
    instance: Instance,
    events: Sequence[LogEvent],
    log_map: LogMap | None = None,
    *,
    order: EventOrder | None = None,
    limits: ValidationLimits | None = None,
    claims: Collection[str] | None = None,
) -> Validation:
    """Look for a run of the spec that the events (`read_log`) are the log of.

    It has to keep the invariants and the properties of steps among `claims`, by default all.

    `order` orders events of different nodes. The default is the first of clocks, times and line
    order that all events have. Raises UsageError.
    """
    limits = limits or ValidationLimits()
    log_map = log_map or LogMap()
    require_start(instance)
    events = _current(events, instance)
    told = {one.variable for event in events for one in event.told}
    untold = tuple(one.name for one in instance.ir.variables if one.name not in told)
    parts: dict[str, list[LogEvent]] = {} if events else {"": []}
    for event in events:
        parts.setdefault(event.run, []).append(event)
    used = chosen(events, order)
    deadline = Deadline(limits.seconds)
    kept = instance.safety_claims(claims)
    passed = 0
    unverified: set[str] = set()
    for part in parts.values():
        runs = PerNodeEvents(part, used)
        found = _RunValidator(instance, part, log_map, runs, limits, deadline, kept).validation()
        passed += found.passed
        unverified.update(found.unverified)
        if found.verdict is not Verdict.VALID:
            break
    logs = dict.fromkeys(event.ambiguities for event in events)
    ambiguous = tuple(note for log in logs if log for note in log.notes.values())
    found = replace(found, unverified=tuple(sorted(unverified)), ambiguous=ambiguous)
    guesses = [doubt for log in logs if log for doubt in log.readings.doubts()]
    if events and events[0].receivers:
        guesses += events[0].receivers.guesses(is_refused=found.verdict is Verdict.INVALID)
    found = replace(found, guessed_roles=tuple(guesses))
    unread = tuple(dict.fromkeys(key for event in events for key in event.unread))
    return replace(found, events=len(events), passed=passed, untold=untold, unread=unread)


@dataclass(frozen=True)
class _RunValidator:
    """Validates the `events` of one run of the implementation."""

    instance: Instance
    events: Sequence[LogEvent]
    log_map: LogMap
    runs: PerNodeEvents
    limits: ValidationLimits
    deadline: Deadline
    claims: tuple[Property, ...]
    heeded: tuple[Property, ...] = ()
    """The claims that no shortcut may overlook."""

    def validation(self) -> Validation:
        runs = self.runs
        if (contradiction := runs.contradiction()) is not None:
            never, why = contradiction
            starts = self.instance.evaluator().initial_states()
            states = tuple(state for state in starts if isinstance(state, tuple))
            return Validation(
                Verdict.INVALID, len(self.events), 0, states, runs.order, (), (),
                self.limits.window, never, (EventMismatch(why),),
            )  # fmt: skip
        first, claims = self._attempt()
        if first.verdict is Verdict.VALID or not claims.refusing:
            return first
        unclaimed, _ = replace(self, claims=())._attempt()
        if unclaimed.verdict is Verdict.INVALID:
            return unclaimed
        found, blamed = self._heeding(claims.refusing)
        if found.verdict is Verdict.VALID:
            return found
        if found.verdict is Verdict.INVALID:
            return replace(found, broken=blamed.broken(), reasons=())
        undecided = replace(first, verdict=Verdict.INCONCLUSIVE, limit=found.limit)
        if unclaimed.passed <= first.passed:
            return undecided
        return replace(undecided, broken=claims.broken(), reasons=())

    def _heeding(self, names: frozenset[str]) -> tuple[Validation, LogClaims]:
        """An attempt without the shortcuts that may leave out the only run that keeps a claim."""
        found, claims = replace(self, heeded=self.instance.safety_claims(names))._attempt()
        if found.verdict is Verdict.VALID or claims.refusing <= names:
            return found, claims
        return self._heeding(names | claims.refusing)

    def _attempt(self) -> tuple[Validation, LogClaims]:
        """The verdict of one search, and the claims as it has judged them."""
        runs = self.runs
        events = self.events
        read = state_read(tuple(claim.predicate for claim in self.heeded))
        rooms = capacities(self.instance.ir, events)
        search, stuck, limit = self._searched({x: rooms[x] for x in rooms if x not in read})
        if stuck is not None and search.crowded:  # by what may have been lost
            search, stuck, limit = self._searched({})
        here = search.trail[-1]
        if limit:
            stuck = next((event for event, _ in runs.next(here.cut)), None)
        elif stuck is not None:
            beyond = (one for one in events if one.unmodelled and _is_up_to(one, stuck, runs))
            unmodelled = (f"not modelled: {one.unmodelled} (line {one.line})" for one in beyond)
            # The step that was given up may be the one that the log needs.
            limit = search.steps.limit or next(unmodelled, "")
        states = search.possible or here.states
        mismatches: tuple[EventMismatch, ...] = ()
        with suppress(LimitReached):
            mismatches = () if stuck is None else reasons(search, states, stuck)
        found = Validation(
            Verdict.INCONCLUSIVE if limit else Verdict.VALID if stuck is None else Verdict.INVALID,
            len(events),
            here.count,
            tuple(map(search.steps.plain, states)),
            runs.order,
            tuple(dict.fromkeys(one.action.name for one in search.unlogged)),
            (),
            self.limits.window,
            stuck,
            mismatches,
            limit,
            unused(events, runs.order),
            unverified=tuple(sorted(search.unverified)),
        )
        return found, search.claims

    def _searched(
        self, growing: Mapping[str, float]
    ) -> tuple[LogMatchSearch, LogEvent | None, str]:
        """A search, the event that cannot come next, and the limit that was reached.

        `growing`: sets that keep what could be taken out of them, each with its room.
        """
        search = self._search(growing)
        try:
            return search, search.run(), ""
        except LimitReached as reached:
            return search, None, Stop.of(reached)

    def _search(self, growing: Mapping[str, float]) -> LogMatchSearch:
        instance = self.instance
        wanted = _unlogged(instance, self.log_map)
        if not instance.compiled:
            hidden = tuple(CandidateAction(x, (None,) * len(x.parameters)) for x in wanted)
            listed = InterpretedActions(instance)
            claims = LogClaims(listed, self.claims)
            return InterpretedSearch(
                listed, claims, self.runs, hidden, self.limits, deadline=self.deadline
            )
        ir = keeping(instance.ir, growing)
        tried = tuple(action for action in wanted if not needless(action, growing))
        hidden = tuple(one for action in tried for one in _spelled(action, instance.universe))
        full: tuple[tuple[int, float], ...] = ()
        if tried != wanted or ir != instance.ir or self.runs.order is not EventOrder.LOG:
            sizes = [growing.get(one.name, math.inf) for one in ir.variables]
            full = tuple((place, size) for place, size in enumerate(sizes) if size < math.inf)
        unwinding = expansion_of(instance.spec or object).unwinding
        steps = CompiledActions(ir, instance.universe, unwinding)
        claims = LogClaims(steps, self.claims)
        return LogMatchSearch(
            steps, claims, self.runs, hidden, self.limits, full, growing, self.deadline, self.heeded
        )


def _is_up_to(event: LogEvent, last: LogEvent, runs: PerNodeEvents) -> bool:
    """True if an event is no later than another by its line, or by its clock or time."""
    is_timed = runs.order in (EventOrder.CLOCK, EventOrder.TIME)
    is_sorted_before = is_timed and runs.places[event.line] < runs.places[last.line]
    return event.line <= last.line or is_sorted_before


def _current(events: Sequence[LogEvent], instance: Instance) -> Sequence[LogEvent]:
    """The events with the instance's present actions, if it has grown since they were read."""
    actions = {action.name: action for action in instance.ir.actions}
    first = next((one.action for event in events for one in event.candidates), None)
    if first is not None and first is actions.get(first.name):
        return events

    def renewed(steps: tuple[CandidateAction, ...]) -> tuple[CandidateAction, ...]:
        return tuple(replace(one, action=actions.get(one.action.name, one.action)) for one in steps)

    return [replace(e, candidates=renewed(e.candidates), before=renewed(e.before)) for e in events]


def _unlogged(instance: Instance, log_map: LogMap) -> tuple[Action, ...]:
    """The actions without lines of their own."""
    actions = {action.name: action for action in instance.ir.actions}
    wanted = log_map.unlogged
    if wanted is None:
        wanted = tuple(name for name, action in actions.items() if action.kind in UNLOGGED)
    for name in wanted:
        if not is_declared(instance, name):
            raise UsageError(f"no action {name} to be unlogged (actions: {', '.join(actions)})")
    return tuple(actions[name] for name in wanted if name in actions)


def _spelled(action: Action, universe: Universe) -> Iterator[CandidateAction]:
    """An action with each binding of its parameters, where these are few; else with any."""
    kinds = [parameter.type for parameter in action.parameters]
    if math.prod(map(cardinality, kinds)) > FEW or any(map(is_open, kinds)):
        yield CandidateAction(action, (None,) * len(kinds))
        return
    for binding in product(*(list(values_of(kind, universe)) for kind in kinds)):
        yield CandidateAction(action, tuple(map(ExactPattern, binding)))
