"""The output of a spec: calls of `print`, and of `logging`, which a check treats alike."""

from __future__ import annotations

import contextlib
import logging
import sys
import threading
from collections import deque
from collections.abc import Callable, Iterator
from typing import Any, Literal

from .attributes import replaced

LEVELS = "debug", "info", "warning", "error", "critical", "exception"
LOGGERS = logging.Logger, logging.RootLogger


def logs(function: Any, name: str) -> bool:
    """True for the function of this name of the module `logging`, or the method of a logger."""
    if name not in LEVELS:
        return False
    if type(getattr(function, "__self__", None)) in LOGGERS:
        return getattr(function, "__func__", None) is getattr(logging.Logger, name)
    return function is getattr(logging, name)


@contextlib.contextmanager
def printing() -> Iterator[None]:
    """Within it, every logger prints its messages, whatever their level, and no handler runs."""

    def handle(_: object, record: logging.LogRecord) -> None:
        try:
            line = record.getMessage()
        except Exception as error:  # noqa: BLE001 - listening never changes a step
            line = f"print raises {error!r}"
        sys.stdout.write(f"{line}\n")

    with _overridden("isEnabledFor", lambda *_: True), _overridden("handle", handle):
        yield


def silenced() -> contextlib.AbstractContextManager[None]:
    """Within it, this thread logs nothing."""
    return _overridden("isEnabledFor", lambda *_: False)


@contextlib.contextmanager
def _overridden(name: str, method: Callable[..., object]) -> Iterator[None]:
    """Replace a method of all loggers for this thread. Others belong to the calling program."""
    usual = getattr(logging.Logger, name)
    thread = threading.get_ident()

    def routed(*args: object, **kwargs: object) -> object:
        return (method if threading.get_ident() == thread else usual)(*args, **kwargs)

    with replaced(logging.Logger, name, routed):
        yield


class _ThreadStream:
    """Stands for one stream in the thread that makes it, and for another in all others."""

    def __init__(self, own: object, others: object) -> None:
        self._own = own
        self._others = others
        self._thread = threading.get_ident()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._own if threading.get_ident() == self._thread else self._others, name)


_replaced: deque[_ThreadStream] = deque(maxlen=1024)
"""`print` holds no reference to the stream, so another thread may still be using one of these."""


@contextlib.contextmanager
def redirected(stream: Literal["stdout", "stderr"], target: object) -> Iterator[None]:
    """Redirect what this thread writes to a standard stream."""
    routed = _ThreadStream(target, getattr(sys, stream))
    _replaced.append(routed)
    with replaced(sys, stream, routed):
        yield
