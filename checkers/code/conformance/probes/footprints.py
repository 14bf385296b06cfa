"""Records the footprints of stretches of threaded code.

A *footprint* names what some code has used: variables that steps share, locks, and the things
outside the program's memory, such as the clock or a database. It is None if the code may have done
anything.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from types import FrameType
from typing import Any

from quorate.harness.event_loop.frames import is_tools_frame, module_of
from quorate.harness.event_loop.moments import stack_of
from quorate.harness.event_loop.scheduler import SLACK
from quorate.harness.event_loop.sessions import SessionDriver
from quorate.harness.event_loop.threaded.native import reaches_outside
from quorate.harness.event_loop.threaded.switching import PLAIN_LOCKS, synchronizing_class
from quorate.harness.event_loop.threaded.threads import ScheduledThread, in_thread, local
from quorate.harness.event_loop.threaded.tracing import unprofiled
from quorate.harness.user_errors import is_foreign, is_own, is_quorates

from ...interleaving.reduction.operands import can_read_frames
from ..runner.cases import Footprint
from .shared_memory import LEADS_TO_CODE, SharedMemory

LOCKS = "any lock"
OUTSIDE = "anything outside"
"""In a footprint, these stand for all locks, and for all other things that are no variables."""
ACTS = frozenset({LOCKS, OUTSIDE})
_EVIDENCE = "quorate.harness.evidence."


def joined(footprints: Iterable[Footprint]) -> Footprint:
    """The footprint of several stretches of code."""
    some = list(footprints)
    return None if None in some else frozenset[str]().union(*filter(None, some))


def can_conflict(first: Footprint, second: Footprint) -> bool:
    """True unless two stretches of code give the same in either order."""
    return first is None or second is None or not first.isdisjoint(second)


class FootprintRecorder:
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
        if event == "c_call" and works_for_program(frame):
            self._call_native(value)
        elif event in ("call", "return"):
            if is_foreign(frame.f_code.co_filename) and not is_tools_frame(frame):
                self._pass_program(frame)
            elif is_called_by_program(frame) and module_of(frame) != LEADS_TO_CODE:
                self._pass_stand_in(frame, event)

    def _unnoticed(self) -> int:
        return sum(resource.unnoticed for resource in self._resources)

    def _call_native(self, function: Any) -> None:
        before = self._unnoticed()
        if any(resource.hears(function) for resource in self._resources):
            if self._unnoticed() == before:
                self._acts.add(OUTSIDE)
        elif reaches_outside(function):
            self.is_understood = False  # It may return an object that acts without a call.

    def _pass_program(self, frame: FrameType) -> None:
        """A function of the program begins or ends. Its caller may be in the midst of an act."""
        self._threads.add(local.thread)
        self.is_understood = is_own(frame.f_code.co_filename) and self._memory.has(frame.f_globals)
        caller = frame.f_back
        if caller and not (works_for_program(caller) or module_of(caller) == LEADS_TO_CODE):
            self._call_back()

    def _call_back(self) -> None:
        self._acts.add(OUTSIDE)

    def _pass_stand_in(self, frame: FrameType, event: str) -> None:
        """A function of ours begins or ends, which the program takes for the system's."""
        owner = synchronizing_class(frame)
        if owner in PLAIN_LOCKS or (frame.f_back and module_of(frame.f_back) == "asyncio.locks"):
            if event == "call":
                self._acts.add(LOCKS)
        elif owner is not None:
            self._acts |= ACTS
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
            acts |= ACTS
        can_act = any(resource.can_act_unheard() for resource in self._resources)
        self._acts = {OUTSIDE} if can_act else set()
        self._threads = set()
        self._began = self._scheduler.now
        return None if changed is None else (acts, changed)


def _own_frames(worker: Any) -> list[FrameType]:
    """The frames of the program in a task or a thread."""
    return [frame for frame, _ in stack_of(worker) if is_own(frame.f_code.co_filename)]


def is_called_by_program(frame: FrameType) -> bool:
    """True for a function of ours that the program calls, other than through our probes."""
    is_called = is_quorates(frame.f_code.co_filename) and works_for_program(frame.f_back)
    return is_called and not module_of(frame).startswith(_EVIDENCE)


def works_for_program(frame: FrameType | None) -> bool:
    """True for a frame of the program, or one of Python's library that the program has called."""
    while frame is not None and not is_quorates(frame.f_code.co_filename):
        if is_foreign(frame.f_code.co_filename):
            return not is_tools_frame(frame)
        frame = frame.f_back
    return False
