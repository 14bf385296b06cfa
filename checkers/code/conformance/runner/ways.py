"""Leads code along the way to a case, and notices if it leaves that by a choice of its own."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import count, zip_longest

from quorate.language.values.labels import Label
from quorate.support.omissions import OmissionKind
from quorate.support.shrinking import shrink
from quorate.traces.partial_states import Named

from ...judge.choices import ChoiceJudge
from .cases import LabelFollower, OverlapCase, OverlappingStep

OTHER_WAYS = OmissionKind.SAMPLE.of("cases on the way to which the code has chosen otherwise")
OTHER_CHOICE = "the code makes another choice on the way to the case"
_SHRINKING = 120  # other ways to a case that are tried


@dataclass
class WayFollower:
    """Follows one session at a time. `has_left` is about the latest."""

    choices: ChoiceJudge
    paths: LabelFollower
    has_left: bool = False

    def __post_init__(self) -> None:
        """The spec is not asked within a run, whose calls may be intercepted."""
        self._has_several_starts = len(self.choices.starts) > 1

    def steps(self, case: OverlapCase, look: Callable[[], Named]) -> Iterator[OverlappingStep]:
        """Yield the steps. The state is only read where the code could have chosen."""
        self.has_left = False
        return (self._with_background if self.choices.background else self._plain)(case, look)

    def _plain(self, case: OverlapCase, look: Callable[[], Named]) -> Iterator[OverlappingStep]:
        judge = self.choices
        first = case.states[0]
        if self._has_several_starts:
            starts = judge.fitting_starts(first, look())
            self.has_left = bool(starts) and first not in starts
        for at, step in enumerate(self.paths.steps(case.states, case.labels)):
            if self.has_left:
                return
            yield step
            before, after = case.states[at : at + 2]
            if judge.can_choose(before, step.label):
                self.has_left = judge.is_other_outcome(before, step.label, after, look())

    def _with_background(
        self, case: OverlapCase, look: Callable[[], Named]
    ) -> Iterator[OverlappingStep]:
        """The code may be ahead of the way, but only where background work comes next."""
        steps = self.paths.steps(case.states, case.labels)
        for state, step in zip_longest(case.states, steps):
            if step is None or step.label.action not in self.choices.background:
                self.has_left = not self.choices.shows(state, look())
            if step is None or self.has_left:
                return
            yield step


def shortest_way(
    paths: LabelFollower, fails: Callable[[OverlapCase], bool], case: OverlapCase
) -> tuple[Label, ...]:
    """Leave out steps on the way to a case, for as long as it fails."""
    attempts = count()

    def tried(labels: tuple[Label, ...]) -> tuple[Label, ...] | None:
        moved = paths.after(case, labels)
        return moved.labels if moved and next(attempts) < _SHRINKING and fails(moved) else None

    return shrink(case.labels, tried)
