"""Notes, counters and sets of numbers that a process shares with its forks."""

from __future__ import annotations

import os
import re
import zlib
from collections.abc import Iterator
from functools import cache

from quorate.support.system import shared_memory

Key = tuple[str, ...]

_SLOTS = 4096
_KEY = 2048  # bytes
_PAGE = 4096  # bytes of data for each key
_COLUMNS = _PAGE // 8


class SharedTable:
    """A hash table in shared memory. It has no lock, which a killed fork could take with it."""

    def __init__(self) -> None:
        self._taken = shared_memory(_SLOTS)
        self._keys = shared_memory(_SLOTS * _KEY)
        self._pages = shared_memory((_SLOTS + 1) * _PAGE)  # The last one takes any overflow.
        self._counters = memoryview(self._pages).cast("q")
        self._slot = cache(self._claim)

    @property
    def is_full(self) -> bool:
        """True if entries may have been lost."""
        return self._taken.find(b"\0") < 0

    def _claim(self, key: Key) -> int:
        text = "\n".join(key).encode(errors="replace")
        padded = text[:_KEY].ljust(_KEY, b"\0")
        first = zlib.crc32(text)
        for number in range(first, first + _SLOTS):
            slot = number % _SLOTS
            place = slice(slot * _KEY, (slot + 1) * _KEY)
            if not self._taken[slot]:
                self._keys[place] = padded
                self._taken[slot] = 1
            if self._keys[place] == padded:
                return slot
        return _SLOTS

    def note(self, *key: str) -> None:
        """Note a fact."""
        self._pages[self._slot(key) * _PAGE] = 1

    def has(self, *key: str) -> bool:
        """True for a fact that has been noted."""
        return bool(self._pages[self._slot(key) * _PAGE])

    def notes(self, topic: str) -> list[Key]:
        """The facts that begin with a topic, without it, in order."""
        return sorted(key for key in self._about(topic) if self.has(topic, *key))

    def count(self, *key: str) -> None:
        """Add one to a counter. Each process has a column, so that none undoes another's work."""
        self._counters[self._slot(key) * _COLUMNS + os.getpid() % _COLUMNS] += 1

    def total(self, *key: str) -> int:
        """The value of a counter."""
        start = self._slot(key) * _COLUMNS
        return sum(self._counters[start : start + _COLUMNS])

    def add(self, topic: str, name: str, number: int) -> None:
        """Add a number to the set with a name."""
        page, offset = divmod(number, _PAGE)
        self._pages[self._slot((topic, name, str(page))) * _PAGE + offset] = 1

    def sets(self, topic: str) -> dict[str, set[int]]:
        """The sets of a topic, by their names."""
        found: dict[str, set[int]] = {}
        for name, page in self._about(topic):
            start = self._slot((topic, name, page)) * _PAGE
            flags = re.finditer(b"\1", self._pages[start : start + _PAGE])
            found.setdefault(name, set()).update(int(page) * _PAGE + x.start() for x in flags)
        return found

    def _about(self, topic: str) -> Iterator[Key]:
        slot = -1
        while (slot := self._taken.find(b"\1", slot + 1)) >= 0:
            text = self._keys[slot * _KEY : (slot + 1) * _KEY].partition(b"\0")[0]
            first, *rest = text.decode(errors="ignore").split("\n")
            if first == topic:
                yield tuple(rest)
