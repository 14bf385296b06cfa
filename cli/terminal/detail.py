"""The amount of output that `-q` and `-v` ask for."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from enum import Enum, auto


class Verbosity(Enum):
    """QUIET: the verdict alone. BRIEF: as much as fits the window. FULL: everything."""

    QUIET = auto()
    BRIEF = auto()
    FULL = auto()


_asked = [Verbosity.BRIEF]


def is_quiet() -> bool:
    """Return True under `-q`."""
    return _asked[-1] is Verbosity.QUIET


def is_verbose() -> bool:
    """Return True under `-v`."""
    return _asked[-1] is Verbosity.FULL


@contextlib.contextmanager
def detailed(detail: Verbosity) -> Iterator[None]:
    """Print results in this detail inside the block."""
    _asked.append(detail)
    try:
        yield
    finally:
        _asked.pop()
