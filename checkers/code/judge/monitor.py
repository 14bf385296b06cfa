"""Follows one session of code, so that none of its steps is excused in silence."""

from __future__ import annotations

from collections.abc import Collection

from quorate.harness.history import History
from quorate.harness.outside import note_broken, note_limit
from quorate.support.omissions import OmissionKind
from quorate.traces.differences import state_differences
from quorate.traces.partial_states import Named

from .judging import Judge, Judgement


class SessionMonitor:
    """Hears of each step that begins. The step stays `unseen` until a later state is judged."""

    def __init__(self, judge: Judge, initial: Named) -> None:
        self._judge = judge
        self.unseen: list[str] = []
        """The actions that have begun since the last state."""
        self.is_real = True
        """False once the run is one that no real system has. No claim is about such a run."""
        self.unsure: Collection[str] = ()
        """The variables that may have other values in a real run, such as a dead caller's."""
        self._expected = initial
        self._last = initial

    def begin(self, action: str, expected: Named) -> None:
        """Note a step, and the spec's state after it."""
        self.unseen.append(action)
        self._expected = expected

    def accept(self, state: Named) -> None:
        """Go on from a state that needs no further judgement."""
        self.unseen.clear()
        self._last = state

    def accept_judged(self, judgement: Judgement, history: History) -> None:
        """Go on from the end of a history."""
        note_broken(judgement.broken, ", ".join(label.action for label in judgement.order))
        self.accept(history.shown)

    def see_step(self, before: Named, after: Named, shown: Named) -> None:
        """Judge the claims after one step, which the spec takes between two states.

        If the code had left the spec before, action properties start from its own last state.
        """
        start: Named | None = before
        if state_differences(before, self._last):
            start = self._judge.completed(before, self._last, like=shown)
            after = start or after
        if start is None or len(self.unseen) > 1:
            self.see_end(shown)
        else:
            self._note_broken([start, after], shown)
            if not self._judge.can_judge([start, after], shown):
                self.give_up()
        self.accept(shown)

    def see_end(self, shown: Named) -> None:
        """Judge the state after any number of steps."""
        if state_differences(self._expected, shown):
            self.see_unexplained(shown)
        self.accept(shown)

    def see_unexplained(self, shown: Named) -> None:
        """Judge the invariants. Nothing more can be said of the steps, so they are named."""
        self._note_broken([self._expected], shown)
        self.give_up()

    def _note_broken(self, expected: list[Named], shown: Named) -> None:
        if self.is_real:
            sure = {name: value for name, value in shown.items() if name not in self.unsure}
            note_broken(self._judge.broken(expected, sure), ", ".join(self.unseen))

    def give_up(self) -> None:
        """Name the unseen steps."""
        if self.is_real:
            note_limit(OmissionKind.UNJUDGED_STATE, self.unseen)
        self.unseen.clear()
