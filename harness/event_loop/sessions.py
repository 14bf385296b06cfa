"""A session of an adapter on the scheduled loop, driven by coroutines on that loop."""

from __future__ import annotations

import asyncio
import inspect
import math
import sys
from collections.abc import Callable, Collection, Coroutine, Iterator, Mapping, Sequence
from contextlib import contextmanager, nullcontext, suppress
from contextvars import copy_context
from copy import deepcopy
from enum import Enum
from functools import partial
from traceback import walk_tb
from typing import Any, cast

from quorate.language.cpython.library import is_frozen
from quorate.language.declare.processes import ProcessStep
from quorate.language.values.core import Node
from quorate.language.values.labels import Label
from quorate.traces.differences import state_differences
from quorate.traces.formatting import show
from quorate.traces.partial_states import IGNORE, Named
from quorate.traces.trace import Outcome, Setting

from ..adapter import (
    AnyAdapter,
    AttachedSpec,
    LayeredSession,
    NondeterministicStep,
    StepRefused,
    ThreadedAdapter,
    background_actions,
    concurrency,
    is_threaded,
)
from ..evidence.record import current_record
from ..servers.protocols import DATABASE_LIBRARIES
from ..user_errors import is_foreign, outcome_of
from .frames import await_stack, innermost_line
from .loop import SimulatedLoop
from .patience import PATIENCE, Patience
from .scheduler import TASK_GROUP, AbortKind, AbortReason, TaskGroup
from .threaded.threads import ThreadedService, in_thread

LATE = 2.0
"""Virtual seconds for which work is watched that goes on after a step has answered."""
ADAPTER = "the adapter"
"""The name under which an exception ends a run, if it is not the code's."""
_STRETCHES = 20  # of short timers, for which a step waits while background work changes the state
_ATOMS = {int, bool, str, float, bytes, type(None), Node}


class StepBlocked(StepRefused):
    """A step is refused by waiting for ever."""


