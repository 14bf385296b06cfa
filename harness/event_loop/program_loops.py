"""The event loops that a program makes itself, as `asyncio.run` and pytest's plugins do."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable
from typing import Any, cast

from quorate.language.base.attributes import replaced

from .loop import SimulatedLoop, SimulatedSelector
from .scheduler import Deadlocked, HostDied, RunAborted, Scheduler, unscheduled
from .threaded import threads

__tracebackhide__ = True  # for pytest
_TURNS = 100
_SECONDS = 0.001
"""A thread whose loop does not rest gives way after that many turns, which take that long."""
_init = asyncio.SelectorEventLoop.__init__


class ProgramLoop(SimulatedLoop):
    """A further loop of a run. It has its own callbacks and timers, and shares all else."""

    _first: SimulatedLoop
    _selector: SimulatedSelector

    def __getattr__(self, name: str) -> Any:
        return (
            getattr(self._first, name)
            if name in self._first.shared
            else self.__getattribute__(name)
        )

    def __setattr__(self, name: str, value: Any) -> None:
        object.__setattr__(self._first if name in self._first.shared else self, name, value)

    def run_forever(self) -> None:
        """Run until `stop`. In the main thread, faults strike this loop meanwhile."""
        if threads.local.thread is not None:
            super().run_forever()
            return
        self.network.stirred |= self._selector.sockets()  # another loop has passed them over
        with replaced(self.faults, "loop", self):
            try:
                super().run_forever()
            except Deadlocked:
                self.stuck()  # now, since the caller is about to cancel what waits
                raise RunAborted from None

    def poll(self, ready: Callable[[], list[Any]]) -> list[Any]:
        """See `SimulatedLoop`. In another thread than the main one, the loop blocks as they do."""
        if (host := threads.current_group()) is not None and host.before_wait and host.dead:
            raise HostDied  # a plain host has started this loop
        if (thread := threads.local.thread) is None:
            return super().poll(ready)
        if self.threads.stepwise is not None:
            self.threads.stepwise.give_up()
        self.turns += 1
        if not self.turns % _TURNS:
            self.scheduler.now += _SECONDS
            thread.pause("goes on")

        def found() -> list[Any]:
            return self._selector.among(self._selector.sockets())

        left = (self._scheduled[0].when() if self._scheduled else math.inf) - self.scheduler.now
        threads.wait(self.scheduler, lambda: self._ready or self._stopping or found(), left)
        return found()

    def default_exception_handler(self, context: dict[str, Any]) -> None:
        """Also log as asyncio does, since a test may look at the log."""
        super().default_exception_handler(context)
        asyncio.BaseEventLoop.default_exception_handler(self, context)

    def close(self) -> None:
        """Close this loop. The run goes on."""
        asyncio.SelectorEventLoop.close(self)


def make_loop(scheduler: Scheduler, loop: Any, selector: object = None) -> None:
    """`SelectorEventLoop.__init__`, which turns the new loop into a `ProgramLoop`."""
    if loop.__class__ is not asyncio.SelectorEventLoop:
        scheduler.escape(f"it makes an event loop of the class {type(loop).__name__}")
    vars(loop)["_first"] = first = scheduler.loop
    loop.__class__ = ProgramLoop
    with unscheduled():  # any other loop escapes when it is made
        _init(loop, SimulatedSelector(cast(ProgramLoop, loop)))
    first.loops.add(loop)


def run_loop(real: Callable[[Any], None], scheduler: Scheduler, loop: Any) -> None:
    """`BaseEventLoop.run_forever`, which only the loops of this run may call."""
    if getattr(loop, "scheduler", None) is not scheduler:
        scheduler.escape("it runs an event loop that is older than the run")
    real(loop)
