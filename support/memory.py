"""The memory that this process may still take, and how a lack of it shows."""

from __future__ import annotations

import errno
import gc
from collections.abc import Iterator
from contextlib import contextmanager

from .system import free_addresses, machine_memory, resident_memory

_NO_MEMORY = ("out of memory", "failed to map segment", "cannot allocate memory", "bad_alloc")
"""The words of Z3, the dynamic loader and C++, which raise no MemoryError."""


def free_memory() -> int:
    """Bytes that this process may still take, within all its limits. Costs about 0.2 ms."""
    free = max(machine_memory() - resident_memory(), 0)
    addresses = free_addresses()
    return free if addresses is None else min(free, addresses)


def is_out_of_memory(error: BaseException | None) -> bool:
    """True if a lack of memory caused an exception, whatever its class."""
    for _ in range(8):  # a chain of causes may be a circle
        if error is None:
            break
        if isinstance(error, MemoryError) or getattr(error, "errno", None) == errno.ENOMEM:
            return True
        said = str(error).lower()
        if any(words in said for words in _NO_MEMORY):
            return True
        if "can't start new thread" in said and free_addresses() is not None:
            return True
        error = error.__cause__ or error.__context__
    return False


def size(count: int) -> str:
    """Format a byte count."""
    amount = float(count)
    for unit in ("bytes", "KiB", "MiB"):
        if amount < 1024:
            return f"{amount:.0f} {unit}"
        amount /= 1024
    return f"{amount:.1f} GiB"


@contextmanager
def without_collector() -> Iterator[None]:
    """Pause the garbage collector while many acyclic objects are created.

    Its repeated scans would take half of the time.
    """
    was_on = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_on:
            gc.enable()


@contextmanager
def collecting_seldom() -> Iterator[None]:
    """Collect garbage less often, for work that keeps many objects for a short while."""
    young, *older = gc.get_threshold()
    gc.set_threshold(young and max(young, 100_000), *older)  # 0 turns the collector off.
    try:
        yield
    finally:
        gc.set_threshold(young, *older)
