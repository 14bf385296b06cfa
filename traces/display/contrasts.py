"""Sets the fields of two states side by side, as plain text."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from ..claims.explanation import Explanation
from ..differences import FieldDiff

_COPIES = re.compile(r"(\d+) x (.*)", re.DOTALL)


def marked_first(found: Iterable[FieldDiff], why: Explanation | None) -> list[FieldDiff]:
    """Some changes, of which those to the values that make a claim false come first."""
    return sorted(found, key=lambda one: not (why and why.marks(one.field)))


def contrast(found: Sequence[FieldDiff], left: str, right: str) -> Iterator[str]:
    """A line for each field in which two sides differ, such as "the spec" and "the code"."""
    width = max((len(one.field) for one in found), default=0)
    for one in found:
        field = one.field.ljust(width)
        if one.elements:
            missing, extra = net_elements(one)
            yield from (f"{field}  has an extra {element} in {right}" for element in extra)
            yield from (f"{field}  lacks {element} in {right}" for element in missing)
        else:
            theirs, ours = (next(iter(side), "absent") for side in (one.right, one.left))
            yield f"{field}  is {theirs} in {right}, but {ours} in {left}"


def net_elements(found: FieldDiff) -> tuple[list[str], list[str]]:
    """The elements that only one side has. Of a bag, those are the further copies."""
    left = Counter[str]()
    right = Counter[str]()
    for counts, texts in ((left, found.left), (right, found.right)):
        for text in texts:
            copies = _COPIES.fullmatch(text)
            counts[copies[2] if copies else text] += int(copies[1]) if copies else 1
    ours, theirs = (
        [text if number == 1 else f"{number} x {text}" for text, number in more.items()]
        for more in (left - right, right - left)
    )
    return ours, theirs
