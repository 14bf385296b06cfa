"""Memory of the search: reservations that cost nothing until they are touched."""

from __future__ import annotations

import contextlib
import ctypes
import gc
import mmap
import sys

from ...memory import free_addresses, free_memory, machine_memory

_NORESERVE = getattr(mmap, "MAP_NORESERVE", 0x4000 if sys.platform == "linux" else 0x40)
_SMALLEST = 1 << 20
_SHARE = 0.7  # of the free memory
_STACK = 16 << 20  # of a worker's threads

_BESIDE = 192 << 20
"""Bytes for all that is loaded during and after a search: NumPy, and the compiler of fast code."""


def budget(workers: int, asked: int | None) -> int:
    """Bytes for the data of a search. It reserves them at once, so `ulimit` overrules `asked`."""
    if free_memory() < _SHARE * machine_memory():
        gc.collect()  # an earlier search may still hold its reservations
    free, addresses = free_memory(), free_addresses()
    most = asked or int(_SHARE * max(free - _BESIDE, free // 8))
    if addresses is not None:
        most = min(most, int(_SHARE * max(addresses - _BESIDE - workers * _STACK, addresses // 8)))
    return most


def affordable(count: int, size: int) -> int:
    """A generous number of items of a size, lowered where `ulimit` counts untouched pages."""
    addresses = free_addresses()
    return count if addresses is None else min(count, addresses // 8 // max(size, 1))


class Region:
    """A run of zeroed memory at a fixed address, committed page by page as it is touched."""

    def __init__(self, size: int, *, large_pages: bool = False) -> None:
        self._map: mmap.mmap | None = None
        flags = mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS | _NORESERVE
        size = max(size + -size % mmap.PAGESIZE, _SMALLEST)
        while self._map is None:
            try:
                self._map = mmap.mmap(-1, size, flags=flags)
            except (OSError, ValueError, OverflowError):
                # Address space is limited here: a smaller reservation means an earlier stop.
                size //= 2
                if size < _SMALLEST:
                    raise MemoryError from None
        self.size = size
        if large_pages and hasattr(mmap, "MADV_HUGEPAGE"):
            # An advice: where it is not taken, small pages are slower, and right.
            with contextlib.suppress(OSError):
                self._map.madvise(mmap.MADV_HUGEPAGE)
        self.address = ctypes.addressof(ctypes.c_char.from_buffer(self._map))

    def trim(self, size: int) -> None:
        """Return the addresses after the first `size` bytes, where the system can."""
        size = max(size + -size % mmap.PAGESIZE, _SMALLEST)
        if self._map is not None and size < self.size and sys.platform == "linux":
            self._map.resize(size)  # a mapping that shrinks stays in place
            self.size = size

    def release(self) -> None:
        """Return the memory to the system. The address is invalid from now on."""
        self._map, self.size = None, 0
