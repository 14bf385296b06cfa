"""Explains the steps that code takes by itself, before and after one that it is asked for.

A relay may publish one row in a round, or ten, and a worker may claim a job as soon as it has
finished the last. So the state after each section must come from the one before it by any number of
background actions. A step that was asked for may take several sections. It ends at the first gap in
which it has had its effect, and what follows is background work.

A state is left out while the code holds a lock or has an open transaction, since only a crash could
show it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import NamedTuple

from quorate.harness.lockstep.steps import SectionEnd
from quorate.language.values.core import State
from quorate.language.values.labels import Transition
from quorate.traces.differences import FieldDiff
from quorate.traces.partial_states import IGNORE, Named

from .choices import ChoiceJudge, FittingRun
from .nearest import MOST_NODES, Measure, nearest_first


class AskedStep(NamedTuple):
    """A step that is no background work: its `outcomes` after any run, and the code's `result`."""

    outcomes: Callable[[FittingRun], Iterable[Transition]]
    result: object


class _Progress(NamedTuple):
    """A run. The asked step `is_due` until the run has it, and may have had a `wrong_result`."""

    history: FittingRun
    is_due: bool
    wrong_result: tuple[FieldDiff, ...] = ()


class Unexplained(Exception):
    """No run fits the state after a `section`. `last` fits the state before it.

    If the asked step `is_due`, `last` lacks it. The `nearest` run has it. A search that
    `is_cut` may have missed a run that fits.
    """

    def __init__(
        self, section: SectionEnd, last: _Progress, found: Sequence[tuple[_Progress, int]]
    ) -> None:
        super().__init__()
        nearest = _nearest(found)
        self.is_cut = len(found) >= MOST_NODES
        self.section = section
        self.last = last.history
        self.is_due = last.is_due
        self.nearest = nearest.history
        self.wrong_result = nearest.wrong_result


class BackgroundJudge:
    """Follows the states of one step, or of the start."""

    def __init__(self, judge: ChoiceJudge, asked: AskedStep | None = None) -> None:
        self._judge = judge
        self._asked = asked

    def fitting(
        self, earlier: Sequence[FittingRun], ends: Sequence[SectionEnd]
    ) -> list[FittingRun]:
        """The runs that explain some sections, the shortest first. Raises Unexplained."""
        progress = [_Progress(history, is_due=self._asked is not None) for history in earlier]
        try:
            return self._through(progress, ends)
        except Unexplained:  # Half of the step may have looked like all of it, or like more.
            outcomes = [x for start in progress for x in self._taken(start) if not x.wrong_result]
            for at, (shown, _) in reversed(list(enumerate(ends))):
                if plain := [x for x in outcomes if self._judge.shows(x.history.last, shown)]:
                    return self._through(plain, ends[at:])
            raise

    def explains(self, earlier: Sequence[FittingRun], shown: Named) -> bool:
        """True if some run fits the state at the end of the step, whatever came on the way."""
        try:
            return bool(self.fitting(earlier, [SectionEnd(shown)]))
        except Unexplained:
            return False

    def leads_to_all(self, first: FittingRun, others: Iterable[FittingRun]) -> bool:
        """True if the code, wherever it is, has only gone on from one run by hidden steps."""
        left = {other.last for other in others} - {first.last}
        reached = [first.last]
        for state in reached:
            found = left.intersection(step.target for step in self._judge.background_steps(state))
            left -= found
            reached += found
        return not left

    def _through(self, progress: list[_Progress], ends: Sequence[SectionEnd]) -> list[FittingRun]:
        for section in ends[:-1]:
            found = list(self._near(progress, section.shown, is_last=False))
            fitting = [x for x, distance in found if not distance]
            if fitting and not any(x.is_due for x in fitting):
                progress = fitting
            elif any(x.is_due for x in progress):
                progress = [*progress, *fitting]
            else:
                raise Unexplained(section, progress[0], found)
        found = list(self._near(progress, ends[-1].shown, is_last=True))
        fitting = [x for x, distance in found if not (distance or x.wrong_result)]
        if not fitting:
            raise Unexplained(ends[-1], progress[0], found)
        return sorted((x.history for x in fitting), key=lambda history: len(history.run.labels))

    def _near(
        self, starts: Iterable[_Progress], shown: Named, *, is_last: bool
    ) -> Iterator[tuple[_Progress, int]]:
        def distance(progress: _Progress, measure: Measure) -> int:
            far = measure(self._judge.named(progress.history.last), shown)
            return far + (is_last and (progress.is_due or bool(progress.wrong_result)))

        def key(progress: _Progress) -> tuple[State, bool, bool]:
            return progress.history.last, progress.is_due, bool(progress.wrong_result)

        return nearest_first(starts, self._onward, distance, key)

    def _onward(self, progress: _Progress) -> Iterator[_Progress]:
        yield from self._taken(progress)
        history = progress.history
        steps = self._judge.background_steps(history.last)
        for fit in self._judge.moved(history, steps, {}, IGNORE, has_own_result=False):
            yield progress._replace(history=fit.history)

    def _taken(self, progress: _Progress) -> Iterator[_Progress]:
        if self._asked is not None and progress.is_due:
            steps = self._asked.outcomes(progress.history)
            for fit in self._judge.moved(progress.history, steps, {}, self._asked.result):
                yield _Progress(fit.history, is_due=False, wrong_result=fit.differences)


def _nearest(found: Sequence[tuple[_Progress, int]]) -> _Progress:
    def rank(entry: tuple[_Progress, int]) -> tuple[bool, int, int]:
        progress, distance = entry
        return progress.is_due, distance, len(progress.history.run.labels)

    return min(found, key=rank)[0]
