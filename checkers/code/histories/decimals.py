"""Reads the decimal commas of a table, where they can mean nothing else."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from typing import Any

from .edn import BadLineError
from .values import frozen

_COMMA = re.compile(r"[+-]?(\d+|[1-9]\d{0,2}(\.\d{3})+),\d+([eE][+-]?\d+)?")
_POINT = re.compile(r"[+-]?\d+\.\d+")
_THOUSANDS = re.compile(r"[+-]?[1-9]\d{0,2}[.,]\d{3}")


def has_comma(cell: Any) -> bool:
    """True for a text that is a number with a decimal comma."""
    return type(cell) is str and bool(_COMMA.fullmatch(cell))


def with_point(cell: Any) -> Any:
    """A number with a decimal comma as text with a point; any other cell as it is."""
    return cell.replace(".", "").replace(",", ".") if has_comma(cell) else cell


def times_with_points(times: Sequence[Any], lines: Sequence[int]) -> list[Any]:
    """The times with points. Raises BadLineError if a mark of thousands would reorder them."""
    commas = list(filter(has_comma, times))
    doubtful = [time for time in times if _has_point(time) and _THOUSANDS.fullmatch(str(time))]
    if all(map(_THOUSANDS.fullmatch, commas)) and any(x and not has_comma(x) for x in times):
        doubtful = commas
    if doubtful:
        problem = f"the time {doubtful[0]} may have a decimal mark or a mark of thousands"
        advice = "write all times with the same number of decimals, and no mark of thousands"
        raise BadLineError(lines[times.index(doubtful[0])], f"{problem}: {advice}")
    return list(map(with_point, times))


def grouped_by_points(times: Sequence[Any]) -> tuple[Any, ...]:
    """Two times such as 999 and 1.001, if every point may be a mark of thousands; else none."""
    pointed = list(filter(_has_point, times))
    whole = max((time for time in times if type(time) is int), default=0)
    if pointed and 0 < whole < 1000 and all(_THOUSANDS.fullmatch(str(time)) for time in pointed):
        return whole, pointed[0]
    return ()


def are_decimals(values: Iterable[Any]) -> bool:
    """True if some values have a decimal comma, and none shows that it is part of a text."""
    found = False
    for value in values:
        if has_comma(value):
            found = True
        elif _has_point(value) or _has_text_with_comma(value):
            return False
    return found


def _has_text_with_comma(value: Any) -> bool:
    if isinstance(value, list | tuple):
        return any(map(_has_text_with_comma, value))
    return isinstance(value, str) and "," in value


def _has_point(cell: Any) -> bool:
    return isinstance(cell, float | str) and bool(_POINT.fullmatch(str(cell)))


def decimal_value(cell: Any) -> Any:
    """The value that a cell has in a table with decimal points."""
    if not has_comma(cell):
        return cell
    text = with_point(cell)
    return frozen(float(text)) if repr(float(text)) == text else text
