"""A history: events, paired into operations."""

from __future__ import annotations

import re
from array import array
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from decimal import Decimal
from itertools import islice
from operator import attrgetter, le
from typing import Any

from ....support.errors import UsageError
from ....support.omissions import Omission, OmissionKind
from .limits import HistoryBudget
from .values import SCALARS, frozen, named, shown

NEVER = 1 << 60
"""The position of an event that does not come."""
ORDERS = ("lines", "time")
ASKING = ("read", "get", "dequeue")
"""Operations whose answer is a value, even if it is null."""

Event = tuple[int, Mapping[str, Any]]
"""The number of a line, and its fields."""

_TYPES = {sign + name: name for name in ("invoke", "ok", "fail", "info") for sign in ("", ":")}
_FRACTION = re.compile(r"[.,](\d+)")
_NEEDED = "an event has process, type and f, and may have value, key and time"
_STEPS = frozenset(sign + f for f in ("r", "read", "w", "write", "append") for sign in ("", ":"))
_KNOWN = frozenset({"process", "type", "f", "key", "time", "index", "error", "node"})
"""Any other field may be a misnamed `value`. If it were ignored, all would agree on null."""


@dataclass(slots=True, eq=False)
class Operation:
    """A call and what became of it.

    1. `call` and `end` are positions in the order of events; `end` is NEVER without a second event.
    2. `outcome` is the type of that event: `ok`, `fail` or `info`; or else `open`.
    3. `answered` is `end` if the outcome is `ok`, and otherwise NEVER. Only then `result` counts.
    4. `node` is the node that answered, or else the one that was asked; None if it is unknown.
    """

    process: Any
    f: str
    key: Any
    value: Any
    call: int
    end: int = NEVER
    answered: int = NEVER
    outcome: str = "open"
    result: Any = None
    node: Any = None

    def __str__(self) -> str:
        asks = self.f in ASKING
        value = None if asks and self.value == self.result else self.value
        given = ", ".join(shown(one) for one in (self.key, value) if one is not None)
        tells = self.outcome == "ok" and (asks or self.result not in (None, self.value))
        return f"{named(self.f)}({given})" + (f" → {shown(self.result)}" if tells else "")


