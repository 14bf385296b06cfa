"""The time limit of a measurement, which its long loops look at."""

from __future__ import annotations

import contextlib
import math
import time
from collections.abc import Iterator
from contextvars import ContextVar

_end = ContextVar("end", default=math.inf)


class TimeIsUp(Exception):
    """The time limit was reached."""


@contextlib.contextmanager
def limited(seconds: float | None) -> Iterator[None]:
    """Within it, `look` raises after so many seconds."""
    token = _end.set(min(_end.get(), time.monotonic() + (seconds or math.inf)))
    try:
        yield
    finally:
        _end.reset(token)


def left() -> float | None:
    """The seconds until the limit, if there is one."""
    return None if _end.get() == math.inf else max(_end.get() - time.monotonic(), 1e-3)


def look() -> None:
    """Raise TimeIsUp after the limit."""
    if time.monotonic() > _end.get():
        raise TimeIsUp
