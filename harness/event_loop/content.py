"""The bytes of a file in memory. Zeros take no room, so a preallocated segment costs little."""

from __future__ import annotations

import errno
import os
from collections.abc import Iterator
from dataclasses import dataclass, field

_PAGE = 1 << 16
_ZEROS = bytes(_PAGE)


@dataclass
class Content:
    """So many bytes. `pages` has those that are not all zeros, without the zeros at their ends."""

    size: int = 0
    pages: dict[int, bytes] = field(default_factory=dict)

    @classmethod
    def of(cls, data: bytes) -> Content:
        """The content with some bytes."""
        content = cls()
        content.write(0, data)
        return content

    @classmethod
    def of_file(cls, descriptor: int) -> Content:
        """Read a real file, but not its holes. That moves the descriptor's position."""
        content = cls(os.fstat(descriptor).st_size)
        for number in _pages_with_data(descriptor, content.size):
            start = number * _PAGE
            content._store(number, os.pread(descriptor, min(_PAGE, content.size - start), start))
        return content

    def __len__(self) -> int:
        return self.size

    def copy(self) -> Content:
        """The same bytes, which later changes of this content leave alone."""
        return Content(self.size, self.pages.copy())

    def read(self, start: int = 0, end: int | None = None) -> bytes:
        """The bytes from one offset up to another, as far as they exist."""
        end = self.size if end is None else min(end, self.size)
        numbers = range(start // _PAGE, -(-end // _PAGE))
        whole = b"".join(self.pages.get(number, b"").ljust(_PAGE, b"\0") for number in numbers)
        return whole[start % _PAGE :][: max(end - start, 0)]

    def write(self, offset: int, data: bytes) -> None:
        """Overwrite or add bytes. Zeros fill a gap before them."""
        self.size = max(self.size, offset + len(data))
        done = 0
        while done < len(data):
            number, start = divmod(offset + done, _PAGE)
            part = data[done : done + _PAGE - start]
            page = self.pages.get(number, b"")
            self._store(number, page[:start].ljust(start, b"\0") + part + page[start + len(part) :])
            done += len(part)

    def resize(self, size: int) -> None:
        """Cut off the end, or add zeros."""
        self.size = size
        for number in [x for x in self.pages if (x + 1) * _PAGE > size]:
            self._store(number, self.pages[number][: max(size - number * _PAGE, 0)])

    def _store(self, number: int, page: bytes) -> None:
        if page != _ZEROS and (kept := page.rstrip(b"\0")):
            self.pages[number] = kept
        else:
            self.pages.pop(number, None)

    def changed_since(self, old: Content) -> tuple[int, int]:
        """The start and the end of the bytes that are new. The `old` ones are not more."""
        numbers = {*self.pages, *old.pages}
        changed = sorted(x for x in numbers if self.pages.get(x) != old.pages.get(x))
        start = end = old.size
        if changed:
            bits = self._flipped(old, changed[0])
            start = min(start, changed[0] * _PAGE + ((bits & -bits).bit_length() - 1) // 8)
            end = changed[-1] * _PAGE + (self._flipped(old, changed[-1]).bit_length() + 7) // 8
        return start, self.size if self.size > old.size else end

    def _flipped(self, other: Content, number: int) -> int:
        ours, theirs = (int.from_bytes(x.pages.get(number, b""), "little") for x in (self, other))
        return ours ^ theirs

    def save(self, path: str) -> None:
        """Let a real file have these bytes."""
        with open(path, "wb") as file:
            file.truncate(self.size)
            for number, page in self.pages.items():
                file.seek(number * _PAGE)
                file.write(page)


def _pages_with_data(descriptor: int, size: int) -> Iterator[int]:
    if size <= _PAGE:
        yield 0
        return
    end = 0
    try:
        while end < size:
            start = os.lseek(descriptor, end, os.SEEK_DATA)
            end = min(os.lseek(descriptor, start, os.SEEK_HOLE), size)
            yield from range(start // _PAGE, -(-end // _PAGE))
    except OSError as error:
        if error.errno != errno.ENXIO:  # which says that only a hole is left
            raise
