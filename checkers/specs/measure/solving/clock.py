"""The deadline of the current measurement, which its long loops check."""

from __future__ import annotations

import math
from contextlib import AbstractContextManager
from contextvars import ContextVar

from quorate.language.base.attributes import assigned
from quorate.support.limits import NO_DEADLINE

_deadline = ContextVar("deadline", default=NO_DEADLINE)


def limited(seconds: float | None) -> AbstractContextManager[None]:
    """Within it, `check_deadline` raises after so many seconds."""
    return assigned(_deadline, _deadline.get().within(seconds or math.inf))


def check_deadline() -> float | None:
    """See `Deadline.check`."""
    return _deadline.get().check()
