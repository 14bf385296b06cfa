"""Divides a step of a threaded service into sections, in which no other step can notice anything.

Each line of a thread is a moment, but most lines only compute. An *operation* is a call that
reaches something outside the program's memory, such as a lock, the clock or a database. The
moments between two operations are alike, as long as the step writes no memory that steps share.
Once it does, or does anything that is not understood, each further moment counts.

They are alike only for a second step that writes no such memory either. That step comes in states
which no probe has seen, so for it every store counts that it could make: see `stores`.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from types import FrameType
from typing import Any

from quorate.harness.event_loop.resources import Moment
from quorate.harness.event_loop.sessions import SessionDriver
from quorate.harness.event_loop.threaded.native import reaches_outside
from quorate.harness.event_loop.threaded.threads import local
from quorate.harness.event_loop.threaded.tracing import unprofiled
from quorate.harness.user_errors import is_foreign, is_own, is_quorates

from .probes import StepMoment
from .shared_memory import Snapshot, snapshot
from .stores import Stores

_NO_OPERATIONS = "quorate.harness.evidence.", "quorate.harness.system.hosts"


class Sections:
    """Follows a step through its `profile` function, and is told of each moment."""

    def __init__(self, driver: SessionDriver) -> None:
        self._glue = driver.glue
        self._resources = driver.loop.hosts.resources
        self._first = self._snapshot() if driver.loop.threads.service else None
        self._prober = asyncio.current_task()
        self._thread: object = None
        self._stand_in: tuple[FrameType, int] | None = None
        self._operations = 0
        self._could_act = False
        self._counts: dict[Moment, int] = {}
        self._is_understood = self._first is not None
        self._shared = self._first.objects if self._first else set()
        self._stores = Stores(self._shared, self._classes())
        for resource in self._resources if self._is_understood else ():
            resource.follow_step()

    @property
    def may_write(self) -> bool:
        """False if the step leaves the shared memory alone, also in the middle of another."""
        if not self._is_understood or self._stores.may_be_shared:
            return True
        return any(resource.has_used(self._shared) for resource in self._resources)

    def _classes(self) -> tuple[type, ...]:
        return tuple(kind for resource in self._resources for kind in resource.classes())

    def _snapshot(self) -> Snapshot | None:
        return snapshot(self._glue, self._classes())

    def _unnoticed(self) -> int:
        return sum(resource.unnoticed for resource in self._resources)

    def profile(self, frame: FrameType, event: str, function: Any) -> None:
        """Count the operations of the program, and of Python's library on its behalf."""
        if event == "return":
            self._stores.leave(frame)
        if not self._is_understood:
            return
        if self._stand_in is not None and event == "return" and frame is self._stand_in[0]:
            self._operations += self._unnoticed() == self._stand_in[1]
            self._stand_in = None
        elif local.thread is None and asyncio.current_task() is self._prober:
            return  # It reads the state.
        elif event == "call":
            self._enter(frame)
        elif event == "c_call" and self._thread and _works_for_program(frame):
            self._stores.call(function.__self__, function.__name__)
            before = self._unnoticed()
            if any(resource.hears(function) for resource in self._resources):
                self._operations += self._unnoticed() == before
            elif reaches_outside(function):
                self._is_understood = False

    def _enter(self, frame: FrameType) -> None:
        file = frame.f_code.co_filename
        if is_foreign(file):
            assert self._first is not None
            is_in_sight = is_own(file) and id(frame.f_globals) in self._first.modules
            if is_in_sight or self._thread is not None:  # Tools may wrap the start of a thread.
                self._thread = self._thread or local.thread
                is_alone = local.thread is not None and local.thread is self._thread
                self._is_understood = is_in_sight and is_alone
                self._stores.enter(frame)
        elif self._thread and self._stand_in is None and _is_stand_in(frame):
            self._stand_in = frame, self._unnoticed()

    def note(self, at: Moment | None = None) -> None:
        """Hear of a moment, or of the end of the step."""
        if self._is_understood:
            with unprofiled():
                self._is_understood = self._snapshot() == self._first
                self._look()
        if at is not None and self._is_understood and self._thread and self._stand_in is None:
            self._counts[at] = self._operations

    def _look(self) -> None:
        self._stores.look()
        if self._could_act:  # The line since the last moment may have used a resource.
            self._operations += 1
        self._could_act = any(resource.can_act_unheard() for resource in self._resources)

    def marked(self, moments: Sequence[StepMoment], *, has_ends: bool) -> list[StepMoment]:
        """The moments, of which the first after each operation is no `is_private` one.

        Unless the step `has_ends`, all moments before its first operation and after its last are.
        """
        last = [self._operations] if self._is_understood else []
        seen = set() if has_ends else {0, *last}
        found = []
        for moment in moments:
            count = self._counts.get(moment.at)
            found.append(moment._replace(is_private=count in seen))
            seen |= set() if count is None else {count}
        return found


def _is_stand_in(frame: FrameType) -> bool:
    """True for a function of ours that the program has called in place of the system's."""
    if not is_quorates(frame.f_code.co_filename) or not _works_for_program(frame.f_back):
        return False
    return not frame.f_globals["__name__"].startswith(_NO_OPERATIONS)


def _works_for_program(frame: FrameType | None) -> bool:
    """True for a frame of the program, or one of Python's library that the program has called."""
    while frame is not None and not is_quorates(frame.f_code.co_filename):
        if is_foreign(frame.f_code.co_filename):
            return True
        frame = frame.f_back
    return False
