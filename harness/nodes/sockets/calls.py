"""Calls `start`, `request` and `state` in the threads in which a real program would."""

from __future__ import annotations

import asyncio
import inspect
import sys
import threading
from collections.abc import Awaitable, Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import partial
from typing import Any, cast

from ...event_loop.loop import SimulatedLoop
from ...event_loop.scheduler import TaskGroup
from ...event_loop.threaded.threads import ScheduledThread
from ...user_errors import BUGS
from ..base import ClientRequest, FreeNode, reported_state
from ..panics import is_glue_mistake

_STARTING = 10.0  # virtual seconds for which `state` may miss what `start` has yet to assign


class NodeCalls:
    """The calls of one life. `fail` gets an exception that ends the whole node."""

    def __init__(
        self, run: SimulatedLoop, host: TaskGroup, fail: Callable[[BaseException], None]
    ) -> None:
        self._run = run
        self._host = host
        self._fail = fail
        self._node: FreeNode | None = None
        self._has_reported = False
        self._starting_until = 0.0

    def start(self, make_node: Callable[[], FreeNode]) -> None:
        """Begin the node's main thread."""
        self._starting_until = self._run.scheduler.now + _STARTING
        self._main = self._spawn(lambda: self._live(make_node))

    def _spawn(self, function: Callable[[], object]) -> ScheduledThread:
        real = threading.Thread(target=function, daemon=True)
        real.start()
        thread = self._run.threads.alive[real]
        thread.group = self._host
        return thread

    def _live(self, make_node: Callable[[], FreeNode]) -> None:
        try:
            loop: asyncio.AbstractEventLoop = asyncio.SelectorEventLoop()
            loop.set_debug(False)
            asyncio.set_event_loop(loop)
            self._node = make_node()
            if inspect.isawaitable(started := self._node.start()):
                loop.run_until_complete(started)
            self._starting_until = 0.0
            with suppress(RuntimeError):  # `asyncio.run` leaves the thread without a loop.
                loop = asyncio.get_event_loop()
            if not loop.is_closed():
                loop.run_forever()
            threading.Event().wait()  # `state` needs this thread.
        except BaseException as error:  # noqa: BLE001 - it would end the process
            self._fail(error)

    def request(self, request: ClientRequest) -> None:
        """Hand over a request, unless the node is still starting."""
        if self._node is None or not self._has_reported:
            return
        if (loop := self._loop_for_requests(self._node)) is not None:
            loop.call_soon_threadsafe(self._request, self._node, request)
        else:
            self._spawn(partial(self._request, self._node, request))

    def _loop_for_requests(self, node: FreeNode) -> asyncio.AbstractEventLoop | None:
        """The loop that the node works on. A plain method is only called on the main thread's."""
        running: dict[int | None, Any] = {
            vars(loop)["_thread_id"]: loop for loop in self._run.loops
        }
        is_async = inspect.iscoroutinefunction(node.request)
        for thread in self._run.threads.alive if is_async else [self._main.real]:
            loop = running.get(thread.ident)
            if loop is not None and (loop._scheduled or loop._selector.get_map()):
                return cast(asyncio.AbstractEventLoop, loop)
        if is_async or inspect.iscoroutinefunction(node.start):
            return running.get(self._main.real.ident)
        return None

    def _request(self, node: FreeNode, request: ClientRequest) -> None:
        with self._as_client():
            result = node.request(request)
            if inspect.isawaitable(result) and (loop := asyncio._get_running_loop()):
                loop.create_task(self._finish(result))
            elif inspect.isawaitable(result):
                asyncio.run(self._finish(result))

    async def _finish(self, request: Awaitable[object]) -> None:
        with self._as_client():
            await request

    @contextmanager
    def _as_client(self) -> Iterator[None]:
        """Leave a request unanswered for an exception such as "not the leader"."""
        try:
            yield
        except Exception as error:  # noqa: BLE001 - the user's code raises anything
            is_bug = isinstance(error, BUGS) and type(error).__module__ == "builtins"
            if is_bug or is_glue_mistake(error, type(self._node)):
                self._run.raised("a request", error)
            else:
                sys.stderr.write(f"`request` raised {error!r}\n")

    def state(self, *, is_busy: bool) -> Mapping[str, Any] | None:
        """Read the state in the main thread, wherever that waits. SQLite insists on the thread.

        While the node `is_busy`, its state may be too incomplete to be read.
        """
        state = None

        def read() -> None:
            nonlocal state
            try:
                state = None if self._node is None else reported_state(self._node)
            except BaseException as error:  # noqa: BLE001 - it must not reach the code that waits
                if not (is_busy or self._is_too_early(error.__cause__)):
                    self._fail(error.with_traceback(None))

        self._main.errand = read
        self._main.resume()
        self._has_reported |= state is not None
        return state

    def _is_too_early(self, error: BaseException | None) -> bool:
        """True if `state` needs a lock that is taken, or an attribute that is yet to come."""
        is_starting = not self._has_reported and self._run.scheduler.now < self._starting_until
        if isinstance(error, BlockingIOError):
            return self._has_reported or is_starting
        return is_starting and isinstance(error, AttributeError) and error.obj is self._node
