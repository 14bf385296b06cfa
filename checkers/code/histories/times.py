"""The times of events: how they are written, and the order that they give.

A time is a number in any unit, an ISO 8601 date, or a time or duration as Go prints it. An
operation precedes another if it was answered at an earlier time than the other was called, or if
one process called the other after its answer. The lines need not be sorted.
"""

from __future__ import annotations

import math
import re
from collections import defaultdict, deque
from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime
from decimal import Decimal
from itertools import groupby, pairwise
from typing import Any

from .values import LongFloat

AMBIGUOUS = (
    "two operations of this process have one time, and its lines are unsorted: put them in order"
)

_NUMBER = re.compile(r"[+-]?\d{1,30}(\.\d*)?([eE][+-]?\d{1,2})?")
_FRACTION = re.compile(r"[.,](\d+)")
_GO_ZONE = re.compile(r" ([+-]\d{4})( [\w+-]+)?( m=[+-][\d.]+)?$")
_ZONED = re.compile(r"\d:\d\d.*(Z|UTC|[+-]\d\d)")
_EPOCH = 10**9
"""Times since 1970 are larger, in any unit."""
_SECONDS = {"h": "3600", "m": "60", "s": "1", "ms": "1e-3", "ns": "1e-9"}
_SECONDS |= dict.fromkeys(("us", "\N{MICRO SIGN}s", "\N{GREEK SMALL LETTER MU}s"), "1e-6")
_AMOUNT = re.compile(rf"(\d{{1,30}}+(?:\.\d++)?)({'|'.join(sorted(_SECONDS, key=len)[::-1])})")


def time_of(given: Any) -> int | Decimal:
    """A time with all its digits, since rounding would let operations touch. Raises ValueError."""
    if type(given) is int:
        return given
    if isinstance(given, str):
        text = given.strip()
    elif isinstance(given, LongFloat):
        text = given.digits
    elif isinstance(given, datetime):
        text = given.isoformat()
    else:
        try:
            text = str(given if isinstance(given, Decimal) else float(given))
        except (TypeError, OverflowError) as error:
            raise ValueError(error) from None
    if _NUMBER.fullmatch(text):
        return int(text) if text.isdigit() else Decimal(text)
    if _AMOUNT.match(text) and not _AMOUNT.sub("", text):  # a duration of Go, such as 1m2.5s
        return sum(Decimal(n) * Decimal(_SECONDS[unit]) for n, unit in _AMOUNT.findall(text))
    text = _GO_ZONE.sub(r"\1", text).replace("/", "-", 2).replace(" UTC", "Z")
    try:
        whole = math.floor(datetime.fromisoformat(text).replace(microsecond=0).timestamp())
    except (OverflowError, OSError) as error:
        raise ValueError(error) from None
    fraction = _FRACTION.search(text)
    return whole + Decimal(f"0.{fraction[1]}") if fraction else whole


def _notation(given: Any) -> str:
    """The kind of clock that a time is from. A date with its zone is a number of seconds."""
    text = given.isoformat() if isinstance(given, datetime) else given
    if not isinstance(text, str) or _NUMBER.fullmatch(text.strip()) or _ZONED.search(text):
        return "number"
    return "duration" if _AMOUNT.match(text.strip()) else "date without a zone"


def unlike_times(given: Sequence[Any], times: Sequence[Any]) -> tuple[Any, ...]:
    """Two times as they were written, if they seem to differ in unit or zone; else none."""
    notations = {} if given is times else {_notation(x): x for x in given if x is not None}
    if len(notations) > 1:
        return tuple(notations.values())[:2]
    large = [one for one in times if one is not None and one >= _EPOCH]
    for low, high in pairwise(sorted(large)) if large and max(large) > 500 * min(large) else ():
        if high > 500 * low:
            return given[times.index(low)], given[times.index(high)]
    return ()


def in_turn(
    rows: Iterable[int], times: Sequence[Any], processes: Sequence[Any], kinds: Sequence[str]
) -> Iterator[int]:
    """Rows that are sorted by time, with each process's calls and ends in turn at equal times."""
    busy: set[Any] = set()
    early: dict[Any, deque[int]] = defaultdict(deque)  # all calls, or all ends
    for _, group in groupby(rows, times.__getitem__):
        for row in group:
            process = processes[row]
            if kinds[row] == "fault":
                yield row
            elif (kinds[row] == "invoke") == (process in busy):
                early[process].append(row)
            elif early.get(process):
                yield from (row, early[process].popleft())
            else:
                yield row
                busy ^= {process}
        for left in early.values():
            yield from left
        early.clear()


def ambiguous_row(
    rows: Iterable[int], times: Sequence[Any], processes: Sequence[Any], kinds: Sequence[str]
) -> int | None:
    """A row that neither its time nor its line puts in order among those of its process."""
    last: dict[Any, int] = {}
    alike: dict[tuple[Any, bool], Any] = {}
    tied = dict[Any, int]()
    shuffled = set[Any]()
    for row in rows:
        process = processes[row]
        same = (processes[row], kinds[row] == "invoke")
        if last.get(process, row) > row:
            shuffled.add(process)
        if kinds[row] != "fault" and times[row] is not None and alike.get(same) == times[row]:
            tied.setdefault(process, row)
        last[process] = row
        alike[same] = times[row]
    return next((row for process, row in tied.items() if process in shuffled), None)


def overlapping(times: Sequence[Any], processes: Sequence[Any], kinds: Sequence[str]) -> list[int]:
    """The positions of sorted events, with the answers behind the calls of the same time.

    One process at each time can keep its own order all the same. Two cannot: no sequence has
    `a` before `b` and `c` before `d`, but neither `a` before `d` nor `c` before `b`.
    """
    moments: list[list[int]] = [[]]
    now = None
    for at, kind in enumerate(kinds):
        if kind in ("invoke", "ok") and (times[at] is None or times[at] != now):
            moments.append([])
            now = times[at]
        moments[-1].append(at)
    return [
        at
        for moment in moments
        for at in (moment if len(moment) < 2 else _calls_first(moment, processes, kinds))
    ]


def _calls_first(moment: list[int], processes: Sequence[Any], kinds: Sequence[str]) -> list[int]:
    answered = set[Any]()
    going_on = list[Any]()
    is_late = False
    for at in moment:
        if kinds[at] == "ok":
            answered.add(processes[at])
        elif kinds[at] == "invoke" and answered:
            is_late = True
            going_on += [processes[at]] * (processes[at] in answered)
    if not is_late:
        return moment
    kept = going_on[:1]
    return sorted(moment, key=lambda at: 1 if processes[at] in kept else 2 * (kinds[at] == "ok"))
