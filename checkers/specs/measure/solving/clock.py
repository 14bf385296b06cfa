"""The deadline of the current measurement, which its long loops check."""

from __future__ import annotations

import contextlib
import math
from collections.abc import Iterator
from contextvars import ContextVar

from quorate.support.limits import NO_DEADLINE

_deadline = ContextVar("deadline", default=NO_DEADLINE)


@contextlib.contextmanager
def limited(seconds: float | None) -> Iterator[None]:
    """Within it, `check_deadline` raises after so many seconds."""
    token = _deadline.set(_deadline.get().within(seconds or math.inf))
    try:
        yield
    finally:
        _deadline.reset(token)


def check_deadline() -> float | None:
    """See `Deadline.check`."""
    return _deadline.get().check()
