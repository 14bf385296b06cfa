"""Holds the observations of a history against the ways in which its calls can have taken effect."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from functools import cache, partial
from typing import NamedTuple

from quorate.harness.adapter import background_actions
from quorate.harness.designs import state_like
from quorate.harness.history import Call, FreeRun, History, Observation, Reboot
from quorate.harness.lockstep.coverage import hidden_parts
from quorate.harness.lockstep.results import result_differences
from quorate.language.base.kinds import Kind
from quorate.language.instance import Instance
from quorate.language.instance_bounds import InstanceBounds
from quorate.language.observable import observable, unguarded
from quorate.language.semantics import ObservableSemantics
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap
from quorate.traces.differences import (
    FieldDiff,
    changed_values,
    state_differences,
    visible_variables,
)
from quorate.traces.partial_states import IGNORE, Named

from .arguments import NONE_OPEN, OpenArguments
from .calls import CallSpan
from .claims import broken_claims, truths
from .explanations import Explanation, OrderSearch
from .half_steps import finds_harm, half_of
from .messages import only_lacks
from .nearest import Measure
from .processes import ProcessFollower
from .steps import SpecSteps


@dataclass(frozen=True)
class Judgement:
    """The answer to the question whether a spec explains a history.

    1. `order` has the steps that explain it, or those that come nearest. Then `differences` says
       how the first unexplained observation differs from their last state.
    2. It `is_exact` if each step has happened wholly or not at all, and no message was lost.
    3. It passes only because the `excused` variables may lag, although the host may store them.
    4. It `is_undecided` if the spec does not have the path, or too many states to tell.
    5. The `broken` invariants are false in an observation that it explains all the same.
    6. `ends` are the states of the spec in which the code may be at the end.
    """

    is_explained: bool
    order: tuple[Label, ...] = ()
    differences: tuple[FieldDiff, ...] = ()
    is_exact: bool = False
    excused: tuple[str, ...] = ()
    is_undecided: bool = False
    broken: tuple[str, ...] = ()
    ends: tuple[State, ...] = field(default=(), compare=False, repr=False)

    def __bool__(self) -> bool:
        return self.is_explained


class _Comparison(NamedTuple):
    """An explanation beside an observation: the `wrong` variables, and those that may differ."""

    explanation: Explanation
    wrong: dict[str, tuple[FieldDiff, ...]]
    lagging: frozenset[str] = frozenset()
    lost: frozenset[str] = frozenset()

    @property
    def is_exact(self) -> bool:
        return self.explanation.is_whole and not (self.lost or self.explanation.unrecorded)

    @property
    def differences(self) -> tuple[FieldDiff, ...]:
        return tuple(difference for some in self.wrong.values() for difference in some)


class Judge:
    """Judges histories by one instance of a spec. It has the arguments of `SpecSteps`."""

    def __init__(
        self,
        semantics: ObservableSemantics,
        forced: Collection[Kind] = (),
        background: Collection[str] = (),
        *,
        past_bounds: bool = False,
        arguments: OpenArguments = NONE_OPEN,
    ) -> None:
        self._spec = SpecSteps(
            semantics, forced, background, past_bounds=past_bounds, arguments=arguments
        )
        _ = semantics.roles  # They may be read from files, which a run would intercept.
        self._harmless: dict[State, list[State]] = {}
        self._follower = cache(partial(ProcessFollower, self._spec))

    @classmethod
    def of(cls, instance: Instance, adapter: object) -> Judge:
        """The judge of an adapter's code. Its background work knows no bounds."""
        background = background_actions(adapter)
        arguments = OpenArguments.of(instance, adapter)
        if background and (semantics := unguarded(instance, InstanceBounds(instance).limits)):
            return cls(semantics, background=background, past_bounds=True, arguments=arguments)
        return cls(observable(instance), background=background, arguments=arguments)

    def returns(self, action: str) -> bool:
        """True if an action has a result."""
        return self._spec.semantics.returns(action)

    def knows_result(self, history: History, label: Label, result: object) -> bool:
        """True if the spec has a result in some nearby state, so that it means something."""
        if result is IGNORE or not self.returns(label.action):
            return False
        known = self._spec.results(self._spec.starts(history), label)
        return any(not result_differences(other, result) for other in known)

    def sways(self, history: History, step: Label, other: Label) -> bool:
        """True if a step changes the result of another, at the end of a history's path."""
        spec = self._spec

        def results(state: State) -> list[object]:
            return [outcome.result for outcome in spec.outcomes(state, other)]

        starts = spec.starts(history) if self.returns(other.action) else ()
        return any(results(x) != results(end) for x in starts for end in spec.ends(x, [step]))

    def judge(self, history: History) -> Judgement:
        """Decide if some order of the spec's steps gives the history's answers and observations.

        Raises ValueError if the history goes on after the observation that follows a `Reboot`.
        """
        if not history.events or not isinstance(history.events[-1], Observation | FreeRun):
            history = history.then(Observation({}))
        search = OrderSearch(self._spec, history)
        if not search.starts:
            return Judgement(is_explained=False, is_undecided=True)
        match history.events:
            case [FreeRun() as run]:
                follows = self._follower(run.actions).follows(search.starts, run)
                is_explained = bool(follows)
                return Judgement(is_explained, is_exact=is_explained, is_undecided=follows is None)
        found = self._judged(history, search)
        has_parts = any(call.has_parts for call in search.calls)
        if (search.interrupted or has_parts) and (found.excused or not found):
            search.is_thorough = True
            return self._judged(history, search)
        return found

    def broken(self, expected: Sequence[Named], shown: Named) -> list[str]:
        """The claims that hold in a state or a step of the spec, but not if it ends as `shown`."""
        states = self._unlike(expected, shown)
        return broken_claims(self._spec.semantics, states, shown) if states else []

    def can_judge(self, expected: Sequence[Named], shown: Named) -> bool:
        """False if a claim has no value there, or is false unless a hidden variable differs."""
        semantics = self._spec.semantics
        states = self._unlike(expected, shown)
        found = truths(semantics, semantics.safety, states, shown) if states else ()
        return all(truth.holds or truth.is_broken for truth in found)

    def _unlike(self, expected: Sequence[Named], shown: Named) -> list[State]:
        """The expected states in the spec's values; none if the code has come to the last.

        Background work may have taken many steps, so only the last state is left to judge.
        """
        if not state_differences(expected[-1], shown):
            return []
        semantics = self._spec.semantics
        values = (tuple(named[name] for name in semantics.variables) for named in expected)
        states = [state for x in values if (state := state_like(semantics, x)) is not None]
        if not self._spec.background:
            return states
        further = (end for start in states for end in self._spec.after_background(start))
        return [] if any(self._spec.shows(end, shown) for end in further) else states[-1:]

    def completed(self, expected: Named, shown: Named, *, like: Named) -> Named | None:
        """A state of the code in the spec's values, with the `expected` ones for hidden parts.

        None if it does not fit the spec's types, or shows less than a state that it is `like`.
        """
        if visible_variables(expected, like) - visible_variables(expected, shown):
            return None
        named = {**expected, **changed_values(expected, shown)}
        values = tuple(named[name] for name in self._spec.semantics.variables)
        is_known = all(value is not IGNORE for value in values)
        return named if is_known and state_like(self._spec.semantics, values) is not None else None

    def can_take(self, history: History, labels: Sequence[Label]) -> bool:
        """True if some steps can follow a history's path."""
        return any(self._spec.ends(start, labels) for start in self._spec.starts(history))

    def can_leave(self, history: History, orders: Iterable[Sequence[Label]]) -> bool:
        """True if one of some orders of steps leaves the spec's types, after a history's path."""
        starts = self._spec.starts(history)
        for order in orders:
            states: Iterable[State] = starts
            for label in order:
                ends = []
                for state in states:
                    ends += [x.target for x in self._spec.outcomes(state, label)] or [state]
                if any(isinstance(end, Trap) for end in ends):
                    return True
                states = {end for end in ends if not isinstance(end, Trap)}
        return False

    def half(self, history: History) -> History | None:
        """The history in the spec's own values, if it ends in half a step that a retry completes.

        Its last event is the first observation after its fault.
        """
        if (state := self._half(history)) is None:
            return None
        return replace(history, events=[*history.events[:-1], Observation(self._spec.named(state))])

    def _half(self, history: History) -> State | None:
        search = OrderSearch(self._spec, history)
        last = history.events[-1]
        if len(search.interrupted) != 1 or not isinstance(last, Observation):
            return None
        (struck,) = search.interrupted
        if struck.label.action in self._spec.background:
            return None
        for start in search.starts:
            for ending in search.placed(Explanation(start), search.calls):
                if ending.length < len(search.calls):  # without the step
                    written = self._compared(ending, last.state, history).wrong.keys()
                    if not written.isdisjoint(history.messages):
                        return None
                    return half_of(self._spec, struck.label, ending.state, last.state, written)
        return None

    def are_harmful(self, halves: Sequence[History]) -> bool:
        """True if the spec can violate a property after one of these halves of a step."""
        states = [self._half(history) for history in halves]
        found = [state for state in states if state is not None]
        return None in states or finds_harm(self._spec, found, self._harmless)

    def _judged(self, history: History, search: OrderSearch) -> Judgement:
        explanations = list(map(Explanation, search.starts))
        found = Judgement(is_explained=True, is_exact=True)
        last_look = -1
        for at, event in enumerate(history.events):
            if not isinstance(event, Observation):
                continue
            if at and isinstance(reboot := history.events[at - 1], Reboot):
                if history.events[at + 1 :]:
                    raise ValueError("the spec cannot follow a history beyond a `Reboot`")
                lost = self._lost_in(reboot, history, last_look, event.state)
                return replace(found, is_explained=not lost, differences=lost)
            calls = [call for call in search.calls if last_look < call.ended <= at]
            placed = self._placed(search, explanations, calls, event.state)
            compared = [self._compared(x, event.state, history) for x in dict.fromkeys(placed)]
            compared = [x for x in compared if x.wrong or self._is_sound(x.explanation)]
            if not (fitting := [x for x in compared if not x.wrong]):
                return _nearest(compared)
            best = [x for x in fitting if x.is_exact] or fitting
            shortest = min((x.explanation.order for x in best), key=len)
            excused = _excused(fitting, search)
            broken = found.broken + self._broken_in(best[0], event.state)
            found = Judgement(
                is_explained=True,
                order=shortest,
                is_exact=best[0].is_exact,
                excused=excused,
                broken=broken,
                ends=tuple(dict.fromkeys(x.explanation.state for x in best)),
            )
            explanations = [self._settled(x, event.state, search) for x in best]
            last_look = at
        return found

    def _placed(
        self,
        search: OrderSearch,
        starts: Sequence[Explanation],
        calls: Sequence[CallSpan],
        observed: Named,
    ) -> Iterable[Explanation]:
        if not self._spec.background:
            return (end for start in starts for end in search.placed(start, calls))

        def distance(explanation: Explanation, measure: Measure) -> int:
            wrong = self._compared(explanation, observed, search.history).wrong
            named = self._spec.named(explanation.state)
            return measure({name: named[name] for name in wrong}, observed)

        is_typed = self.completed(self._spec.named(starts[0].state), observed, like=observed)
        return search.placed_near(starts, calls, distance, may_leave_types=not is_typed)

    def _compared(self, explanation: Explanation, observed: Named, history: History) -> _Comparison:
        if explanation.is_beyond:
            return _Comparison(explanation, {})
        wrong = {}
        lagging = set()
        lost = set()
        for name, value in self._spec.named(explanation.state).items():
            if not (found := state_differences({name: value}, observed)):
                continue
            may_lose = explanation.is_lossy and name in history.messages
            if name in explanation.free:
                lagging.add(name)
            elif may_lose and only_lacks(value, observed[name], explanation.taken):
                lost.add(name)
            else:
                wrong[name] = found
        return _Comparison(explanation, wrong, frozenset(lagging), frozenset(lost))

    def _broken_in(self, fit: _Comparison, observed: Named) -> tuple[str, ...]:
        """The invariants that are false where the code may differ. What may lag is left out."""
        if not (fit.lost or fit.explanation.is_beyond):
            return ()
        shown = {name: value for name, value in observed.items() if name not in fit.lagging}
        return tuple(broken_claims(self._spec.semantics, [fit.explanation.state], shown))

    def _is_sound(self, explanation: Explanation) -> bool:
        """False if the invariants need the record that an explanation leaves out."""
        return not explanation.unrecorded or self._spec.is_safe(explanation.state)

    def _settled(self, fit: _Comparison, observed: Named, search: OrderSearch) -> Explanation:
        """An explanation after its observation. From here on, no more messages get lost."""
        explanation = fit.explanation
        if not explanation.is_lossy:
            return explanation
        callers = [call.caller for call in search.interrupted if call.caller is not None]
        outside = frozenset[str]().union(*(x.before | x.after for x in callers))
        hidden = set()
        if len(explanation.sides) == 2:
            hidden = {x for x in self._spec.changes(*explanation.sides) if _hides(observed, x)}
        return Explanation(
            explanation.state,
            explanation.order,
            explanation.length,
            free=explanation.free | fit.lost | outside,
            is_whole=fit.is_exact,
            unsure=outside | hidden,
            sides=explanation.sides,
        )

    def _lost_in(
        self, reboot: Reboot, history: History, last_look: int, observed: Named
    ) -> tuple[FieldDiff, ...]:
        """The changes of the first call that the spec's reboot keeps, and the code's does not."""
        spec = self._spec
        first = next(event for event in history.events if isinstance(event, Call))
        start = spec.starts(history)[0]
        done = next(iter(spec.ends(start, [first.label])), start)
        durable = spec.changes(start, done)
        for state in (start, done):
            for label in reboot.steps:
                after = next(iter(spec.ends(state, [label])), state)
                durable -= spec.changes(state, after)
                state = after
            durable -= spec.changed_in_background(state)
        before = history.events[last_look]
        assert isinstance(before, Observation)
        kept = {name: before.state[name] for name in sorted(durable) if name in before.state}
        return state_differences(kept, observed)


def _nearest(compared: Sequence[_Comparison]) -> Judgement:
    """The failure, with the order of whole steps whose state is most like the code's."""
    whole = (comparison for comparison in compared if comparison.explanation.is_whole)
    nearest = min(whole, key=lambda comparison: len(comparison.differences), default=None)
    if nearest is None:
        return Judgement(is_explained=False)
    return Judgement(False, nearest.explanation.order, nearest.differences)


def _excused(fitting: Sequence[_Comparison], search: OrderSearch) -> tuple[str, ...]:
    """The fewest variables that must differ, of those that may be the host's own."""
    if not search.interrupted:
        return ()
    harmless = search.networks.union(*(x.caller.recorded for x in search.interrupted if x.caller))
    every = ((fit.lagging | fit.lost | fit.explanation.unrecorded) - harmless for fit in fitting)
    fewest = min(every, key=len)
    return tuple(sorted(fewest))


def _hides(observed: Named, name: str) -> bool:
    return observed.get(name, IGNORE) is IGNORE or any(hidden_parts(observed[name], name))
