"""Explains what code does by itself as time passes, and knows the fair steps that it still owes."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import lru_cache
from typing import NamedTuple

from quorate.harness.assumptions import played_actions
from quorate.harness.designs import state_like
from quorate.harness.evidence.timing import automatic_actions, leaves_time_to_code, timed_actions
from quorate.harness.history import History
from quorate.language.base.kinds import Kind, TrapKind
from quorate.language.guards import Guard, UnguardedStep
from quorate.language.instance import Instance
from quorate.language.instance_bounds import InstanceBounds
from quorate.language.observable import observable, unguarded
from quorate.language.progress import FairnessObligation, obligations_met
from quorate.language.semantics import FairnessSemantics
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap, Trapped
from quorate.support.omissions import Omission, OmissionKind
from quorate.traces.differences import FieldDiff, state_differences
from quorate.traces.partial_states import Named

from .claims import broken_claims
from .steps import SpecSteps

_BY_ITSELF = Kind.TIMEOUT, Kind.INTERNAL
SEARCHED = 500  # states in which an explanation is looked for
ROUNDS_FOR_PROGRESS = 10_000  # in which code must take a fair step, before the clock leaps
LEAPS_FOR_PROGRESS = 26  # They double from a second to a year.
_KEPT = 1 << 14  # answers

OwedStep = tuple[Label, Named]
"""A fair step, with the state after it."""


class _Candidate(NamedTuple):
    """A state in which the code may be, and the way there.

    The `owed` obligations were enabled all along and never met. `fair` has each automatic action
    that was taken, after the name of its fairness. `dropped` are the bounds that were passed.
    """

    state: State
    owed: frozenset[FairnessObligation] = frozenset()
    fair: frozenset[tuple[str, str]] = frozenset()
    dropped: frozenset[Guard] = frozenset()


class TimeJudge:
    """Follows one session at a time, by timeouts, internal steps and the adapter's actions.

    Those are the `automatic` ones, which the code owes, and the `timed` ones, which it may take.

    Code knows no bounds. Where the spec has no state past one, the variables of that step are no
    longer compared. Nor is a clock that the adapter plays, once it has fallen behind.
    """

    def __init__(self, instance: Instance, adapter: object) -> None:
        self._bounds = InstanceBounds(instance)
        self._unguarded = unguarded(instance, self._bounds.limits)
        self.spec = SpecSteps(self._unguarded or observable(instance))
        self._fairness = instance.ir.fairness
        self._automatic = automatic_actions(adapter, instance.ir)
        kinds = self.spec.semantics.actions.items()
        listed = {*self._automatic, *timed_actions()}
        self._actions = [name for name, kind in kinds if kind in _BY_ITSELF or name in listed]
        self._played = timed_actions().intersection(played_actions(adapter))
        self._steps = lru_cache(_KEPT)(self._own_steps)
        self._enabled = lru_cache(_KEPT)(self._fair_steps)
        self._met = lru_cache(_KEPT)(self._obligations_met)
        self._written: dict[str, frozenset[str]] = {}
        self._candidates: list[_Candidate] = []
        self._ignored = frozenset[str]()
        self.is_cut = False
        """True if the last search has ended at its limit, and so may have missed some steps."""
        self.is_conclusive = leaves_time_to_code(adapter, instance.ir)
        """False if the adapter may be to blame for a broken claim or an exception."""
        self.untested: set[tuple[str, str]] = set()
        """The pairs of a fairness and an action that were enabled, and could not be demanded."""
        self.searched = SEARCHED
        self.tick: Callable[[], object] = lambda: None
        """Is called for each new state of a search."""
        self.omissions: dict[Omission, None] = {}
        """The guesses and the limits on which the explanations of all sessions rest."""

    def begin(self, history: History) -> bool:
        """Go to the end of a history's path. False if the spec does not have it."""
        self._candidates = list(map(_Candidate, self.spec.starts(history)))
        self._ignored = frozenset()
        return bool(self._candidates)

    def begin_in(self, *states: State) -> bool:
        """Go to any of some states. False if one does not fit the spec's types."""
        own = [state_like(self.spec.semantics, state) for state in states]
        self._candidates = [_Candidate(state) for state in own if state is not None]
        self._ignored = frozenset()
        return bool(own) and None not in own

    def is_at(self, state: Named) -> bool:
        """True if the code can be in no other state than this one."""
        return not self._ignored and all(self.spec.shows(x.state, state) for x in self._candidates)

    @property
    def fair_steps(self) -> frozenset[tuple[str, str]]:
        """The pairs of a fairness and an automatic action that the code has surely taken."""
        return frozenset.intersection(*(candidate.fair for candidate in self._candidates))

    def follow(self, shown: Named) -> bool:
        """Go on to the nearest states that look like the code's. False if there is none."""
        if self._follow(shown):
            return True
        known = self._ignored
        excuses = [(self._past_bounds(), "the code's timers have gone past a bound")]
        behind = "time has passed without the adapter's steps"
        excuses += ((frozenset([name]), behind) for name in self._played_clocks(shown))
        for unknown, when in excuses:
            self._ignored = known | unknown
            if self._ignored != known and self._follow(shown):
                subject = f"{', '.join(sorted(self._ignored))} once {when}"
                self.omissions[OmissionKind.OUT_OF_SCOPE.of(subject)] = None
                return True
        self._ignored = known
        return False

    def differences(self, shown: Named) -> tuple[FieldDiff, ...]:
        """The differences from the last state that was explained."""
        return state_differences(self.spec.named(self._candidates[0].state), self._compared(shown))

    def broken(self, shown: Named, *, is_explained: bool, may_be_far: bool = False) -> list[str]:
        """The claims that are false in the code's state, although the spec keeps them.

        Type invariants are left out, since a bound that was not recognised would break them.
        So are claims on steps, if the state `may_be_far` from the last one that was explained.
        """
        if is_explained and not all(candidate.dropped for candidate in self._candidates):
            return []
        if is_explained or may_be_far:
            span = [self.spec.initial[0]]  # Several steps may lie between two states of the code.
        else:
            span = [self._candidates[0].state] * 2
        broken = broken_claims(self.spec.semantics, span, self._compared(shown))
        return [name for name in broken if name not in self._bounds.type_invariants]

    # -- progress ----------------------------------------------------------------------------------

    def expect_progress(self) -> None:
        """From now on, the code owes the fair steps that are enabled, if they are automatic."""
        state = self._candidates[0].state
        for label, target, _ in self._steps(state):
            if label.action not in self._automatic and not isinstance(target, Trap):
                self._note_untested(self._met(state, label, target), label)
        self._candidates = [
            candidate._replace(owed=frozenset(self._enabled(candidate.state)))
            for candidate in self._candidates
        ]

    @property
    def may_owe(self) -> bool:
        """False once each of those steps was taken or disabled."""
        owed = (candidate.owed for candidate in self._candidates)
        return not self._ignored and bool(frozenset.intersection(*owed))

    def owed(self, shown: Named, *, has_timers: bool, is_waiting: bool) -> OwedStep | None:
        """A step that the code surely still owes.

        A step that cannot be seen is not owed. Nor is one that a single timer may take and undo.
        Code that `is_waiting` for an answer owes nothing while another fair step may bring that.
        """
        if not self.may_owe or (is_waiting and self._awaits_fair_step()):
            return None

        def looks_alike(state: State) -> bool:
            return self.spec.shows(state, shown)

        levels = self._levels(lambda state: has_timers or looks_alike(state))
        owed = frozenset.intersection(
            *(x.owed for level in levels for x in level if looks_alike(x.state))
        )
        enabled = self._enabled(self._candidates[0].state)
        for obligation in self._candidates[0].owed - owed:
            self._note_untested([obligation], enabled[obligation][0])
        return next((step for obligation, step in enabled.items() if obligation in owed), None)

    def _awaits_fair_step(self) -> bool:
        return any(
            self._met(candidate.state, step.label, step.target)
            for candidate in self._candidates
            for step in self.spec.successors(candidate.state)
            if step.label.action not in self._automatic and not isinstance(step.target, Trap)
        )

    @property
    def due(self) -> list[Label]:
        """The fair steps that the code would owe from now on, wherever it is."""
        first, *others = (self._enabled(candidate.state) for candidate in self._candidates)
        return [step[0] for key, step in first.items() if all(key in x for x in others)]

    def _note_untested(self, obligations: list[FairnessObligation], label: Label) -> None:
        self.untested.update((x.fairness.name, label.action) for x in obligations)

    def _fair_steps(self, state: State) -> dict[FairnessObligation, OwedStep]:
        """The obligations that automatic actions enable within the bounds, each with a step."""
        found: dict[FairnessObligation, OwedStep] = {}
        for label, target, dropped in self._bounded_steps(state):
            if label.action in self._automatic and not (dropped or isinstance(target, Trap)):
                for obligation in self._met(state, label, target):
                    found.setdefault(obligation, (label, self.spec.named(target)))
        return found

    def _obligations_met(self, state: State, label: Label, to: State) -> list[FairnessObligation]:
        if state == to or not self._automatic:
            return []
        semantics = self.spec.semantics
        met = obligations_met(self._fairness, label)
        for fairness in self._fairness:
            if isinstance(semantics, FairnessSemantics) and semantics.has_formula(fairness.name):
                with suppress(Trapped):
                    cases = semantics.fairness_taken(fairness.name, state, to)
                    met += (FairnessObligation(fairness, "", case) for case in cases)
        return met

    # -- the search --------------------------------------------------------------------------------

    def _compared(self, shown: Named) -> Named:
        return {name: value for name, value in shown.items() if name not in self._ignored}

    def _follow(self, shown: Named) -> bool:
        compared = self._compared(shown)
        for level in self._levels():
            if fitting := [x for x in level if self.spec.shows(x.state, compared)]:
                self._candidates = fitting
                for guard in frozenset.intersection(*(x.dropped for x in fitting)):
                    effect = f"the code's timers go past `{guard.name}`"
                    self.omissions |= dict.fromkeys(self._bounds.doubts_at(guard, (), effect))
                return True
        return False

    def _levels(
        self, is_open: Callable[[State], bool] = lambda _: True
    ) -> Iterator[list[_Candidate]]:
        """Yield the candidates, and those that are one step further each time."""
        level = self._candidates
        self.is_cut = False
        seen = {(candidate.state, candidate.owed) for candidate in level}
        while level:
            yield level
            further = []
            for found in (found for candidate in level for found in self._after(candidate)):
                if len(seen) > self.searched:
                    self.is_cut = True
                    break
                if (found.state, found.owed) not in seen and is_open(found.state):
                    seen.add((found.state, found.owed))
                    further.append(found)
            level = further

    def _after(self, candidate: _Candidate) -> Iterator[_Candidate]:
        for label, target, dropped in self._steps(candidate.state):
            if isinstance(target, Trap):
                continue
            met = self._met(candidate.state, label, target)
            owed = candidate.owed.difference(met)
            if owed:
                owed = owed.intersection(self._enabled(target))
            fair = candidate.fair
            if label.action in self._automatic:
                fair |= {(obligation.fairness.name, label.action) for obligation in met}
            yield _Candidate(target, owed, fair, candidate.dropped | dropped)

    def _own_steps(self, state: State) -> list[UnguardedStep]:
        """The steps that code can take by itself, also past a `within` or a guard with a bound."""
        self.tick()
        allowed = self.spec.semantics.unbounded_steps(state, self._actions)
        steps = [UnguardedStep(step.label, step.target) for step in allowed]
        steps += (step for step in self._bounded_steps(state) if step.dropped)
        for label, target, _ in steps:
            if not isinstance(target, Trap):
                known = self._written.get(label.action, frozenset())
                self._written[label.action] = known | self.spec.changes(state, target)
        return steps

    def _bounded_steps(self, state: State) -> list[UnguardedStep]:
        """The steps that no `within` cuts. An unguarded machine must not remember others."""
        if (semantics := self._unguarded) is None:
            return [UnguardedStep(step.label, step.target) for step in self.spec.successors(state)]
        return [x for action in self._actions for x in semantics.unguarded_steps(action, state, ())]

    def _played_clocks(self, shown: Named) -> list[str]:
        """The variables in which the adapter may note time. They have stood still meanwhile."""
        written = {name for action in self._played for name in self._written.get(action, ())}
        last = self.spec.named(self._candidates[0].state)
        return [
            name for name in sorted(written) if not state_differences({name: last[name]}, shown)
        ]

    def _past_bounds(self) -> frozenset[str]:
        """The variables of the nearby steps that would leave a variable's type."""
        steps = (step for level in self._levels() for x in level for step in self._steps(x.state))
        actions = {
            step.label.action
            for step in steps
            if isinstance(step.target, Trap) and step.target.kind is TrapKind.BOUND
        }
        every = frozenset(self.spec.semantics.variables)
        return frozenset[str]().union(*(self._written.get(action, every) for action in actions))
