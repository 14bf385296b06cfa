"""Explains a search that does not end, and finds smaller checks that do.

The work runs in other processes, one at a time, so that it cannot disturb the check. They get a
small share of its time, until it is clear that the search will not end within its limit.

The check that is proposed is the largest one that was seen to end. Numbers and sets are lowered for
as long as random runs still take the same actions, and each trial gets ten seconds. After a limit
of states, depth or memory, the advice can take up to another minute.
"""

from __future__ import annotations

import contextlib
import math
import pickle
import time
from collections.abc import Generator, Iterator, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from quorate.checkers.explanation import SearchExplanation, SmallerCheck
from quorate.checkers.result import INTERRUPTED, CheckResult
from quorate.language.instance import Instance
from quorate.support.limits import NO_DEADLINE, Deadline
from quorate.support.memory import free_memory
from quorate.support.system import usable_cores

from ..catalog.model import Model
from ..catalog.settings import CheckSettings
from ..observer import current_observer, doing

if TYPE_CHECKING:
    from quorate.checkers.specs.explorer.bfs.search import SearchProgress
    from quorate.checkers.specs.explorer.jit.background import SubprocessCall

Question = tuple[Any, ...]
"""A method of `UnfinishedCheck`, and its arguments."""

_SHARE = 0.04  # of the seconds of the search, for all other processes
_LONG = 5.0  # seconds of a search before the first advice
_USUAL = 2.0  # seconds that one is expected to take
_PATIENCE = 1.0  # of the seconds of a search, for the wait after it
_AFTERWARDS = 60.0  # seconds of that wait, at most
_SPARE = 1 << 30  # bytes that must be free before a process starts
_WORTH = 1.2  # times fewer states, from which on a parameter is named


