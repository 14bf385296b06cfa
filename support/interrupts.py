"""Interrupts while formulas are at work: heard where it is safe to stop, and not in between.

A KeyboardInterrupt comes between any two steps of Python code. In the middle of a function of Z3 it
leaves a term that is counted wrongly: the function fails in some other way, or the process crashes.
"""

from __future__ import annotations

import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass

_SIGNALS = (signal.SIGINT, signal.SIGTERM)


@dataclass
class _InterruptState:
    held: bool = False
    came: bool = False
    at_once: bool = False


_state = _InterruptState()


def _note(number: int, frame: object) -> None:
    if _state.at_once:
        raise KeyboardInterrupt
    _state.came = True


@contextmanager
def handling_interrupts(handler: Callable[[int, object], None]) -> Iterator[None]:
    """Within it, the signals that would raise KeyboardInterrupt in this thread call a handler."""
    is_main = threading.current_thread() is threading.main_thread()
    usual = [n for n in _SIGNALS if is_main and signal.getsignal(n) is signal.default_int_handler]
    try:
        for number in usual:
            signal.signal(number, handler)
        yield
    finally:
        for number in usual:
            signal.signal(number, signal.default_int_handler)


@contextmanager
def deferring_interrupts() -> Iterator[None]:
    """Within it, a KeyboardInterrupt waits for `raise_if_interrupted` or `allowing_interrupts`.

    One that comes too late for them is dropped: the work is done.
    """
    if _state.held or threading.current_thread() is not threading.main_thread():
        yield
        return
    _state.held = True
    _state.came = False
    try:
        with handling_interrupts(_note):
            yield
    finally:
        _state.held = False


def raise_if_interrupted() -> None:
    """Raise KeyboardInterrupt if one came since."""
    if _state.came:
        _state.came = False
        raise KeyboardInterrupt


@contextmanager
def allowing_interrupts() -> Iterator[None]:
    """Within it, nothing of Z3 can be cut short: an interrupt is heard as it comes."""
    raise_if_interrupted()
    _state.at_once = True
    try:
        yield
    finally:
        _state.at_once = False
