"""Divides a step of a threaded service into sections, from its footprints.

Each line of a thread is a moment, but most lines only compute.

A crash can tell two moments apart only if the step has written or acted between them. A second step
can do so only if its footprint meets that of the lines between. Its footprint is taken in the very
run in which it comes between, since it may wait there, or take a path that it never takes alone.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from types import FrameType
from typing import Any

from quorate.harness.event_loop.moments import StepMoments
from quorate.harness.event_loop.resources import Moment
from quorate.harness.event_loop.sessions import SessionDriver
from quorate.harness.event_loop.threaded.threads import ScheduledThread, local

from ..runner.cases import Footprint
from .footprints import (
    ACTS,
    FootprintRecorder,
    can_conflict,
    is_called_by_program,
    joined,
    works_for_program,
)
from .probes import StepMoment, profiling
from .reads import ReadFollower
from .shared_memory import ANY_VARIABLE


class Sections(FootprintRecorder):
    """Follows a step that runs alone, and is told of each of its `moments`."""

    def __init__(self, driver: SessionDriver, moments: StepMoments) -> None:
        super().__init__(driver)
        self._moments = moments
        self._prober = asyncio.current_task()
        self._reads = ReadFollower(self._memory)
        self._footprints: dict[Moment, Footprint] = {}

    @contextmanager
    def with_reads(self, driver: SessionDriver) -> Iterator[None]:
        """Follow the step, and also its instructions. Otherwise it may have read any variable."""
        with ExitStack() as undo:
            if self.is_understood:
                undo.enter_context(self._reads.following())
                undo.enter_context(profiling(driver, self.profile))
            yield

    def profile(self, frame: FrameType, event: str, value: Any) -> None:
        """See `FootprintRecorder`. The prober's own task only reads the state."""
        if not self.is_understood:
            self._reads.stop()
            return
        if local.thread is None and asyncio.current_task() is self._prober:
            return
        super().profile(frame, event, value)
        if not self._reads.is_on or local.thread is None:
            return
        if event == "return":
            self._reads.leave(frame, value)
        elif event == "call" and works_for_program(frame):
            self._reads.enter(frame)
        elif event == "call" and is_called_by_program(frame):
            self._reads.hand_over(frame.f_locals.values())

    def note(self, at: Moment) -> None:
        """Hear of a moment. A footprint needs one thread that has run from a point to a point."""
        stopped = set(self._moments.stopped)
        is_alone = len(stopped) == 1 and stopped == self._stopped >= self._threads
        self._stopped = stopped
        if self.is_understood and not is_alone:
            self._find_others()
        acts, changed = self._cut() or (None, None)
        read = self._reads.since_last(next(iter(stopped), None))
        is_known = is_alone and acts is not None and not changed
        self._footprints[at] = frozenset({*(acts or ()), *read}) if is_known else None

    def marked(self, moments: Sequence[StepMoment]) -> list[StepMoment]:
        """Some of the moments, each with the footprint of the step since the one before it."""
        kept = {moment.at for moment in moments}
        since: dict[Moment, Footprint] = {}
        passed: list[Footprint] = [None]
        for at, footprint in self._footprints.items():
            passed.append(footprint)
            if at in kept:
                since[at] = joined(passed)
                passed = []
        return [moment._replace(since=since.get(moment.at)) for moment in moments]


def is_like_last(moment: StepMoment) -> bool:
    """True if a crash at a moment leaves the same as at the one before it."""
    return not can_conflict(moment.since, ACTS)


class Interruption(FootprintRecorder):
    """Follows all that runs while the `stopped` threads of a step stand at their points.

    It calls `tell` with the footprint of that once one of them goes on.
    """

    def __init__(
        self,
        driver: SessionDriver,
        stopped: Collection[ScheduledThread],
        tell: Callable[[Footprint], None],
    ) -> None:
        super().__init__(driver, stopped)
        self._tell = tell
        self._undo = ExitStack()
        threads = driver.loop.threads
        self._around = threads.around
        if self.is_understood and self._stopped:
            self._undo.enter_context(profiling(driver, self.profile))
            self._undo.callback(setattr, threads, "around", self._around)
            threads.around = self._run_thread

    def close(self) -> None:
        """Follow nothing more."""
        self._undo.close()

    def _call_back(self) -> None:
        """The beginning of a step is no act. Any other caller has been heard of as one."""

    def _run_thread(self, thread: ScheduledThread, run: Callable[[], None]) -> None:
        if thread in self._stopped:
            self.close()
            self._tell(self._ended())
        self._around(thread, run)

    def _ended(self) -> Footprint:
        used = self._memory.names_of(key for each in self._resources for key in each.used())
        if (stretch := self._cut()) is None:
            return None
        acts, changed = stretch
        changed |= used
        return frozenset({*acts, *changed, *([ANY_VARIABLE] if changed else [])})
