"""Divides a step of a threaded service into sections, from what it reads and writes.

Each line of a thread is a moment, but most lines only compute. A *footprint* names what some code
has used: variables that steps share, locks, and the things outside the program's memory, such as
the clock or a database. It is None if the code may have done anything.

A crash can tell two moments apart only if the step has written or acted between them. A second step
can do so only if its footprint meets that of the lines between. Its footprint is taken in the very
run in which it comes between, since it may wait there, or take a path that it never takes alone.
"""

from __future__ import annotations

import asyncio
import io
import os
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from types import FrameType
from typing import Any
from weakref import WeakSet

from quorate.harness.event_loop.frames import is_tools_frame
from quorate.harness.event_loop.moments import StepMoments, stack_of
from quorate.harness.event_loop.resources import Moment
from quorate.harness.event_loop.scheduler import SLACK
from quorate.harness.event_loop.sessions import SessionDriver
from quorate.harness.event_loop.threaded.native import reaches_outside
from quorate.harness.event_loop.threaded.switching import PLAIN_LOCKS, synchronizing_class
from quorate.harness.event_loop.threaded.threads import ScheduledThread, in_thread, local
from quorate.harness.event_loop.threaded.tracing import unprofiled
from quorate.harness.user_errors import is_foreign, is_own, is_quorates

from ...interleaving.reduction.operands import can_read_frames
from ..runner.cases import Footprint
from .probes import StepMoment, profiling
from .reads import ReadFollower
from .shared_memory import ANY_VARIABLE, LEADS_TO_CODE, SharedMemory

LOCKS = "any lock"
OUTSIDE = "anything outside"
"""In a footprint, these stand for all locks, and for all other things that are no variables."""
_ACTS = frozenset({LOCKS, OUTSIDE})
_FILES = io.TextIOWrapper, io.BufferedReader, io.BufferedWriter, io.BufferedRandom, io.FileIO
_EVIDENCE = "quorate.harness.evidence."


def joined(footprints: Iterable[Footprint]) -> Footprint:
    """The footprint of several stretches of code."""
    some = list(footprints)
    return None if None in some else frozenset[str]().union(*filter(None, some))


def can_conflict(first: Footprint, second: Footprint) -> bool:
    """True unless two stretches of code give the same in either order."""
    return first is None or second is None or not first.isdisjoint(second)