class SpeedupAdvisor:
    """Call it now and then during a long search, and `close` it in the end."""

    def __init__(
        self,
        model: Model,
        instance: Instance,
        settings: CheckSettings,
        deadline: Deadline = NO_DEADLINE,
    ) -> None:
        self._model = model
        self._unhinted = None if settings.symmetry or settings.reduce else instance
        self._settings = settings
        self._deadline = deadline
        self._known = SearchExplanation()
        self._untold: list[str] = []
        self._checks: list[SmallerCheck] = []
        self._ended = -1  # the largest of those that has ended
        self._taken: set[str] = set()
        self._questions = self._asked()
        self._next: Question | None = next(self._questions)
        self._call: SubprocessCall | None = None
        self._began = 0.0
        self._spent = 0.0

    def __call__(self, figures: SearchProgress | None) -> Iterator[str]:
        """Yield the advice that has become known since the last call. It never waits."""
        is_earned = self._spent + _USUAL <= _SHARE * self._deadline.elapsed
        self._attend(may_start=is_earned or self._is_hopeless(figures))
        if self._unhinted and self._unhinted.compiled and figures and figures.seconds >= _LONG:
            from quorate.checkers.specs.explorer.forecast import symmetry_gain

            times = symmetry_gain(self._unhinted, self._settings.properties)
            self._unhinted = None
            if times > 1:
                yield f"would help: --symmetry, which gives up to {times:,} times fewer states"
        while self._untold:
            yield self._untold.pop(0)

    @contextlib.contextmanager
    def attending(self) -> Iterator[None]:
        """Hear of the searches in a block."""
        current_observer().adviser = self
        try:
            yield
        finally:
            self.close()
            current_observer().adviser = lambda _: ()

    def explained(self, result: CheckResult) -> CheckResult:
        """An unfinished result with its explanation, which may take as long as the search did."""
        from quorate.checkers.specs.explorer.forecast import total_states

        wait = self._deadline.within(min(_PATIENCE * result.seconds, _AFTERWARDS))
        may_wait = result.seconds >= _USUAL and not (result.interrupted or wait.is_over)
        try:
            with doing("looking for a smaller check"):
                while self._attend(may_start=may_wait) and may_wait and not wait.is_over:
                    time.sleep(0.02)
        except KeyboardInterrupt:
            result = result.stopped(INTERRUPTED)
        self._taken.update(name for name, steps in result.search.coverage.items() if steps)
        known = replace(self._known, advice=_advice(self._checks, self._ended, self._taken))
        levels = result.search.levels[:-1]  # The last one is not complete.
        if len(levels) > 1:
            known = replace(known, widening=levels[-1] / levels[-2])
        low, high = total_states(levels)
        is_endless = known.unbounded or result.bounds.growing
        if (result.distinct_states or 0) <= high < math.inf and not is_endless:
            likely = round(max(low, result.distinct_states or 0)), round(high)
            known = replace(known, likely_states=likely)
        return replace(result, search=replace(result.search, explanation=known))

    def close(self) -> None:
        """Give up the process that is under way."""
        if self._call is not None:
            self._call.give_up()

    def _is_hopeless(self, figures: SearchProgress | None) -> bool:
        """True if the search will be late. One with no end in sight has two thirds to go."""
        if 2 * self._deadline.elapsed < self._deadline.remaining:
            return False
        if figures is None or figures.stage:  # These take one core.
            return usable_cores() > 1
        from quorate.checkers.specs.explorer.forecast import forecast

        low, high = forecast(figures).seconds
        return min(high, max(low, 3 * figures.seconds)) - figures.seconds > self._deadline.remaining

    def _attend(self, *, may_start: bool) -> bool:
        """Take the answer of a process that has ended, and start the next. True while one runs."""
        if self._call is not None and self._call.done():
            answer = self._call.answer()
            self._call = None
            self._spent += time.perf_counter() - self._began
            self._next = self._questions.send(answer and pickle.loads(answer))
        if may_start and self._next and self._call is None and free_memory() > _SPARE:
            from quorate.checkers.specs.explorer.jit.background import SubprocessCall

            self._began = time.perf_counter()
            question = pickle.dumps((self._model, self._settings, *self._next))
            self._call = SubprocessCall(f"{__package__}.smaller.checks:trial", question)
        return self._call is not None

    def _asked(self) -> Generator[Question | None, Any, None]:
        """Yield each question for its answer, which is None if it has failed. Ends with None."""
        self._known = (yield ("surveyed",)) or self._known
        self._untold += self._known.lines()
        costs, self._taken, candidates = (yield "candidates", self._known) or ({}, set(), [])
        self._known = replace(self._known, costs=costs)
        self._untold += SearchExplanation(costs=costs).lines()
        checks = self._checks = [check for _, check in candidates]
        if not self._known.reductions:
            del checks[-1:]  # It is the check itself.
        unended = len(checks)  # the smallest that has not ended
        while left := range(self._ended + 1, unended):
            # A trial that does not end costs most, so the smallest come first.
            order = 0, 1, len(checks) - 1, left[(len(left) - 1) // 2]
            at = next(at for at in order if at in left)
            checks[at] = (yield "tried", *candidates[at]) or checks[at]
            if checks[at].states is None:
                unended = at
            else:
                self._ended = at
                self._untold += checks[at].lines()
        yield None


def _advice(checks: list[SmallerCheck], ended: int, taken: set[str]) -> tuple[SmallerCheck, ...]:
    """The largest check that has ended, and the next if it fails or loses one of some actions."""
    if ended < 0:
        return tuple(checks[:1])
    is_lacking = checks[ended].violated or taken.intersection(checks[ended].never_taken)
    return tuple(checks[ended : ended + 2]) if is_lacking else (checks[ended],)


def gain(levels: Sequence[int], smaller: Sequence[int]) -> float:
    """The times fewer states that one search has than another, up to the depth that both know."""
    return sum(levels[: len(smaller)]) / (sum(smaller[: len(levels)]) or 1)


def compared(
    lowered: str, levels: Sequence[int], smaller: Sequence[int], whole: bool
) -> Iterator[str]:
    """Yield what a trial has shown, if it is a gain. `smaller` are its levels."""
    depth = min(len(levels), len(smaller))
    if whole and sum(levels) >= _WORTH * sum(smaller) > 0:
        yield f"{lowered} has only {sum(smaller):,} states in all"
    elif not whole and (times := gain(levels, smaller)) >= _WORTH:
        yield f"{lowered} has {times:,.1f} times fewer states up to depth {depth}"
