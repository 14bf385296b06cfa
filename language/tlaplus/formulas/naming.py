"""Makes names unique."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import count


def unique(names: Sequence[str]) -> list[str]:
    """The names, with `_2`, `_3` and so on after those that have occurred before."""
    given = set(names)
    numbers: dict[str, Iterator[int]] = {}
    found: list[str] = []
    for name in names:
        if name in numbers:
            numbered = (f"{name}_{number}" for number in numbers[name])
            found.append(next(other for other in numbered if other not in given))
        else:
            numbers[name] = count(2)
            found.append(name)
    return found
