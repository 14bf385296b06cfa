"""The key that a step is about, for a `System` whose spec follows one of many."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

KEY = ContextVar[int | None]("key", default=None)


def current_key() -> int:
    """The number, from 0, of the key that a step or `project` is about.

    A task that the step has started keeps it. Without `shared_steps` it is always 0.
    """
    return KEY.get() or 0


@contextmanager
def on_key(key: int | None) -> Iterator[None]:
    """Let the running task work on a key."""
    earlier = KEY.get()
    KEY.set(key)
    try:
        yield
    finally:
        KEY.set(earlier)
