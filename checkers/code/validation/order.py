"""The orders of events that a log allows.

Events of one node are in the order of the log. Those of different nodes are too, unless clocks or
times say more: then one comes before the other only where they say so.

With `--order node`, only each node's own order counts, so the spec itself must ensure that nothing
arrives before it is sent. A log whose clocks contradict causality is invalid.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from enum import Enum
from heapq import heappop, heappush
from itertools import accumulate, pairwise

from quorate.support.errors import UsageError

from .log import LogEvent

Cut = tuple[int, ...]
"""The number of past events of each node."""


class EventOrder(Enum):
    """The source of order between events of different nodes."""

    LOG = "log"
    CLOCK = "clock"
    TIME = "time"
    NODE = "node"  # nothing but the guards of the spec: what is received was sent


class PerNodeEvents:
    """The events of each node, and which of them may come next.

    `events` has all of them in an order that is allowed: that of the log, unless clocks or times
    speak against it; `rows` those of each node. `before` says of two events of different nodes
    whether the first one certainly happened earlier.
    """

    def __init__(self, events: Sequence[LogEvent], order: EventOrder) -> None:
        self.order = order
        ordered = _sorted(events, order)
        # Times always have an order, and so have clocks that agree with the log.
        self._doubtful = order is EventOrder.CLOCK and ordered is not events
        self.events = tuple(ordered)
        self.before = _BEFORE[order]
        alone = order is EventOrder.LOG
        rows: dict[str, list[LogEvent]] = {}
        for event in self.events:
            rows.setdefault("" if alone else event.node, []).append(event)
        self.rows = tuple(rows.values())
        self.places = {event.line: number for number, event in enumerate(self.events)}
        self.start: Cut = (0,) * len(self.rows)

    def _heads(self, cut: Cut) -> list[tuple[LogEvent, int]]:
        """The first event of each row after a cut, with its row, in the order of the log."""
        rows = enumerate(zip(self.rows, cut, strict=True))
        heads = [(row[done], number) for number, (row, done) in rows if done < len(row)]
        return sorted(heads, key=lambda head: self.places[head[0].line])

    def next(self, cut: Cut) -> Iterator[tuple[LogEvent, Cut]]:
        """The events that may come next, in the order of the log, each with the cut behind it."""
        heads = self._heads(cut)
        for event, number in heads:
            if not any(self.before(other, event) for other, _ in heads if other is not event):
                yield event, (*cut[:number], cut[number] + 1, *cut[number + 1 :])

    def is_behind(self, cut: Cut, event: LogEvent) -> bool:
        """True if a cut includes an event and all that sort before it."""
        return all(self.places[head.line] > self.places[event.line] for head, _ in self._heads(cut))

    def contradiction(self) -> tuple[LogEvent, str] | None:
        """An event at which the logged order is inconsistent, with an explanation."""
        for row in self.rows if self.order is EventOrder.CLOCK else ():
            for earlier, event in pairwise(row):
                if not _heard(earlier, event):
                    count = (event.clock or {})[event.node]
                    return event, f"the clock of {event.node} goes back to {count}"
        if not self._doubtful:
            return None
        cut = self.start
        while (step := next(self.next(cut), None)) is not None:
            cut = step[1]
        never = self.waiting(cut)
        said = f"what the log says of the order (--order {self.order.value})"
        return (never, f"{said} puts each of the events left after another one") if never else None

    def waiting(self, cut: Cut) -> LogEvent | None:
        """An event that is left at a cut where none may come next, as each is after another."""
        return next((event for event, _ in self._heads(cut)), None)


def chosen(events: Sequence[LogEvent], wanted: EventOrder | None) -> EventOrder:
    """The order that was asked for, or the best that all events know. Raises UsageError."""
    known = {
        EventOrder.CLOCK: all(event.clock is not None for event in events),
        EventOrder.TIME: all(event.time is not None for event in events),
    }
    if wanted is None:
        return next(
            (order for order, all_have in known.items() if events and all_have), EventOrder.LOG
        )
    if not known.get(wanted, True):
        missing = next(e.line for e in events if getattr(e, wanted.value) is None)
        raise UsageError(f"--order {wanted.value}: line {missing} has no {wanted.value}")
    return wanted


def unused(events: Sequence[LogEvent], order: EventOrder) -> tuple[EventOrder, ...]:
    """The other orders for which some events have data."""
    others = (one for one in (EventOrder.CLOCK, EventOrder.TIME) if one is not order)
    return tuple(one for one in others if any(getattr(e, one.value) is not None for e in events))


def _sorted(events: Sequence[LogEvent], order: EventOrder) -> Sequence[LogEvent]:
    if order is EventOrder.TIME:
        rows: dict[str, list[LogEvent]] = {}
        for event in events:
            rows.setdefault(event.node, []).append(event)
        timed = [
            ((event.time or (0, 0))[0], line, event)
            for row in map(list, map(_timed, rows.values()))
            for event, line in zip(row, accumulate((one.line for one in row), max), strict=True)
        ]
        return [event for *_, event in sorted(timed, key=lambda one: one[:2])]
    if order is EventOrder.CLOCK and not _is_causal(events):
        most: dict[str, int] = {}
        known: list[int] = []
        for event in events:  # those of a node stay in the order of the log
            most[event.node] = max(sum((event.clock or {}).values()), most.get(event.node, 0))
            known.append(most[event.node])
        return [events[place] for place in sorted(range(len(events)), key=known.__getitem__)]
    return events


def _timed(row: list[LogEvent]) -> Iterator[LogEvent]:
    """The events of one node, each no later than those after it, and no earlier than any before."""
    row = list(_as_times_allow(row))
    ends = [event.time or (0, 0) for event in row]
    earliest = accumulate((first for first, _ in ends), max)
    latest = list(accumulate((last for _, last in reversed(ends)), min))[::-1]
    for event, first, last in zip(row, earliest, latest, strict=True):
        yield replace(event, time=(first, last))


def _as_times_allow(row: list[LogEvent]) -> Iterator[LogEvent]:
    """The events of one node in the order of the log, but none before what certainly came first."""
    ends = [event.time or (0, 0) for event in row]
    by_end = sorted(range(len(row)), key=lambda place: ends[place][1], reverse=True)
    by_begin = sorted(range(len(row)), key=lambda place: ends[place][0], reverse=True)
    free: list[int] = []
    gone: set[int] = set()
    for _ in row:
        while by_end[-1] in gone:
            by_end.pop()
        while by_begin and ends[by_begin[-1]][0] <= ends[by_end[-1]][1]:
            heappush(free, by_begin.pop())
        gone.add(free[0])
        yield row[heappop(free)]


def _is_causal(events: Sequence[LogEvent]) -> bool:
    """True if no event sorts after one that causally depends on it."""
    heard: dict[str, int] = {}
    for event in events:
        clock = event.clock or {}
        if heard.get(event.node, 0) >= clock[event.node]:
            return False
        for node, known in clock.items():
            if node != event.node:
                heard[node] = max(known, heard.get(node, known))
    return True


def _heard(first: LogEvent, second: LogEvent) -> bool:
    """True if the second event's vector clock includes the first event."""
    assert first.clock is not None
    assert second.clock is not None
    return second.clock.get(first.node, 0) >= first.clock[first.node]


def _earlier(first: LogEvent, second: LogEvent) -> bool:
    assert first.time is not None
    assert second.time is not None
    return first.time[1] < second.time[0]


_BEFORE: dict[EventOrder, Callable[[LogEvent, LogEvent], bool]] = {
    EventOrder.LOG: lambda first, second: False,
    EventOrder.NODE: lambda first, second: False,
    EventOrder.CLOCK: _heard,
    EventOrder.TIME: _earlier,
}