@dataclass
class History:
    """The operations in the order of their calls, and the faults, each at its position."""

    name: str
    operations: list[Operation] = field(default_factory=list)
    faults: list[tuple[int, str]] = field(default_factory=list)
    lines: array[int] = field(default_factory=lambda: array("q"))
    """The line of the event at each position."""
    by_time: bool = False
    """True if the order of the events is that of their times, and not of their lines."""
    omissions: list[Omission] = field(default_factory=list)

    @property
    def notes(self) -> list[str]:
        """The omissions in words."""
        return list(map(str, self.omissions))

    def where(self, at: int, end: int = NEVER) -> str:
        """The place of the event at a position, or of two events: `line 5`, `lines 5-6`."""
        first = self.lines[at]
        return f"line {first}" if end == NEVER else f"lines {first}-{self.lines[end]}"

    def error(self, line: int, message: str) -> UsageError:
        """The error for a wrong line."""
        return UsageError(f"{self.name}:{line}: {message}")

    def fill(
        self, events: Iterable[Event], budget: HistoryBudget, order: str | None = None
    ) -> None:
        """Pair the events of an empty history. Raises UsageError, LimitReached.

        Without an `order`, it is that of the times, if all events have one and some go backwards.
        """
        if order not in (None, *ORDERS):
            raise UsageError(f"unknown order {order!r} (allowed: {', '.join(ORDERS)})")
        times = self._pair(events, budget)
        if order == "lines" or (None in times and order is None):
            return
        if not {int, float}.issuperset(map(type, times)):
            times = [self._time(at, one) for at, one in enumerate(budget.each(times))]
        faults = {at for at, _ in self.faults}  # Their clock changes no verdict.
        own = [one for at, one in enumerate(times) if at not in faults] if faults else times
        if order == "time" or not all(map(le, own, islice(own, 1, None))):
            self._sort(times, budget)
            self.omissions.append(replace(OmissionKind.GUESSED_ORDER.of(), is_doubt=order is None))

    def _pair(self, events: Iterable[Event], budget: HistoryBudget) -> list[Any]:
        """Add the operations and faults, and return the time of each event."""
        waiting: dict[Any, Operation] = {}
        names: dict[str, str] = {}
        times: list[Any] = []
        for at, (line, event) in enumerate(events):
            if not at & 4095:
                budget.check()
            try:
                process, kind, f = event["process"], _TYPES[event["type"]], event.get("f")
                value, key = event.get("value"), event.get("key")
                if type(value) not in SCALARS:
                    value = frozen(value)
                if type(key) not in SCALARS or type(process) not in SCALARS:
                    key, process = frozen(key), frozen(process)
                if f is None and (_is_transaction(value) or process in waiting):
                    f = "txn"
                f = names.get(f) or names.setdefault(f, f.removeprefix(":"))
            except (KeyError, TypeError, AttributeError, RecursionError) as error:
                raise self.error(line, _malformed(event, error)) from None
            self.lines.append(line)
            times.append(event.get("time"))
            if process == "nemesis" or process == ":nemesis":
                self.faults.append((at, named(f) + ("" if value is None else f" {shown(value)}")))
                if times[-1] is None:
                    times[-1] = times[-2] if at else 0
                continue
            lacks = value is None and "value" not in event and kind in ("invoke", "ok")
            if lacks and (others := event.keys() - _KNOWN):
                problem = f"rename {named(min(map(str, others)))} to value, or give value as null"
                raise self.error(line, f"no value: {problem}")
            one = waiting.pop(process, None)
            if one is None and kind == "invoke":
                waiting[process] = one = Operation(process, f, key, value, at)
                self.operations.append(one)
            elif one is None or kind == "invoke" or f != one.f or key not in (one.key, None):
                raise self.error(line, self._unpaired(one, process, kind, f, key))
            else:
                one.end, one.outcome = at, kind
                if kind == "ok":
                    one.answered, one.result = at, value
            one.node = frozen(event.get("node", one.node), repr)
        return times

    def _unpaired(self, one: Operation | None, process: Any, kind: str, f: str, key: Any) -> str:
        who = f"process {named(process)}"
        if one is None:
            return f"an answer without a call: {who} has no open operation, so only invoke may come"
        earlier = f"{one} of line {self.lines[one.call]}"
        if kind == "invoke":
            return f"two open operations of {who}: {earlier} needs its ok, fail or info first"
        this = named(f) + ("" if key is None else f" on key {shown(key)}")
        return f"an answer to {this}, but {who} waits for {earlier}: f and key must be the same"

    def _time(self, at: int, given: Any) -> float | Decimal:
        """A time with all its digits: rounding would let operations touch."""
        try:
            if not isinstance(given, str):
                return given if type(given) is int else float(given)
            if given.isdigit():
                return int(given)
            whole = datetime.fromisoformat(given).replace(microsecond=0).timestamp()
            fraction = _FRACTION.search(given)
            return int(whole) + Decimal(f"0.{fraction[1]}") if fraction else int(whole)
        except (TypeError, ValueError, OverflowError):
            problem = f"the time {shown(given)} is no number or ISO 8601 date"
            raise self.error(self.lines[at], f"{problem}; --order lines ignores times") from None

    def _sort(self, times: Sequence[float], budget: HistoryBudget) -> None:
        """Order the events by time. Among equal times calls come first: such operations overlap."""
        last: dict[Any, int] = {}
        for one in budget.each(self.operations):
            for at in (one.call,) if one.end == NEVER else (one.call, one.end):
                if not times[at] >= times[before := last.get(one.process, at)]:
                    problem = f"the time is before that of line {self.lines[before]}, of the same"
                    raise self.error(self.lines[at], f"{problem} process; --order lines ignores it")
                last[one.process] = at
        budget.check(100 * len(times))
        order = [one.call for one in self.operations]
        order += [one.end for one in self.operations if one.end != NEVER]
        order += [at for at, _ in self.faults]
        order.sort(key=times.__getitem__)
        moved = array("q", self.lines)
        for new, old in enumerate(budget.each(order)):
            moved[old] = new
        for one in budget.each(self.operations):
            one.call, one.end = moved[one.call], NEVER if one.end == NEVER else moved[one.end]
            one.answered = one.end if one.outcome == "ok" else NEVER
        self.operations.sort(key=attrgetter("call"))
        self.faults = sorted((moved[at], text) for at, text in self.faults)
        self.lines, self.by_time = array("q", map(self.lines.__getitem__, order)), True


def _is_transaction(value: Any) -> bool:
    return type(value) is tuple and all(
        type(step) is tuple and len(step) == 3 and step[0] in _STEPS for step in value
    )


def _malformed(event: Any, error: Exception) -> str:
    if not isinstance(event, Mapping):
        return f"not a map: {_NEEDED}"
    if missing := [name for name in ("process", "type", "f") if name not in event]:
        return f"no {' and no '.join(missing)}: {_NEEDED}"
    if not isinstance(event["type"], str) or event["type"] not in _TYPES:
        return f"unknown type {shown(event['type'])} (allowed: invoke, ok, fail, info)"
    if not isinstance(event["f"], str):
        return f"f is the name of an operation, not {shown(event['f'])}"
    return "a value is nested too deeply" if isinstance(error, RecursionError) else str(error)


def before(
    operations: Sequence[Operation], position: int, budget: HistoryBudget
) -> list[Operation]:
    """The operations that may have happened, as they were known before a position."""
    return [
        one
        if one.end < position or one.end == NEVER
        else Operation(one.process, one.f, one.key, one.value, one.call, node=one.node)
        for one in budget.each(operations)
        if one.call < position and not (one.outcome == "fail" and one.end < position)
    ]
