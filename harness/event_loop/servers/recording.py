"""Makes the rows of a table of statements from a run's log."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace
from types import CodeType
from typing import Any

from quorate.support.files import from_here
from quorate.support.passwords import without_passwords
from quorate.traces.statements import StatementEvent, StatementRow

from ..schedule import FAULTS, LOST_ANSWER, ScheduleDecision
from .connections import Happening, LogEntry, RoundTrip, ServerConnection
from .senders import Sender

_KEPT = 1000  # rows
_LONGEST = 4000  # characters of a statement
_OPENING = "BEGIN", "START"


class StatementRecorder:
    """Records the requests that are made while it `is_on`, and those that they wait for."""

    def __init__(self, loop: Any, is_on: Callable[[], bool]) -> None:
        self._loop = loop
        self._is_on = is_on
        self._log: list[LogEntry] = loop.servers.log
        self._wanted: set[RoundTrip] = set()
        self._senders: dict[RoundTrip, tuple[str, bool]] = {}
        """The name of the task or thread, and True if it is the main one."""
        self._unlogged: dict[ServerConnection, RoundTrip] = {}
        self._openings: dict[RoundTrip, RoundTrip] = {}
        """The beginning of a transaction is no point, and is shown with its first statement."""
        self._end: int | None = None
        """The length of the log when the run ended. Unwinding frees the locks of a hang."""
        self._faults: dict[int, list[StatementRow]] = {}
        """By the position in the log before which they have struck."""
        self._functions: set[CodeType] = set()
        loop.servers.on_request.append(self._note_request)

    def clear(self) -> None:
        """Forget the requests so far."""
        self._wanted.clear()

    def _note_request(self, connection: ServerConnection, trip: RoundTrip) -> None:
        if self._end is None and self._loop.scheduler.ending is not None:
            self._end = len(self._log)
        sender = Sender.running()
        self._senders[trip] = sender.name, sender.is_main
        if not trip.request.is_point and trip.request.text.upper().startswith(_OPENING):
            self._unlogged[connection] = trip
        elif trip.request.is_point and connection in self._unlogged:
            self._openings[trip] = self._unlogged.pop(connection)
        if self._is_on() and not self._loop.server_faults.is_in_fixture:
            self._wanted.add(trip)
            self._functions.update(frame.f_code for frame in sender.own_frames)

    def note_decision(self, decision: ScheduleDecision, text: str) -> None:
        """Give a fault a row. The log itself has a lost answer."""
        if decision.kind in FAULTS and decision.kind != LOST_ANSWER:
            row = StatementRow(StatementEvent.FAULT, self._time(self._loop.scheduler.now), text)
            self._faults.setdefault(self._before_drops(), []).append(row)

    def _before_drops(self) -> int:
        """The place of a fault in the log. A crash is told only once its connections are gone."""
        position = len(self._log)
        for at, entry in reversed([*enumerate(self._log)]):
            if entry.kind is Happening.DROPPED:
                position = at
            elif not any(earlier.trip is entry.trip for earlier in self._log[:at]):
                break  # It has not waited, and so does not follow from a drop.
        return position

    def lines(self) -> set[tuple[str, int | None]]:
        """The lines of the program's functions that have led to a request."""
        return {(code.co_filename, at) for code in self._functions for *_, at in code.co_lines()}

    def rows(self) -> tuple[StatementRow, ...]:
        """The table; empty if it has no statement. Of a long run, the beginning and the end."""
        rows = [*self._rows()]
        if len(rows) > _KEPT:
            middle = slice(_KEPT // 2, -_KEPT // 2)
            text = f"{len(rows) - _KEPT:,} rows were not kept"
            rows[middle] = [StatementRow(StatementEvent.GAP, rows[middle][0].time, text)]
        return tuple(rows) if any(row.connection for row in rows) else ()

    def _rows(self) -> Iterator[StatementRow]:
        wanted = self._wanted.union(self._blocking_requests())
        used = dict.fromkeys(entry.connection for entry in self._log if entry.trip in wanted)
        numbers = {connection: number for number, connection in enumerate(used, 1)}
        latest: dict[ServerConnection, RoundTrip | None] = {}
        openings = dict(self._openings)
        for at, entry in enumerate(self._log[: self._end]):
            yield from self._faults.get(at, ())
            trip = latest[entry.connection] = entry.trip or latest.get(entry.connection)
            if trip is not None and trip in wanted:
                if (opening := openings.pop(trip, None)) is not None:
                    begun = replace(entry, kind=Happening.ANSWERED, is_in_transaction=True)
                    yield self._row(begun, opening, numbers)
                yield self._row(entry, trip, numbers)
        yield from self._faults.get(len(self._log), ())

    def _blocking_requests(self) -> Iterator[RoundTrip]:
        """The latest transaction of each connection that is waited for, however old it is."""
        latest: dict[ServerConnection, list[LogEntry]] = {}
        for entry in self._log:
            entries = latest.setdefault(entry.connection, [])
            if entries and not entries[-1].is_in_transaction:
                entries.clear()
            entries.append(entry)
            for blocker in entry.blockers if entry.trip in self._wanted else ():
                yield from (held.trip for held in latest.get(blocker, ()) if held.trip)

    def _row(
        self, entry: LogEntry, trip: RoundTrip, numbers: dict[ServerConnection, int]
    ) -> StatementRow:
        request = trip.request
        actor, is_main = self._senders.get(trip, (trip.actor, False))
        row = StatementRow(
            event=StatementEvent[entry.kind.name],
            time=self._time(entry.time),
            server=entry.connection.server.name,
            connection=numbers[entry.connection],
            actor=actor,
            is_main=is_main,
        )
        if entry.kind not in (Happening.ANSWERED, Happening.WAITS):
            return row
        text = without_passwords(request.text)
        row = replace(
            row,
            text=text if len(text) <= _LONGEST else f"{text[:_LONGEST]}…",
            file=trip.file and from_here(trip.file),
            line=trip.line,
            is_in_transaction=entry.is_in_transaction,
            is_repeat=trip.is_repeat,
        )
        if entry.kind is Happening.WAITS:
            return replace(row, blockers=tuple(filter(None, map(numbers.get, entry.blockers))))
        return replace(
            row,
            outcome=without_passwords(request.outcome),
            has_failed=request.has_failed,
            commits=request.commits,
            rolls_back=request.rolls_back,
        )

    def _time(self, now: float) -> float:
        return round(now - float(self._loop.scheduler.began), 6)