class SessionDriver:
    """Calls the methods of one session, and knows when all that they caused has been done.

    `early` has the actions whose work was done only some time after they had answered. If the last
    step has read the state, `seen` is the one that agreed, or else the one right after the step.
    """

    adapter: AnyAdapter
    session: Any = None
    seen: Named | None = None
    outcomes: Sequence[Named] = ()
    """Further states in which the present step may end."""
    background: Collection[str] = ()
    """The adapter's `background_actions`."""
    points: Any = None
    """The `CrashPoints` of a run with a crash."""
    applying = 0
    """The number of calls of `apply` that have begun and not ended."""
    have_steps_overlapped = False
    _has_projected = False
    _progressed = 0.0
    """The last time at which a call of `apply` began or ended."""

    def __init__(self, loop: SimulatedLoop) -> None:
        self.loop = loop
        self.early: set[str] = set()
        self._record = current_record()
        self._end_step()

    def _end_step(self) -> None:
        if self._record is not None:
            self._record.end_unattended()

    async def start(
        self,
        adapter: AnyAdapter,
        parameters: Mapping[str, Setting],
        flaws: tuple[str, ...],
        spec: AttachedSpec | None = None,
    ) -> None:
        """Make the session."""
        self.adapter = adapter
        self.background = background_actions(adapter)
        if is_threaded(adapter):
            self.loop.threads.service = ThreadedService(
                self.loop, isinstance(adapter, ThreadedAdapter)
            )
        made: Any = adapter.start(dict(parameters), flaws)
        self.session = await made if _is_awaitable(made) else made
        if self._record is not None:
            self._record.made(self.session)
        if isinstance(self.session, LayeredSession):
            self.session.attach(self, spec)
        if (service := self.loop.threads.service) is not None:
            service.atomic = tuple(f"{base.__qualname__}." for base in type(self.glue).__mro__)
            if not service.takes_steps and concurrency(adapter):  # Only threads can overlap them.
                service.takes_steps = _has_only_plain_methods(type(self.glue))

    @property
    def glue(self) -> Any:
        """The object with the user's methods: the session, or the one that it calls."""
        return self.session.glue if isinstance(self.session, LayeredSession) else self.session

    @property
    def is_itself_the_code(self) -> bool:
        """True if the session has nothing behind it, so that its exceptions are the code's."""
        if self._record is None or self.session is None or self.session is not self.glue:
            return False
        return self._record.has_no_code_but(type(self.session))

    def has(self, method: str) -> bool:
        """True if the session has a method."""
        return callable(getattr(self.session, method, None))

    async def call(self, method: str, *args: Any) -> Any:
        """Call a method of the session. A plain `apply` of threaded code gets a thread."""
        call = partial(getattr(self.session, method), *args)
        if method == "project":
            return await self._projected(call)
        if method != "apply":
            found = call()
            return await found if _is_awaitable(found) else found
        service = self.loop.threads.service
        if service and service.takes_steps and not inspect.iscoroutinefunction(call):
            found = await in_thread(self._applying(args[0])(call))
            return await found if _is_awaitable(found) else found
        with self._applying(args[0]):
            found = call()
            return await found if _is_awaitable(found) else found

    async def _projected(self, project: Callable[[], Any]) -> Any:
        may_use_server = self.loop.servers.is_used or not self._has_projected
        self._has_projected = True
        with (
            self._record.observed() if self._record else nullcontext(),
            self.loop.servers.observing() if may_use_server else nullcontext(),
        ):
            found = project()
            return await found if _is_awaitable(found) else found

    @contextmanager
    def _applying(self, label: Label) -> Iterator[None]:
        if self._record is not None:
            self._record.applying(label, is_overlapping=self.applying > 0)
        self.have_steps_overlapped |= self.applying > 0
        self.applying += 1
        self.note_progress()
        try:
            yield
            if self._record is not None:
                self._record.applied(label)
        finally:
            self.applying -= 1
            self.note_progress()

    def note_progress(self) -> None:
        """Hear that a step has moved, so that none counts as blocked yet."""
        self._progressed = self.loop.scheduler.now

    async def begin(self, initial: Named) -> None:
        """Put the session into its initial state."""
        if self.has("begin"):
            await self.call("begin", dict(initial))
        await self.settle()

    async def connect(self) -> None:
        """Let the drivers of databases connect, and see if `project` waits for them."""
        if self.loop.servers.is_used or not sys.modules.keys().isdisjoint(DATABASE_LIBRARIES):
            await self.shown()

    async def follow(self, step: Any) -> None:
        """Is called after each step of the way to a case. A subclass may look at the state."""

    async def close(self) -> None:
        """Close the session. One for processes need not have the method."""
        self._end_step()
        if self.has("close"):
            await self.call("close")

    async def shown(self) -> Named:
        """The state, in a copy that the code cannot change."""
        found: Named = await self.call("project")
        return cast(Named, quick_copy(dict(found))) if isinstance(found, Mapping) else found

    async def settle(self) -> bool:
        """Wait until the loop is idle, and the session `quiet`. Return True if that took time.

        Several tasks may do so at once.
        """
        await self.loop.idle()
        return await self._until_quiet()

    async def rest(self) -> None:
        """Wait for all work, even if an overlap holds it back, or a host is in a short sleep.

        Only then is a refusal final, or the state ready to be judged.
        """
        await self.loop.idle_after_others()
        await self.pass_short_timers()

    async def pass_short_timers(self) -> None:
        """Let the timers fire that are delays within the steps of declared hosts."""
        timers = self.loop.held_timers
        limit = self.loop.scheduler.now + LATE
        while timers is not None and timers.has_short_ones and await self.next_timer(limit):
            pass

    async def _until_quiet(self) -> bool:
        limit = self.loop.time() + PATIENCE
        waited = False
        is_stuck = False
        while self.has("quiet") and not await self.call("quiet"):
            if await self.next_timer(limit):
                is_stuck = False
            elif is_stuck:
                raise NondeterministicStep(f"the session does not become quiet{self.pending()}")
            else:
                is_stuck = True
                await self.loop.idle_after_others()  # An overlap may be holding its work back.
            waited = True
        return waited

    async def catch_up(self, expected: Named) -> bool:
        """Let the timers of up to `LATE` fire while the state differs. True if that mended it."""
        limit = self.loop.scheduler.now + LATE
        if min(self.loop.deadlines(), default=limit) >= limit:
            return False
        self.seen = await self.shown()
        if self._has_ended(expected, self.seen):
            return False
        while await self.next_timer(limit):
            await self.settle()
            if self._has_ended(expected, shown := await self.shown()):
                self.seen = shown
                return True
        return False

    def _has_ended(self, expected: Named, shown: Named) -> bool:
        return not all(differs(outcome, shown) for outcome in (expected, *self.outcomes))

    async def next_timer(self, limit: float) -> bool:
        """Let the next timer fire and the loop become idle; False if none is due by that time."""
        when = min(self.loop.deadlines(), default=limit)
        if when < limit:
            await asyncio.sleep(max(when - self.loop.time(), 1e-6))
            await self.loop.idle()
        return when < limit

    def timers(self) -> set[str]:
        """Name the kinds of timer that `pass_time` would fire; none if no timer is pending."""
        held = self.loop.held_timers.names() if self.loop.held_timers else set()
        return {"a timer", *self.loop.timer_callbacks(), *held} if self.loop.deadlines() else held

    async def pass_time(self, leap_to: float) -> None:
        """Let the next timer fire, however far away it is, or all those before a time at once."""
        if self.loop.held_timers is not None:
            self.loop.held_timers.release()
        scheduler = self.loop.scheduler
        scheduler.now = max(scheduler.now, leap_to)
        if await self.next_timer(math.inf):
            await self._until_quiet()

    def pending(self) -> str:
        """An addition to a reason: the session's tasks that wait."""
        waiting = ", ".join(self.loop.waiting())
        return f"; still running: {waiting}" if waiting else ""

    def spawn(
        self, coroutine: Coroutine[Any, Any, Any], name: str, group: TaskGroup | None = None
    ) -> asyncio.Task[Any]:
        """Start a task under a name."""
        context = copy_context()
        context.run(TASK_GROUP.set, group)
        task: Any = self.loop.create_task(coroutine, context=context)
        task.label = name
        return task  # type: ignore[no-any-return]

    def process(self, name: str, arguments: tuple[Any, ...]) -> Coroutine[Any, Any, Any]:
        """The code of an instance of a spec's process."""
        if not self.has(name):
            raise TypeError(f"the session needs an `async def {name}` that runs this process")
        return self.call(name, *arguments)

    async def finished(self, tasks: Collection[asyncio.Task[Any]]) -> None:
        """Wait until tasks are done or blocked, or one has raised.

        They are blocked if no step begins or ends within their `Patience`.
        """
        loop = self.loop
        await loop.idle()
        since = loop.time()
        patience = Patience(loop, tasks, since)
        while not await self._end_by(tasks, patience.until):
            await loop.idle()  # A task that has just woken has not yet set its next timer.
            if self._progressed > since:
                since = self._progressed
                patience = Patience(loop, tasks, since)
            elif not patience.extend():
                return

    async def _end_by(self, tasks: Collection[asyncio.Task[Any]], limit: float) -> bool:
        """Wait for tasks until a time. True if all are done, or one has raised."""
        if all(task.done() for task in tasks):
            return True
        seconds = max(limit - self.loop.time(), 0)
        done, left = await asyncio.wait(tasks, timeout=seconds, return_when=asyncio.FIRST_EXCEPTION)
        return not left or any(not task.cancelled() and task.exception() for task in done)

    async def step(
        self, label: Label, before: Named, after: Named, *, expected: Named | None = None
    ) -> Any:
        """Take a step by itself. One that blocks is refused.

        One that is late may catch up with the state `after` it, or with another that is `expected`.
        A step of the background is left out if the code has gone on by itself already.
        """
        expected = after if expected is None else expected
        self.seen = None
        if label.action in self.background and differs(before, await self.shown()):
            return IGNORE
        task = self.spawn(self.call("apply", label, dict(before), dict(after)), label.action)
        await self.loop.idle(task)
        if not task.done():
            own = [thread for thread in self.loop.threads.alive.values() if thread.task is task]
            line = innermost_line(own[0].stack() if own else await_stack(task.get_coro()))
            task.cancel()
            await self.loop.idle()
            raise StepBlocked(f"it waits for ever ({line})")
        result = task.result()
        if await self.complete(before, expected):
            self.early.add(label.action)
        return result

    async def complete(self, before: Named, expected: Named) -> bool:
        """End a step once `apply` has returned and the loop is idle. True if that took time."""
        if self.background:
            await self._finish_background()
            return False
        waited = await self._until_quiet()
        # A step that must change nothing has no work to finish: time would only undo a mistake.
        may_lag = self.loop.deadlines() and before != expected
        return bool(may_lag and await self.catch_up(expected)) or waited

    async def _finish_background(self) -> None:
        """Let short timers fire while the state changes. A long batch looks like polling."""
        last = None
        for _ in range(_STRETCHES):
            await self.pass_short_timers()
            if not self.loop.deadlines() or last == (last := await self.shown()):
                return
            if self.loop.held_timers is not None:
                self.loop.held_timers.resume()

    def end_unless_codes(self, error: Exception) -> bool:
        """End the run for an exception that says nothing about the code. False for any other."""
        outcome = outcome_of(error, self.adapter)
        if outcome is Outcome.INCONCLUSIVE:
            not_controlled(self.loop, error)
            return True
        files = (frame.f_code.co_filename for frame, _ in walk_tb(error.__traceback__))
        if outcome is not Outcome.ADAPTER_ERROR or not any(map(is_foreign, files)):
            return False  # Without a frame of the user's, it is our own.
        if self.is_itself_the_code:
            return False
        self.loop.find_unretrieved()  # A task that has raised is the likelier cause.
        self.loop.raised(ADAPTER, error, handled=True)
        return True


