"""The event loop for sessions whose methods are coroutines.

The loop runs only during a call, so the session's tasks cannot change the state while it is being
compared.
"""

from __future__ import annotations

import asyncio
import inspect
import threading
import time
import warnings
from collections.abc import AsyncGenerator, Callable, Coroutine, Generator, Iterator
from concurrent.futures import Future
from contextlib import AbstractContextManager, contextmanager
from typing import Any, Self, cast

from ..adapter import Control
from ..user_errors import lacks_loop
from .background import adopt, watching

__all__ = ["AsyncCaller", "lacks_loop", "never_ran", "strict_awaiting", "with_loop"]

_UNAWAITED = "was never awaited"
_dropped: dict[int, str] = {}
"""By thread, Python's warning about a coroutine that the current call did not await."""


def never_ran(result: object) -> str:
    """The kind of a function that returned this without running its body; else empty."""
    if result is None:
        return ""
    if isinstance(result, Coroutine):
        result.close()
        return "coroutine"
    return "generator" if isinstance(result, Generator | AsyncGenerator) else ""


@contextmanager
def strict_awaiting(adapter: object = None) -> Iterator[None]:
    """Make a call of an `AsyncCaller` fail if it drops a coroutine, of which Python only warns.

    The background work of sessions is watched meanwhile, for the same reason. For an `adapter` on
    the scheduled loop, the standard library stays intercepted from one session to the next.
    """
    show = warnings.showwarning

    def note(message: Any, category: Any, filename: str, lineno: int, *more: Any) -> None:
        if category is RuntimeWarning and _UNAWAITED in str(message):
            _dropped[threading.get_ident()] = f"{str(message).splitlines()[0]} (line {lineno})"
        else:
            show(message, category, filename, lineno, *more)

    with warnings.catch_warnings(), _watching(adapter):
        warnings.filterwarnings("always", f"coroutine .* {_UNAWAITED}", RuntimeWarning)
        warnings.showwarning = cast(Any, note)
        try:
            yield
        finally:
            _dropped.clear()


def _watching(adapter: object) -> AbstractContextManager[None]:
    if getattr(adapter, "control", None) is not Control.SCHEDULED:
        return watching(adapter)
    from ..event_loop.intercepting import intercepting

    return intercepting()


def _require_awaited() -> None:
    if _dropped and (warning := _dropped.pop(threading.get_ident(), "")):
        raise RuntimeError(warning)


class AsyncCaller:
    """Calls functions in this thread and awaits their results if necessary.

    On exit, tasks that still run are cancelled.
    """

    def __init__(self) -> None:
        self._runner = asyncio.Runner()  # makes no loop before it is needed
        self._has_loop = False

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Cancel the tasks that still run."""
        self._runner.close()

    def pause(self, seconds: float) -> None:
        """Let time pass, with the loop running if there is one."""
        if self._has_loop:
            self._runner.run(asyncio.sleep(seconds))
        else:
            time.sleep(seconds)

    def _run(self, coroutine: Coroutine[Any, Any, Any]) -> Any:
        if not self._has_loop:
            self._has_loop = True
            adopt(self._runner.get_loop())
        return self._runner.run(coroutine)

    def result(self, function: Callable[[], Any]) -> Any:
        """Call a function and return its result, awaited if necessary."""
        found = function()
        if found is not None and type(found) is not dict and inspect.isawaitable(found):
            found = self._run(_finished(found))
        _require_awaited()
        return found

    def serve(self, function: Callable[[], Any], future: Future[Any]) -> None:
        """Call a function and store its result or exception in the future.

        Cancelling the future cancels the coroutine.
        """
        try:
            result = function()
            if inspect.isawaitable(result):
                result = self._run(_awaited(result, future))
            _require_awaited()
        except BaseException as error:  # noqa: BLE001 - raised again in the waiting thread
            if not future.cancelled():
                future.set_exception(error)
        else:
            if not future.cancelled():
                future.set_result(result)


def with_loop(function: Callable[[], Any]) -> Any:
    """Call a function; if it needs an event loop, return a coroutine that calls it again.

    It cannot be called on the loop at once, since it may run a loop of its own.
    """

    async def again() -> Any:
        found = function()
        return await found if inspect.isawaitable(found) else found

    try:
        return function()
    except RuntimeError as error:
        if not lacks_loop(error):
            raise
    _dropped.pop(threading.get_ident(), None)  # the coroutine that it had no loop for
    return again()


async def _finished(result: Any) -> Any:
    return await result


async def _awaited(result: Any, future: Future[Any]) -> Any:
    task = asyncio.ensure_future(result)
    loop = asyncio.get_running_loop()

    def give_up(future: Future[Any]) -> None:
        if future.cancelled():
            loop.call_soon_threadsafe(task.cancel)

    future.add_done_callback(give_up)
    return await task
