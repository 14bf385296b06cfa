"""Finds the program's task or thread behind a request to a server.

A library may send from a task of its own: SQLAlchemy does so with a commit, and redis-py with
every command that has a time-out. Such a task counts for the one that has started it.
"""

from __future__ import annotations

import asyncio
import sys
from dataclasses import dataclass
from itertools import dropwhile, takewhile
from types import FrameType
from typing import Any

from ...user_errors import is_foreign, is_own, is_quorates
from ..frames import await_chain, frames_of_run, is_database_frame
from ..hosts import running_actor
from ..threaded import threads


@dataclass(frozen=True)
class Sender:
    """A task, a thread, or None for the main thread, with its `frames`, innermost first.

    Do not keep it, since the frames keep the program's variables alive.
    """

    actor: Any
    frames: list[FrameType]

    @classmethod
    def running(cls) -> Sender:
        """The sender of a request that is being made."""
        return cls.of(running_actor())

    @classmethod
    def of(cls, actor: Any) -> Sender:
        """The sender for which a task or a thread works."""
        first = found = cls(actor, _frames_of(actor))
        while not found.own_frames:
            files = ((frame, frame.f_code.co_filename) for frame in found.frames)
            if not all(is_database_frame(frame) for frame, file in files if is_foreign(file)):
                return first  # The worker of a queue, say, acts by itself.
            parent = getattr(found.actor, "parent", lambda: None)()
            if parent is None or parent.done():
                return first
            found = cls(parent, [*found.frames, *_frames_of(parent)])
        return found

    @property
    def own_frames(self) -> list[FrameType]:
        """The frames of the program."""
        return [*filter(_is_own, self.frames)]

    @property
    def library_call(self) -> FrameType | None:
        """The frame that the program's innermost line has called."""
        called = [*takewhile(lambda frame: not _is_own(frame), self.frames)]
        return called[-1] if 0 < len(called) < len(self.frames) else None

    @property
    def is_main(self) -> bool:
        """True for the task or the thread with which the program began, outside any host."""
        is_first = self.actor is None or getattr(self.actor, "is_main", False)
        return is_first and threads.current_group() is None

    @property
    def name(self) -> str:
        """Its name. A job in a thread counts for its task, unless that is the main one."""
        if not isinstance(thread := self.actor, threads.ScheduledThread):
            unnamed = "main" if asyncio._get_running_loop() is None else "callback"
            return getattr(self.actor, "label", unnamed)
        if thread.task is not None:
            return getattr(thread.task, "label", thread.name)
        tasks = thread.threads.scheduler.loop.tasks
        is_of_task = any(task.label == thread.actor and not task.is_main for task in tasks)
        return thread.actor if is_of_task else thread.name


def _is_own(frame: FrameType) -> bool:
    return is_own(frame.f_code.co_filename)


def _is_ours(frame: FrameType) -> bool:
    return is_quorates(frame.f_code.co_filename)


def _frames_of(actor: Any) -> list[FrameType]:
    if actor is None or actor is running_actor():
        # With our own frames among them, a cycle would keep all the others.
        return [*dropwhile(_is_ours, frames_of_run(sys._getframe(1)))]
    if isinstance(actor, asyncio.Task):
        return [frame for _, frame in await_chain(actor.get_coro())][::-1]
    return [frame for frame, _ in reversed(actor.stack())]
