"""Numbers the points that resources announce within a step, and lets a host die at one of them.

Code does not wait at such a point, so it is unwound by an exception, and can write nothing more.
"""

from __future__ import annotations

import asyncio
import sys
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import Context
from functools import partial

from quorate.traces.partial_states import Named

from ..event_loop.files import FILES
from ..event_loop.frames import program_frames, program_lines
from ..event_loop.hosts import running_actor
from ..event_loop.resources import Moment, Point
from ..event_loop.scheduler import HostDied, TaskGroup
from ..event_loop.servers.connections import SERVERS
from ..event_loop.sessions import SessionDriver
from ..event_loop.threaded.threads import ScheduledThread, current_group
from ..user_errors import is_adapters_frame

MOST = 40
"""The points of each resource that are tried in one step."""
_DEFIANT = 1000  # attempts to write after which dead code is let go on

Listener = Callable[[Moment, TaskGroup, Point], None]


class CrashPoints:
    """The points of a run with a crash. Code outside all declared hosts counts as `undeclared`.

    If the machine `keeps_power`, a crash loses only what is in Python's buffers.
    """

    def __init__(self, driver: SessionDriver, *, keeps_power: bool) -> None:
        self._driver = driver
        loop = self._loop = driver.loop
        self.keeps_power = keeps_power
        self.undeclared = TaskGroup("file")  # Saved schedules name their losses by this word.
        self.counts = Counter[str]()
        """The points of each resource in the step."""
        self.struck_at: Point | None = None
        self.unwinding_changed: set[str] = set()
        """The variables that `except` and `finally` blocks have changed after the crash."""
        self.unwound: object = None
        """The task or the thread in which the host has died."""
        self.aftermath: list[object] = []
        """The callbacks and the events that the unwinding has added, unlike a real crash."""
        self.has_survived = False
        """True if the code has caught the crash again and again."""
        self._attempts = 0
        self._is_heard_out = False
        self._listener: Listener | None = None
        loop.files.is_on = True
        loop.hosts.owner = self._owner
        loop.hosts.on_point = self._reach

    @property
    def has_silenced(self) -> bool:
        """True if a step that returns now cannot have been answered before the crash."""
        return self.struck_at is not None and not self._is_heard_out

    def _owner(self, resource: str) -> TaskGroup | None:
        frames = [] if resource == SERVERS else list(program_frames(sys._getframe()))
        named = (frame for frame in frames if frame.f_code.co_name == "project")
        if any(frame.f_locals.get("self") is self._driver.glue for frame in named):
            return None  # It reads all hosts.
        host = current_group()
        if host is None and resource == FILES and frames and is_adapters_frame(frames[0]):
            return None  # The adapter's own files always last.
        host = host or self.undeclared
        self._attempts += host.dead
        if host.dead and self._attempts >= _DEFIANT and not self.has_survived:
            host.dead = False
            self.has_survived = True
        return host

    def _reach(self, host: TaskGroup, point: Point) -> None:
        if self._listener is not None:
            self.counts[point.resource] += 1
            if (number := self.counts[point.resource]) <= MOST:
                self._listener(Moment(point.resource, number), host, point)

    @property
    def has_too_many(self) -> bool:
        """True if the step has more points of some resource than are tried."""
        return any(count > MOST for count in self.counts.values())

    def begin(self, listener: Listener) -> None:
        """Tell of the points of the next step."""
        self.counts.clear()
        self._loop.servers.disown(self.undeclared)
        self._listener = listener
        for resource in self._loop.hosts.resources:
            resource.watch(is_on=True)

    def end(self) -> None:
        """Tell of no more points."""
        self._listener = None
        for resource in self._loop.hosts.resources:
            resource.watch(is_on=False)

    @contextmanager
    def watching(self, listener: Listener) -> Iterator[None]:
        """Tell of the points within a block."""
        self.begin(listener)
        try:
            yield
        finally:
            self.end()

    def die_at(self, fatal: Moment, strike: Callable[[], None], look: Callable[[], Named]) -> None:
        """Unwind the next step at a moment, if that is a resource's, and then `strike`.

        `look` returns the state.
        """
        loop = self._loop
        around = loop.threads.around

        def note_changes(last: Named) -> None:
            self.unwinding_changed |= {name for name, x in look().items() if last.get(name, x) != x}

        def run_thread(thread: ScheduledThread, run: Callable[[], None]) -> None:
            is_unwound = thread.job and thread.job.is_killed and program_lines(thread.stack())
            last = look() if is_unwound and not loop.servers.is_used else {}
            around(thread, run)
            if last:
                note_changes(last)

        def unwound(last: Named, due: set[int]) -> None:
            self.undeclared.dead = False  # It also stands for the code that survives.
            self.end()
            self.aftermath = [x for x in self._under_way() if id(x) not in due]
            note_changes(last)
            strike()

        def reach(moment: Moment, host: TaskGroup, point: Point) -> None:
            if moment != fatal:
                return
            for resource in loop.hosts.resources:
                if host.is_called or resource.name == point.resource:
                    resource.abort(host)
            last = dict(look())
            host.dead = True
            last |= look()  # The death itself ends some things, such as the host's open calls.
            then = partial(unwound, last, set(map(id, self._under_way())))
            self.struck_at = point
            self.unwound = running_actor()
            loop._ready.appendleft(asyncio.Handle(then, (), loop, Context()))
            raise HostDied

        loop.threads.around = run_thread
        self.begin(reach)

    def _under_way(self) -> list[object]:
        return [*self._loop._ready, *self._loop.scheduler._fresh]

    @contextmanager
    def without_aftermath(self) -> Iterator[None]:
        """Hold back what the unwinding has begun, for the length of a block."""
        queues = self._loop._ready, self._loop.scheduler._fresh
        callbacks, events = ([x for x in queue if x in self.aftermath] for queue in queues)
        for queue, held in zip(queues, (callbacks, events), strict=True):
            for item in held:
                queue.remove(item)
        self._is_heard_out = True
        try:
            yield
        finally:
            self._is_heard_out = False
            self._loop._ready.extend(callbacks)
            self._loop.scheduler._fresh.extend(events)
