"""Gives deep recursions the stack that they need, and ends those that are endless."""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from typing import Any

from quorate.support.system import resident_memory
from quorate.support.watchdog import inject

_FRAME_LIMITS = (4_000, 8_000, 16_000, 32_000, 64_000, 128_000)
"""A level of recursion in a module takes one to five Python frames."""
_STACK_BYTES = 255 * 2**20  # the most that Windows allows
_WAKE_EVERY = 0.1  # seconds; a signal that the other thread gets does not end a wait
_MAX_GROWTH_BYTES = 200 * 2**20


def with_deep_recursion(function: Callable[[], Any]) -> Any:
    """The result of a function that has no effects, or the exception that it raises.

    The limit of frames rises in steps. An endless recursion whose argument grows would fill the
    memory long before it reaches the last one.
    """
    most_memory = resident_memory() + _MAX_GROWTH_BYTES
    for frames in _FRAME_LIMITS[:-1]:
        outcome = _in_thread(function, frames)
        if not isinstance(outcome, RecursionError) or resident_memory() > most_memory:
            return outcome
        del outcome  # Its traceback keeps all frames.
    return _in_thread(function, _FRAME_LIMITS[-1])


def _in_thread(function: Callable[[], Any], frames: int) -> Any:
    """Call a function in a new thread, since the present stack cannot be enlarged."""
    with ExitStack() as restore:
        restore.callback(sys.setrecursionlimit, sys.getrecursionlimit())
        sys.setrecursionlimit(max(frames, sys.getrecursionlimit()))
        restore.callback(threading.stack_size, threading.stack_size(_STACK_BYTES))
        pool = restore.enter_context(ThreadPoolExecutor(1))
        thread = pool.submit(threading.get_ident).result()
        call = pool.submit(function)
        try:
            while not call.done():
                with suppress(TimeoutError):
                    call.exception(_WAKE_EVERY)
        finally:
            if not call.cancel() and not call.done():  # The wait was interrupted.
                inject(thread, InterruptedError)
    return call.exception() or call.result()
