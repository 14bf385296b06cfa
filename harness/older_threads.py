"""The threads that are older than a test. Their exceptions may be the code's or the caller's."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from quorate.support.omissions import Omission, OmissionKind

from .user_errors import error_line

_tests: list[tuple[list[threading.Thread], Callable[[Omission], None]]] = []


@contextmanager
def doubting_older_threads(doubt: Callable[[Omission], None]) -> Iterator[None]:
    """Give a function the doubt about each thread of this moment that raises within the block."""
    _tests.append((threading.enumerate(), doubt))
    try:
        yield
    finally:
        _tests.pop()


def note_if_older(error: BaseException) -> bool:
    """Return True, and make the doubt, if the thread that has raised is older than the test."""
    thread = threading.current_thread()
    if not _tests or thread not in _tests[-1][0]:
        return False
    _, doubt = _tests[-1]
    doubt(OmissionKind.OLDER_THREAD.of(error_line(error)))
    return True
