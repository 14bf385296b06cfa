"""Judges the state that code shows after a single step, which the spec may forbid."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from enum import Enum

from quorate.harness.outside import note_limit
from quorate.language.base.kinds import TrapKind
from quorate.language.semantics import ObservableSemantics
from quorate.language.values.core import State
from quorate.support.omissions import OmissionKind
from quorate.traces.differences import changed_values, state_differences
from quorate.traces.partial_states import IGNORE, Named

from .claims import ClaimTruth, broken_claims, truths
from .messages import only_lacks

ASSERTION = "an assertion"
"""Stands for the name of a claim where an assertion of the spec fails."""


class Reaction(Enum):
    """The code's answer to a step.

    REFUSED: nothing has come of it. TAKEN: the code's state has changed. UNSEEN: the step changes
    only what the adapter hides. FAILED: the code could not be asked, or not be followed.
    """

    REFUSED = "refused"
    TAKEN = "taken"
    UNSEEN = "unseen"
    FAILED = "failed"


@dataclass(frozen=True)
class StepJudgement:
    """A reaction, the `values` of the code's variables, and a claim that does not hold for them.

    The code `can_go_on` if those values are a state of the spec.
    """

    reaction: Reaction
    values: State = ()
    can_go_on: bool = False
    broken: ClaimTruth | None = None
    because: str = ""

    @property
    def has_moved(self) -> bool:
        """True if the code has taken the step, as far as its adapter shows."""
        return self.reaction in (Reaction.TAKEN, Reaction.UNSEEN)


@dataclass
class StepJudge:
    """The judge of one step. Without its guards, that leads to the state `after`, or to a `trap`.

    Of the `claims` that count, the `false_after` ones do not hold in that state. In place of a
    forbidden step, code may discard `messages`, or take an allowed step to a state `instead`.
    `decide` is asked about a false claim that reads hidden variables. If the step `may_run_on`,
    time may bring further steps before the state is read.
    """

    semantics: ObservableSemantics
    before: State
    after: State | None
    trap: TrapKind | None
    is_forbidden: bool
    claims: Sequence[str]
    false_after: Sequence[str]
    messages: frozenset[str]
    instead: Callable[[], Iterable[State]]
    decide: Callable[[str, Named], bool | None]
    may_run_on: bool

    def judge(self, shown: Named, *, has_refused: bool) -> StepJudgement:
        """Judge the state after a step that has ended."""
        is_as_planned = self._shows(self.after, shown)
        if is_as_planned and not (has_refused or self.is_forbidden):
            return self._as_planned(shown)
        if self._shows(self.before, shown):
            if is_as_planned and not has_refused and self.after != self.before:
                return replace(self._as_planned(shown), reaction=Reaction.UNSEEN)
            return StepJudgement(Reaction.REFUSED, self.before, can_go_on=True)
        if self.is_forbidden and self._is_excused(shown):
            return self.broken_off(Reaction.REFUSED, shown)
        return self._as_planned(shown) if is_as_planned else self._elsewhere(shown)

    def broken_off(self, reaction: Reaction, shown: Named, because: str = "") -> StepJudgement:
        """Judge a state from which the spec cannot go on. The claims must hold there too."""
        states = self._span(self.before, shown)
        names = broken_claims(self.semantics, states, shown)
        broken = (ClaimTruth(name, holds=False) for name in names if name in self.claims)
        return StepJudgement(reaction, broken=next(broken, None), because=because)

    def _span(self, like: State, shown: Named) -> list[State]:
        """The states for the claims. False action properties are only named if steps may merge."""
        if not self.may_run_on:
            return [self.before, like]
        names = (name for name in self.claims if self.semantics.safety[name].of_steps)
        found = truths(self.semantics, names, [self.before, like], shown)
        if not self._shows(self.before, shown):
            note_limit(OmissionKind.MERGED_STEPS, (x.name for x in found if x.is_broken))
        return [like]

    def _named(self, state: State) -> Named:
        return dict(zip(self.semantics.variables, state, strict=True))

    def _shows(self, state: State | None, shown: Named) -> bool:
        return state is not None and not state_differences(self._named(state), shown)

    def _is_excused(self, shown: Named) -> bool:
        """True if the code has only discarded a message, or taken an allowed step instead."""
        before = self._named(self.before)
        network = self.messages & shown.keys()
        others = {name: value for name, value in shown.items() if name not in network}
        has_no_new = all(only_lacks(before[name], shown[name], ()) for name in network)
        if has_no_new and self._shows(self.before, others):
            return not self._shows(self.after, shown)
        return any(self._shows(state, shown) for state in self.instead())

    def _as_planned(self, shown: Named) -> StepJudgement:
        assert self.after is not None
        names = [name for name in self.false_after if name in self.claims]
        broken = self._broken(names, [self.before, self.after], shown) if names else None
        return StepJudgement(Reaction.TAKEN, self.after, can_go_on=True, broken=broken)

    def _elsewhere(self, shown: Named) -> StepJudgement:
        """Judge code in a state of its own. Hidden variables are as in the spec."""
        like = self.before if self.after is None else self.after
        changed = changed_values(self._named(like), shown)
        if any(value is IGNORE for value in changed.values()):
            because = "the adapter shows only a part of its state"
            return self.broken_off(Reaction.FAILED, shown, because)
        states = self._span(like, shown)
        broken = self._broken(self.claims, states, shown)
        if broken is None and self.trap is TrapKind.ASSERT:
            broken = ClaimTruth(ASSERTION, None)
        if (state := self.semantics.assigned(like, changed)) is not None:
            return StepJudgement(Reaction.TAKEN, state, can_go_on=True, broken=broken)
        if broken is not None or self.trap is TrapKind.BOUND:
            values = {**self._named(like), **changed}.values()
            return StepJudgement(Reaction.TAKEN, tuple(values), broken=broken)
        because = "the code's state does not fit the spec's types"
        return StepJudgement(Reaction.FAILED, because=because)

    def _broken(self, names: Sequence[str], states: list[State], shown: Named) -> ClaimTruth | None:
        """A claim that does not hold, among some. One that is certainly false comes first."""
        found = []
        for truth in truths(self.semantics, names, states, shown):
            if truth.holds:
                continue
            holds = self.decide(truth.name, shown) if truth.hidden else None
            if holds is None:
                found.append(truth)
            elif not holds:
                found.append(truth._replace(hidden=()))
        return min(found, key=lambda truth: (truth.holds is None, len(truth.hidden)), default=None)