class _Recorder:
    """Follows the program through a `profile` function. It gives up at code that it cannot see."""

    def __init__(self, driver: SessionDriver, stopped: Collection[ScheduledThread] = ()) -> None:
        self._loop = loop = driver.loop
        self._stopped = set(stopped)
        self._scheduler = loop.scheduler
        self._resources = loop.hosts.resources
        classes = tuple(kind for resource in self._resources for kind in resource.classes())
        self._memory = SharedMemory(driver.glue, classes)
        self._others: Collection[Any] = ()
        self.is_understood = loop.threads.service is not None and can_read_frames()
        if self.is_understood:
            self._find_others()
            self.is_understood = self._look() is not None
        self._files = WeakSet[io.IOBase]()
        self._acts: set[str] = set()
        self._threads: set[ScheduledThread | None] = set()
        self._stand_in: tuple[FrameType, int] | None = None
        self._began = self._scheduler.now
        self._is_starting = False
        """True while a step gets its thread. A tool may have wrapped that."""
        for resource in self._resources if self.is_understood else ():
            resource.follow_step()

    def _find_others(self) -> None:
        """Note the tasks and threads in the program that could share their local variables."""
        workers = *self._loop.tasks, *self._loop.threads.alive.values()
        self._others = [x for x in workers if x not in self._stopped and _own_frames(x)]

    def _look(self) -> set[str] | None:
        return self._memory.look(frame for other in self._others for frame in _own_frames(other))

    def profile(self, frame: FrameType, event: str, value: Any) -> None:
        """Hear of the calls of the program, and of Python's library on its behalf."""
        if frame.f_code is in_thread.__code__:
            self._is_starting = event != "return"
        if not self.is_understood or (self._is_starting and local.thread is None):
            return
        if event == "c_call" and _works_for_program(frame):
            self._call_native(value)
        elif event in ("call", "return"):
            if is_foreign(frame.f_code.co_filename) and not is_tools_frame(frame):
                self._pass_program(frame)
            elif _is_called_by_program(frame) and _module(frame) != LEADS_TO_CODE:
                self._pass_stand_in(frame, event)
                if issubclass(type(value), _FILES):
                    self._files.add(value)

    def _unnoticed(self) -> int:
        return sum(resource.unnoticed for resource in self._resources)

    def _call_native(self, function: Any) -> None:
        before = self._unnoticed()
        if any(resource.hears(function) for resource in self._resources):
            if self._unnoticed() == before:
                self._acts.add(OUTSIDE)
        elif reaches_outside(function):
            self._acts.add(OUTSIDE)
            # Any other may return an object that acts without a call, as `os.scandir` does.
            is_plain = function.__module__ == "posix" and function is not os.scandir
            owner = function.__self__
            self.is_understood = is_plain or (
                issubclass(type(owner), _FILES) and owner in self._files
            )

    def _pass_program(self, frame: FrameType) -> None:
        """A function of the program begins or ends. Its caller may be in the midst of an act."""
        self._threads.add(local.thread)
        self.is_understood = is_own(frame.f_code.co_filename) and self._memory.has(frame.f_globals)
        caller = frame.f_back
        if not (caller is None or _works_for_program(caller) or _module(caller) == LEADS_TO_CODE):
            self._call_back()

    def _call_back(self) -> None:
        self._acts.add(OUTSIDE)

    def _pass_stand_in(self, frame: FrameType, event: str) -> None:
        """A function of ours begins or ends, which the program takes for the system's."""
        owner = synchronizing_class(frame)
        if owner in PLAIN_LOCKS or (frame.f_back and _module(frame.f_back) == "asyncio.locks"):
            if event == "call":
                self._acts.add(LOCKS)
        elif owner is not None:
            self._acts |= _ACTS
        elif event == "call":
            self._leave_stand_in()
            self._stand_in = frame, self._unnoticed()
        elif (
            self._stand_in and self._stand_in[0] is frame and self._unnoticed() > self._stand_in[1]
        ):
            self._stand_in = None
        else:
            self._acts.add(OUTSIDE)
            self._stand_in = None

    def _leave_stand_in(self) -> None:
        """A call that has not returned is an act."""
        if self._stand_in is not None:
            self._acts.add(OUTSIDE)
        self._stand_in = None

    def _cut(self) -> tuple[set[str], set[str]] | None:
        """End a stretch. Return its acts, and the variables that it has changed."""
        with unprofiled():
            changed = self._look() if self.is_understood else None
        self._leave_stand_in()
        acts = self._acts
        if self._scheduler.now >= self._began + SLACK:  # Time-outs have come nearer.
            acts |= _ACTS
        self._acts = {OUTSIDE} if self._can_act_unheard() else set()
        self._threads = set()
        self._began = self._scheduler.now
        return None if changed is None else (acts, changed)

    def _can_act_unheard(self) -> bool:
        """True if the next line can act without a call, as by dropping an open file."""
        has_open_file = not all(file.closed for file in self._files)
        return has_open_file or any(resource.can_act_unheard() for resource in self._resources)


class Sections(_Recorder):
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
        """See `_Recorder`. The prober's own task only reads the state."""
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
        elif event == "call" and _works_for_program(frame):
            self._reads.enter(frame)
        elif event == "call" and _is_called_by_program(frame):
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
    return not can_conflict(moment.since, _ACTS)


class Interruption(_Recorder):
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


def _own_frames(worker: Any) -> list[FrameType]:
    """The frames of the program in a task or a thread."""
    return [frame for frame, _ in stack_of(worker) if is_own(frame.f_code.co_filename)]


def _module(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__"))


def _is_called_by_program(frame: FrameType) -> bool:
    """True for a function of ours that the program calls, other than through our probes."""
    is_called = is_quorates(frame.f_code.co_filename) and _works_for_program(frame.f_back)
    return is_called and not _module(frame).startswith(_EVIDENCE)


def _works_for_program(frame: FrameType | None) -> bool:
    """True for a frame of the program, or one of Python's library that the program has called."""
    while frame is not None and not is_quorates(frame.f_code.co_filename):
        if is_foreign(frame.f_code.co_filename):
            return not is_tools_frame(frame)
        frame = frame.f_back
    return False
