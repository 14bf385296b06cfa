"""Memory of the search: reservations that cost nothing until they are touched."""

from __future__ import annotations

import ctypes
import gc
import mmap

from quorate.support.memory import free_memory
from quorate.support.system import (
    free_addresses,
    give_back,
    machine_memory,
    private_memory,
    usable_cores,
)

_SMALLEST = 1 << 20
_SHARE = 0.7  # of the free memory
_WORKER_BYTES = 1 << 23  # of a budget, so that buffers take a small part of it
_WORKER_ADDRESSES = 1 << 29  # malloc reserves much for each thread
_STACK = 16 << 20  # of a worker's threads

_BESIDE = 192 << 20
"""Bytes for all that is loaded during and after a search: NumPy, and the compiler of fast code."""


def memory_budget(workers: int, asked: int | None) -> int:
    """Bytes for the data of a search. `ulimit` counts reservations, so it overrules `asked`."""
    if free_memory() < _SHARE * machine_memory():
        gc.collect()  # an earlier search may still hold its reservations
    free = free_memory()
    addresses = free_addresses()
    most = asked or int(_SHARE * max(free - _BESIDE, free // 8))
    if addresses is not None:
        most = min(most, int(_SHARE * max(addresses - _BESIDE - workers * _STACK, addresses // 8)))
    return most


def most_workers(budget: int) -> int:
    """The cores of this process, but no more workers than its memory and addresses allow."""
    addresses = free_addresses()
    by_addresses = [] if addresses is None else [addresses // _WORKER_ADDRESSES]
    return max(1, min(usable_cores(), budget // _WORKER_BYTES, *by_addresses))


def reservable(size: int) -> int:
    """The part of a budget that each of a few regions may reserve without using it."""
    return size if free_addresses() is None else 2 * size // 5


def affordable(count: int, size: int) -> int:
    """A generous number of items of a size, lowered where `ulimit` counts untouched pages."""
    addresses = free_addresses()
    return count if addresses is None else min(count, addresses // 8 // max(size, 1))


class AlignedBuffer:
    """Zeroed words on cache lines of their own, with a little room behind them.

    Two workers that write to one line, each to its own words, slow each other down. The processor
    fetches lines in pairs, hence 128 bytes.
    """

    def __init__(self, words: int) -> None:
        self._memory = (ctypes.c_int64 * (words + 48))()
        self.size = ctypes.sizeof(self._memory)
        self.address = ctypes.addressof(self._memory) + -ctypes.addressof(self._memory) % 128
        self.words = (ctypes.c_int64 * words).from_address(self.address)


def address_of(data: bytes) -> int:
    """The address of bytes, valid as long as they live."""
    return ctypes.cast(ctypes.c_char_p(data), ctypes.c_void_p).value or 0


def reserve_region(size: int, *, large_pages: bool = True) -> MemoryRegion:
    """A region of at least a size. Raises MemoryError."""
    region = MemoryRegion(size, large_pages=large_pages)
    if region.size < size:
        raise MemoryError
    return region


class MemoryRegion:
    """A run of zeroed memory at a fixed address, committed page by page as it is touched."""

    def __init__(self, size: int, *, large_pages: bool = False) -> None:
        self._map: mmap.mmap | None = None
        size = max(size + -size % mmap.PAGESIZE, _SMALLEST)
        while self._map is None:
            try:
                self._map = private_memory(size, large_pages=large_pages)
            except (OSError, ValueError, OverflowError):
                # Address space is limited here: a smaller reservation means an earlier stop.
                size //= 2
                if size < _SMALLEST:
                    raise MemoryError from None
        self.size = size
        self.address = ctypes.addressof(ctypes.c_char.from_buffer(self._map))

    def forget(self, start: int) -> None:
        """Return the pages from a byte on to the system. They stay usable, with any content."""
        if self._map is not None:
            give_back(self._map, start)

    def release(self) -> None:
        """Return the memory to the system. The address is invalid from now on."""
        self._map = None
        self.size = 0