def not_controlled(loop: SimulatedLoop, error: object) -> None:
    """End a run that says nothing about the code."""
    loop.scheduler.end(AbortReason(AbortKind.ESCAPED, f"not under the adapter's control: {error}"))


def differs(expected: Named, shown: Named) -> bool:
    """True if a projected state is not the expected one. The caller refuses what is no mapping."""
    return isinstance(shown, Mapping) and bool(state_differences(expected, shown))


def process_name(move: ProcessStep) -> str:
    """The name of the task for an instance of a process."""
    return f"{move.process.name}({', '.join(map(show, move.arguments))})"


def _has_only_plain_methods(kind: type) -> bool:
    coroutines = inspect.getmembers(kind, inspect.iscoroutinefunction)
    return all(method.__module__.startswith("quorate.harness.") for _, method in coroutines)


def _is_awaitable(found: Any) -> bool:
    return found is not None and type(found) is not dict and inspect.isawaitable(found)


def quick_copy(value: Any) -> Any:
    """A quick `deepcopy`. It shares the keys of dicts, and frozen records that can be hashed."""
    kind = type(value)
    if kind is dict:
        copied = value.copy()
        for key, item in value.items():
            if type(item) not in _ATOMS:
                copied[key] = quick_copy(item)
        return copied
    if kind in (list, tuple, set, frozenset):
        return kind([item if type(item) in _ATOMS else quick_copy(item) for item in value])
    if isinstance(value, (tuple, Node, Enum)) or is_frozen(kind):
        with suppress(TypeError):
            hash(value)
            return value
    return deepcopy(value)
