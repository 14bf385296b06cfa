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

from .....harness.event_loop.files import FILES
from .....harness.event_loop.frames import program_frames
from .....harness.event_loop.loop import SimulatedLoop
from .....harness.event_loop.resources import Moment, Point
from .....harness.event_loop.scheduler import HostDied, TaskGroup
from .....harness.event_loop.threads import current_group
from .....harness.user_errors import is_adapters_frame
from .....traces.partial_states import Named

MOST = 40
"""The points of each resource that are tried in one step."""
_DEFIANT = 1000  # attempts to write after which dead code is let go on

Listener = Callable[[Moment, TaskGroup, Point], None]


class CrashPoints:
    """The points of a run with a crash. Code outside all declared hosts counts as `undeclared`.

    If the machine `keeps_power`, a crash loses only what is in Python's buffers.
    """

    def __init__(self, loop: SimulatedLoop, *, keeps_power: bool) -> None:
        self._loop = loop
        self.keeps_power = keeps_power
        self.undeclared = TaskGroup("file")  # Saved schedules name their losses by this word.
        self.counts = Counter[str]()
        """The points of each resource in the step."""
        self.struck_at: Point | None = None
        self.unwinding_changed: set[str] = set()
        """The variables that `except` and `finally` blocks have changed after the crash."""
        self.has_survived = False
        """True if the code has caught the crash again and again."""
        self._attempts = 0
        self._listener: Listener | None = None
        loop.files.is_on = True
        loop.hosts.owner = self._owner
        loop.hosts.on_point = self._reach

    def _owner(self, resource: str) -> TaskGroup | None:
        frames = list(program_frames(sys._getframe()))
        if any(frame.f_code.co_name == "project" for frame in frames):  # It reads all hosts.
            return None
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

        def unwound(last: Named) -> None:
            self.undeclared.dead = False  # It also stands for the code that survives.
            self.end()
            now = look().items()
            self.unwinding_changed = {name for name, x in now if last.get(name, x) != x}
            strike()

        def reach(moment: Moment, host: TaskGroup, point: Point) -> None:
            if moment == fatal:
                point.abort()
                then = partial(unwound, look())
                host.dead = True
                self.struck_at = point
                self._loop._ready.appendleft(asyncio.Handle(then, (), self._loop, Context()))
                raise HostDied

        self.begin(reach)
