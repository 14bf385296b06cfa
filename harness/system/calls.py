"""Calls between hosts, or of a store, that stay open until a step ends them."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from functools import partial
from typing import Any, TypeVar, cast

from quorate.language.base.attributes import assigned
from quorate.support.omissions import OmissionKind

from ..adapter import StepRefused
from ..event_loop.frames import program_frames
from ..event_loop.loop import SimulatedLoop
from ..event_loop.threaded.threads import current_group, local, wait
from ..evidence.record import Fact, impossible, note_in_step
from ..outside import note_omission
from .hosts import HostDown, called
from .timers import HeldTimers, HostTimer, enclosing_limits
from .waits import waits_for, would_cancel

__tracebackhide__ = True  # for pytest

T = TypeVar("T")
Condition = Callable[..., object]
_INSTANT = 0.001  # seconds
_timed_out: ContextVar[list[Call]] = ContextVar("calls that a step has timed out")


class Call:
    """One call that the code has made through a stub.

    It has the name of its `method`, and the arguments `args` and `options`. Once it `has_run`,
    `result` is what the callee returned. It stays open if the callee crashes. `made_in` has the
    names of the functions that were running when the code made it, such as that of a retry loop.
    """

    def __init__(
        self, calls: Calls, target: Any, method: str, args: tuple[Any, ...], options: Any
    ) -> None:
        self.made_in = frozenset[str]()
        self.target = target
        self.method = method
        self.args = args
        self.options: dict[str, Any] = options
        self.has_run = False
        self.result: Any = None
        self._calls = calls
        self._is_timing_out = False
        self._is_answering = False
        self._running: asyncio.Future[None] | None = None
        """The end of its latest run, which an overlapping step may have begun."""
        self._outlasts_limit = False
        """True if it has timed out by a limit that leaves it to the code to cancel the call."""
        self._held_work: set[Any] = set()
        """The tasks that an overlap was holding back when the step of its time-out ended."""
        self._error: Exception | None = None
        self._caller = current_group()
        self._began = calls._loop.scheduler.now
        self._enclosing = enclosing_limits()
        self._answer: asyncio.Future[Any] = calls._loop.create_future()

    def __repr__(self) -> str:
        return f"{self.method}({', '.join(map(repr, self.args))})"

    @property
    def is_open(self) -> bool:
        """True while its caller waits for it."""
        return not (self._answer.done() or (self._caller is not None and self._caller.dead))

    @property
    def _is_running(self) -> bool:
        return self._running is not None and not self._running.done()

    async def run(self) -> None:
        """Let the callee do its work, and keep the answer back.

        The call need not be open, and may run again, as a duplicated request does.
        """
        if self._is_answering and self._is_running:
            raise impossible(StepRefused(f"another step is ending {self}"))
        method = partial(getattr(self.target, self.method), *self.args, **self.options)
        self._running = ended = self._calls._loop.create_future()
        try:
            self.result = await called(method)
        except HostDown:
            raise
        except Exception as error:  # noqa: BLE001 - `answer` hands it to the caller
            self._error = error
        else:
            self._error = None
        finally:
            ended.set_result(None)
        self.has_run = True

    async def answer(self) -> None:
        """Give the caller the callee's result or exception. It runs first, unless it has run.

        So if the spec allows the answer only after a step for the callee's work, list the answer's
        action in `trusted`.
        """
        self._require_open()
        self._is_answering = True
        try:
            if self._running is not None and self._is_running and not self.has_run:
                await asyncio.wait([self._running])
            if not self.has_run:
                await self.run()
        finally:
            self._is_answering = False
        if not self.is_open:  # Its caller has crashed meanwhile.
            return
        if self._error is None:
            self._answer.set_result(self.result)
        else:
            self._answer.set_exception(self._error)

    def fail(self, error: Exception | None = None) -> None:
        """Raise an exception in the caller, by default a `ConnectionError`.

        A blocking call has no time limit of asyncio. To time it out, fail it with the exception of
        your client library.
        """
        self._require_open()
        self._answer.set_exception(error or ConnectionError(f"{self} has failed"))

    def time_out(self) -> None:
        """Fire the first time limit that the caller has set, as with `asyncio.wait_for`."""
        note_in_step(Fact.TIMED_OUT)
        self._require_open()
        own = self._time_limits()
        nearer = (x for x in self._calls._timers.limits_of(self._caller) if x.is_within(own))
        if not (timers := own + [x for x in nearer if waits_for([x.waiter], self._answer)]):
            text = f"no time limit of asyncio is set around {self}"
            raise impossible(StepRefused(f"{text}; for a timer of the code's own, use `fire`"))
        first = min(timers, key=lambda timer: timer.due)
        self._is_timing_out = True
        self._outlasts_limit = not would_cancel(first.waiter, self._answer)
        _timed_out.get([]).append(self)
        self._calls._timers.fire(first)

    def _time_limits(self) -> list[HostTimer]:
        """The nearest limits under which it began.

        A caller may also start a task for the call first, and then wait for it with a limit.
        """
        enclosing = [timer for timer in self._enclosing if timer.is_running]
        if enclosing:
            return enclosing
        taken = [timer for call in self._calls._made for timer in call._enclosing]
        limits = [x for x in self._calls._timers.limits_of(self._caller) if x not in taken]
        beside = [x for x in limits if abs(x.began - self._began) < _INSTANT]
        earlier = (x for x in limits if x.began < self._began)
        return beside or [x for x in earlier if would_cancel(x.waiter, self._answer)]

    def _require_open(self) -> None:
        """Two steps that overlap must not both end it."""
        is_busy = self._is_answering or (self._is_timing_out and self not in _timed_out.get([]))
        if is_busy or self._held_work & self._calls._loop.held_tasks:
            if self._outlasts_limit and self.is_open:
                untried = f"an answer to `{self.method}` while the code handles its time-out"
                note_omission(OmissionKind.OUT_OF_SCOPE.of(untried))
            raise impossible(StepRefused(f"another step is ending {self}"))
        if not self.is_open:
            raise impossible(StepRefused(f"nobody waits for {self}"))
        self._outlasts_limit = False

    def _waited_for(self) -> Any:
        wait(self._calls._loop.scheduler, self._answer.done, None)
        return self._answer.result()


class Calls:
    """The calls of one run, which the adapter has as `self.calls`."""

    def __init__(self, loop: SimulatedLoop, timers: HeldTimers) -> None:
        self._loop = loop
        self._timers = timers
        self._made: list[Call] = []

    def stub(self, target: T) -> T:
        """An object to give to the code in place of a host or a fake. Its calls stay open.

        A call returns a coroutine, except in a thread without an event loop, where it blocks.
        """
        return cast(T, _Stub(self, target))

    def all(self, target: object, method: str = "", where: Condition | None = None) -> list[Call]:
        """The calls so far, oldest first. Select by a `method`, and by arguments with `where`.

        `where` gets the arguments of a call, as in `lambda order: order == wanted`.
        """
        note_in_step(Fact.USED_CALLS)
        calls = [x for x in self._made if x.target is target and method in ("", x.method)]
        return [x for x in calls if where is None or where(*x.args, **x.options)]

    def open(self, target: object, method: str = "", where: Condition | None = None) -> list[Call]:
        """Those of them that are open."""
        return [call for call in self.all(target, method, where) if call.is_open]

    def first(self, target: object, method: str = "", where: Condition | None = None) -> Call:
        """The oldest open one. If there is none, the step is refused."""
        for call in self.open(target, method, where):
            return call
        named = f" of `{method}`" if method else ""
        raise impossible(StepRefused(f"the code has no such open call{named}"))

    def time_limits(self) -> list[HostTimer]:
        """The timers that the code has set around the open calls."""
        return [timer for call in self._made if call.is_open for timer in call._time_limits()]


@contextmanager
def taking_step() -> Iterator[None]:
    """The span of a step. After it, another step may end a call that has outlasted its limit."""
    calls: list[Call] = []
    try:
        with assigned(_timed_out, calls):
            yield
    finally:
        for call in calls:
            call._is_timing_out = False
            call._held_work = set(call._calls._loop.held_tasks)


class _Stub:
    def __init__(self, calls: Calls, target: object) -> None:
        self._quorate_calls = calls
        self._quorate_target = target

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        return partial(self._quorate_call, name)

    def _quorate_call(self, method: str, /, *args: Any, **options: Any) -> Any:
        """Block in a thread without a loop. Anywhere else, return a coroutine."""
        made_in = frozenset(frame.f_code.co_name for frame in program_frames(sys._getframe()))

        def begin() -> Call:
            call = Call(self._quorate_calls, self._quorate_target, method, args, options)
            call.made_in = made_in
            self._quorate_calls._made.append(call)
            return call

        if local.thread is not None and asyncio._get_running_loop() is None:
            return begin()._waited_for()

        async def awaited() -> Any:
            return await begin()._answer

        return awaited()
