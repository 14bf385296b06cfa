"""The iterators of a waiting loop, in a form that a state of the plain engine keeps exactly.

`chain`, `zip` and their like only pass on what the iterators of their arguments give them. So a
loop keeps a `Cursor` for each argument, and makes the outer iterator again in each round.
"""

from __future__ import annotations

import functools
import itertools
from collections import deque
from collections.abc import Iterable, Iterator
from typing import Any, Self

from ..base.failures import UNFOLLOWED, WHY_UNFOLLOWED
from ..base.kinds import TrapKind
from ..cpython.object_structure import attributes_of, is_written_in_python
from ..values.labels import Trap, Trapped

_BY_POSITION = type(iter(list[int]())), type(iter(deque[int]()))
_UNCHANGING = type(iter(())), type(iter(range(0)))


class Cursor(functools.partial[bool]):
    """Gives the elements that it has given before, and then those of its source's own iterator.

    It derives from a class in C, since snapshots ask no other object for its `__reduce__`.
    """

    def __new__(cls, *_: object) -> Self:
        """Make one without a function to call."""
        return super().__new__(cls, bool)

    def __init__(self, source: Any, line: int, *progress: Any) -> None:
        self._source = source
        self._line = line
        self._taken, self._position, self._is_stale = progress or (None, None, False)
        self._probe = self._anew()

    def __reduce__(self) -> tuple[Any, ...]:
        if not _is_readable(self._source):
            message = f"in line {self._line}, {WHY_UNFOLLOWED}"
            raise Trapped(Trap(TrapKind.LIMIT, UNFOLLOWED, message, self._line))
        return Cursor, (self._source, self._line, self._taken, self._position, self._was_mutated())

    def __repr__(self) -> str:
        return f"after {len(self._taken or ())}"

    def __iter__(self) -> Iterator[Any]:
        if self._taken is None:
            self._source = iter(self._source)
            self._taken = []
            if isinstance(self._source, _BY_POSITION):
                _, (self._source, *start), *later = self._source.__reduce__()  # type: ignore[str-unpack]
                self._position = sum([*start, *later])
                self._probe = self._anew()
        return self._elements()

    def _anew(self) -> Iterator[Any]:
        """A new iterator of the list or deque, past any `__iter__` of a subclass."""
        base: Any = deque if isinstance(self._source, deque) else list
        return iter(()) if self._position is None else base.__iter__(self._source)

    def _elements(self) -> Iterator[Any]:
        yield from tuple(self._taken)
        while following := self._following():
            self._taken += following
            yield from following
        self._source = iter(())
        self._position = None
        self._probe = iter(())

    def _following(self) -> Iterable[Any]:
        """The next element in a list, which is empty at the end."""
        if self._was_mutated():
            raise RuntimeError("deque mutated during iteration")
        if self._position is None:
            return [*itertools.islice(self._source, 1)]
        self._position += 1
        return [*itertools.islice(self._anew(), self._position - 1, self._position)]

    def _was_mutated(self) -> bool:
        """True if a deque's iterator would raise. A new one tells that for the current step."""
        try:
            next(self._probe, None)
        except RuntimeError:
            self._is_stale = True
        return bool(self._is_stale)


def _is_readable(value: object) -> bool:
    """False for an iterator whose progress a snapshot may lose, such as a generator."""
    if not isinstance(value, Iterator) or isinstance(value, _UNCHANGING):
        return True
    return is_written_in_python(value) and all(map(_is_readable, attributes_of(value).values()))
