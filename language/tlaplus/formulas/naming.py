"""Makes names unique."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import count


def unique(names: Sequence[str]) -> list[str]:
    """The names, with `_2`, `_3` and so on after those that have occurred before."""
    found: list[str] = []
    for name in names:
        numbered = (f"{name}_{number}" for number in count(2))
        free = (other for other in numbered if other not in names and other not in found)
        found.append(next(free) if name in found else name)
    return found
