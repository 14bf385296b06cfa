"""A history: events, paired into operations."""

from __future__ import annotations

from array import array
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from itertools import islice
from operator import attrgetter, le
from typing import Any

from quorate.support.errors import UsageError
from quorate.support.memory import without_collector
from quorate.support.omissions import Omission, OmissionKind, Variant

from .edn import BadLineError
from .fields import ASKING as ASKING
from .fields import NEXT_FILE as NEXT_FILE
from .fields import Event as Event
from .fields import (
    EventColumns,
    Fields,
    FieldTable,
    HistoryReading,
    parsed_times,
    with_decimal_points,
)
from .limits import HistoryBudget
from .times import AMBIGUOUS, ambiguous_row, in_turn, overlapping
from .values import named, shown

NEVER = 1 << 60
"""The position of an event that does not come."""
ORDERS = ("lines", "time")

_STEPS = {sign + f: f for f in ("r", "read", "w", "write", "append") for sign in ("", ":")}
_KEYWORDS = {(one,) for one in _STEPS if one[0] == ":"}
_TAKING_ANY_VALUE = (*ASKING, "write", "put", "append", "enqueue", "add", "remove", "contains")
_BY_LINES = "--order lines ignores times"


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
        return self.written(shown)

    def written(self, show: Callable[[Any], str]) -> str:
        """The call and its answer, with each value as `show` writes it."""
        asks = self.f in ASKING or self.f == "r"
        value = None if asks and self.value == self.result else self.value
        given = ", ".join(show(one) for one in (self.key, value) if one is not None)
        tells = self.outcome == "ok" and (asks or self.result not in (None, self.value))
        return f"{named(self.f)}({given})" + (f" → {show(self.result)}" if tells else "")


@dataclass
class History:
    """The operations in the order of their calls, and the faults, each at its position.

    An operation precedes another if it is `answered` before the other's `call`. Equal times may let
    the positions of one process's operations overlap: these still keep the order of their calls.
    """

    name: str
    operations: list[Operation] = field(default_factory=list)
    faults: list[tuple[int, str]] = field(default_factory=list)
    lines: array[int] = field(default_factory=lambda: array("q"))
    """The line of the event at each position."""
    by_time: bool = False
    """True if the order of the events is that of their times, and not of their lines."""
    omissions: list[Omission] = field(default_factory=list)
    reading: HistoryReading | None = None
    files: Sequence[str] = ()
    """The files of the run, if there are several."""
    places: Sequence[int] = ()
    """The place of the event at each position, if there are several files."""
    tied_across_files: Collection[Any] = ()
    """The processes that have events of one time in several files."""
    unit: str = "line"
    """`event` if the file is one line, so that `lines` counts events instead."""
    listed: Sequence[int] = ()
    """For each position, that in an order in which equal times overlap no more than their lines.

    It is empty if it is the same order.
    """
    responses: Collection[str] = ()
    """The operations that a recorder has answered with the response of a client."""

    @property
    def notes(self) -> list[str]:
        """The omissions in words."""
        return list(map(str, self.omissions))

    def file_of(self, at: int) -> str:
        """The file of the event at a position."""
        return self.files[self.places[at] // NEXT_FILE] if self.files else self.name

    def where(self, at: int, end: int = NEVER) -> str:
        """The place of the event at a position, or of two: `line 5`, `lines 5-6`, `a.edn:5-6`."""
        first = self.lines[at]
        if end != NEVER and self.file_of(end) != self.file_of(at):
            return f"{self.where(at)}-{self.where(end)}"
        last = "" if end == NEVER or self.lines[end] == first else f"-{self.lines[end]}"
        unit = f"{self.file_of(at)}:" if self.files else f"{self.unit}{'s' * bool(last)} "
        return f"{unit}{first}{last}"

    def error(self, line: int, message: str) -> UsageError:
        """The error for a wrong line, or place."""
        name = self.files[line // NEXT_FILE] if self.files else self.name
        unit = "" if self.unit == "line" else f" {self.unit} "
        if self.reading and self.reading.unread and "--field" not in message:
            unread = ", ".join(map(named, self.reading.unread[:20]))
            message += f" (not read: {unread}; --field ROLE=NAME gives a field a role)"
        return UsageError(f"{name}:{unit}{line % NEXT_FILE}: {message}")

    def error_at(self, at: int, message: str) -> UsageError:
        """The error for the event at a position."""
        return self.error((self.places or self.lines)[at], message)

    def require_processes(self, claim: str) -> None:
        """Raise UsageError if nothing tells the processes apart, which a claim is about."""
        if self.reading and "process" not in self.reading.fields and not self.files:
            problem = f"{claim} needs processes: --field process=NAME names them"
            raise UsageError(f"{self.name}: {problem}")

    def fill(
        self,
        events: Iterable[Event],
        budget: HistoryBudget,
        order: str | None = None,
        *,
        fields: Fields | None = None,
        actions: Collection[str] | None = (),
    ) -> None:
        """Pair the events of an empty history. Raises UsageError, LimitReached.

        Without an `order`, it is that of the times, if there are any. An operation that is one of
        the `actions` of a spec is never taken for a transaction. None stands for a built-in model.
        """
        if order not in (None, *ORDERS):
            raise UsageError(f"unknown order {order!r} (allowed: {', '.join(ORDERS)})")
        reading = self.reading = self.reading or HistoryReading()
        table = FieldTable(fields, reading, budget)
        try:
            with without_collector():
                table.add(events)
                if not table.lines:
                    return
                if len(table.lines) > 1 and table.lines[0] == table.lines[-1]:
                    self.unit = "event"
                    table.lines = array("q", range(1, len(table.lines) + 1))
                columns = table.events(has_own_names=actions is not None)
                self.responses = table.responses
                self.omissions += table.omissions
                _Pairing(self, reading, columns, budget).run(order)
                self._name_transactions(actions or (), budget)
        except BadLineError as error:
            raise self.error(error.line, str(error)) from None
        self.omissions += OmissionKind.UNREAD_FIELD.each(map(named, reading.unread[:20]))

    def _name_transactions(self, actions: Collection[str], budget: HistoryBudget) -> None:
        """Call each list of micro-operations `txn`, unless it is the argument of an operation."""
        others = [one for one in self.operations if one.f != "txn"]
        steps = [one for one in budget.each(others) if are_steps(one.value, _STEPS)]
        are_all = len(steps) == len(others) and any(one.value for one in self.operations)
        for one in steps:
            is_argument = not are_all and (one.f in _TAKING_ANY_VALUE or not one.value)
            if not one.f or not (one.f in actions or is_argument):
                one.f = "txn"
        for one in budget.each(self.operations):
            if not one.f:
                problem = (
                    "no f, and the value is no transaction: --field f=NAME names the operation"
                )
                raise self.error_at(one.call, problem)
            if one.f == "txn" and _has_keywords(one.value):
                one.value, one.result = map(_without_keywords, (one.value, one.result))


@dataclass
class _Pairing:
    """Puts events in order, and adds their operations and faults to a history."""

    history: History
    reading: HistoryReading
    events: EventColumns
    budget: HistoryBudget

    def run(self, order: str | None) -> None:
        """Raises BadLineError."""
        events = self.events
        history = self.history
        fields = self.reading.fields
        if "return" in fields and order == "lines":
            raise UsageError(f"{history.name}: whole operations have no order but that of time")
        if order == "time" and not fields.keys() & {"time", "return"}:
            problem = (
                "no time to order by: --field time=NAME names it, and --order lines needs none"
            )
            raise BadLineError(events.line[0], problem)
        if order == "lines" or not fields.keys() & {"time", "return"}:
            self._in_any_files(range(len(events.line)), has_ties=False)
            return
        self.reading.order = "time"
        if "return" not in fields:
            times = with_decimal_points(events.time, events.line, self.reading, history.omissions)
            events.time = parsed_times(times, events.line, self.budget, history.omissions)
        rows = self._by_time(order)
        has_ties = len(set(events.time)) < len(events.time)
        rows = self._in_any_files(rows, has_ties=has_ties)
        if has_ties:
            columns = (
                [one[row] for row in rows] for one in (events.time, events.process, events.type)
            )
            self._move(overlapping(*columns))
        if has_ties and history.files:
            files = (line // NEXT_FILE for line in events.line)
            first = dict[Any, int]()
            history.tied_across_files = {
                process
                for process, time, file in zip(events.process, events.time, files, strict=True)
                if first.setdefault((process, time), file) != file
            }

    def _by_time(self, order: str | None) -> Sequence[int]:
        events = self.events
        history = self.history
        rows = range(len(self.events.line))
        times = events.time
        kinds = events.type
        own = [x for x, kind in zip(times, kinds, strict=True) if x is not None and kind != "fault"]
        untimed = [row for row in rows if times[row] is None]
        needed = next((row for row in untimed if kinds[row] in ("invoke", "ok")), None)
        is_whole = "return" in self.reading.fields
        if order is None and not is_whole and all(map(le, own, islice(own, 1, None))):
            if needed is not None:
                history.omissions.append(
                    Variant.NO_TIME.of(f"{history.unit} {events.line[needed]}")
                )
            return rows
        if needed is not None:
            problem = f"no time, but the other events are ordered by theirs; {_BY_LINES}"
            raise BadLineError(events.line[needed], problem)
        last = dict[Any, Any]()
        now = min(own, default=0)
        for row in rows if untimed else ():  # The times of these events change no verdict.
            if times[row] is None:
                times[row] = now if kinds[row] == "fault" else last.get(events.process[row], now)
            now = last[events.process[row]] = times[row]
        history.by_time = True
        if not is_whole and not (history.files and order):
            guess = Variant.GUESSED_ORDER.of()
            history.omissions.append(replace(guess, is_doubt=order is None))
        self.budget.check(100 * len(times))
        return sorted(rows, key=times.__getitem__)

    def _in_any_files(self, rows: Sequence[int], *, has_ties: bool) -> Sequence[int]:
        """Pair the rows. If that fails, each file may have numbered its own processes."""
        events = self.events
        files = self.history.files
        is_named = bool(self.reading.fields.keys() & {"process", "return"})
        if is_named or not files:
            try:
                paired = self._paired(rows, has_ties=has_ties)
            except BadLineError:
                if not files:
                    raise
            else:
                if files and "process" in self.reading.fields:
                    self.reading.remarks.append("a process is the same in all files")
                return paired
        self.reading.remarks.append("each file has its own processes")
        events.process = [
            files[line // NEXT_FILE] + ("" if one is None else f"/{named(one)}")
            for line, one in zip(events.line, events.process, strict=True)
        ]
        return self._paired(rows, has_ties=has_ties)

    def _paired(self, rows: Sequence[int], *, has_ties: bool) -> Sequence[int]:
        events = self.events
        history = self.history
        if has_ties:
            columns = events.time, events.process, events.type
            rows = list(in_turn(self.budget.each(rows), *columns))
            if (row := ambiguous_row(self.budget.each(rows), *columns)) is not None:
                raise BadLineError(events.line[row], AMBIGUOUS)
        self._place(events.line if isinstance(rows, range) else map(events.line.__getitem__, rows))
        history.operations = []
        history.faults = []
        waiting: dict[Any, Operation] = {}
        names = {one: self._name(one) for one in dict.fromkeys(events.f)}
        roles = events.process, events.type, events.f, events.key, events.value, events.node
        ordered = (x if isinstance(rows, range) else map(x.__getitem__, rows) for x in roles)
        for at, (process, kind, given, key, value, node) in enumerate(zip(*ordered, strict=True)):
            if not at & 4095:
                self.budget.check()
            f = names[given]
            if kind == "fault":
                history.faults.append(
                    (at, named(f) + ("" if value is None else f" {shown(value)}"))
                )
                continue
            one = waiting.pop(process, None)
            if one is None and kind == "invoke":
                who = 0 if process is None else process
                waiting[process] = one = Operation(who, f, key, value, at)
                one.node = node
                history.operations.append(one)
            elif (
                one is None
                or kind == "invoke"
                or f not in (one.f, "")
                or key not in (one.key, None)
            ):
                problem = self._unpaired(one, process, kind, f, key)
                raise BadLineError(events.line[rows[at]], problem)
            else:
                one.end = at
                one.outcome = kind
                one.node = one.node if node is None else node
                if kind == "ok":
                    one.answered = at
                    one.result = value
        return rows

    def _place(self, places: Iterable[int]) -> None:
        history = self.history
        history.lines = array("q", places)
        if history.files:
            history.places = history.lines
            history.lines = array("q", (one % NEXT_FILE for one in history.places))

    def _name(self, f: Any) -> str:
        if not isinstance(f, str | None):
            line = self.events.line[self.events.f.index(f)]
            raise BadLineError(line, f"f is the name of an operation, not {shown(f)}")
        return (f or "").removeprefix(":")

    def _unpaired(self, one: Operation | None, process: Any, kind: str, f: str, key: Any) -> str:
        fields = self.reading.fields
        who = f"process {named(process)}"
        earlier = one and f"{one} of {self.history.where(one.call)}"
        if process is None:
            return (
                "no process, and calls and answers do not alternate: --field process=NAME names it"
            )
        if "return" in fields:
            advice = f"if it may, add --field ignore={named(fields['process'][0])}"
            return f"{who} calls before {earlier} has returned; {advice}"
        hint = f" (in the order of time; {_BY_LINES})" * self.history.by_time
        if one is None:
            return f"an answer without a call: {who} has no open operation{hint}"
        if kind == "invoke":
            return f"two open operations of {who}: {earlier} needs its ok, fail or info first{hint}"
        this = named(f) + ("" if key is None else f" on key {shown(key)}")
        return f"an answer to {this}, but {who} waits for {earlier}: f and key must be the same"

    def _move(self, listed: list[int]) -> None:
        """Give the events new positions. `listed` has the old one for each."""
        history = self.history
        if all(map(le, listed, islice(listed, 1, None))):
            return
        moved = array("q", history.lines)
        for new, old in enumerate(self.budget.each(listed)):
            moved[old] = new
        history.operations = with_positions(history.operations, moved, self.budget)
        history.faults = sorted((moved[at], text) for at, text in history.faults)
        history.listed = array("q", listed)
        self._place(map((history.places or history.lines).__getitem__, listed))


def with_positions(
    operations: Sequence[Operation], moved: Sequence[int], budget: HistoryBudget
) -> list[Operation]:
    """Copies of operations, in the order of their calls. `moved` has each position's new one."""
    found = []
    for x in budget.each(operations):
        end = NEVER if x.end == NEVER else moved[x.end]
        places = moved[x.call], end, end if x.outcome == "ok" else NEVER
        found.append(
            Operation(x.process, x.f, x.key, x.value, *places, x.outcome, x.result, x.node)
        )
    return sorted(found, key=attrgetter("call"))


def are_steps(value: Any, names: Collection[str]) -> bool:
    """True for a list of micro-operations, each one of the `names` with a key and a value."""
    return type(value) is tuple and all(
        type(step) is tuple and len(step) == 3 and step[0] in names for step in value
    )


def _has_keywords(value: Any) -> bool:
    """True if the first micro-operation is written as JSON keeps a keyword, with its colon."""
    first = value[0] if type(value) is tuple and value else None
    return type(first) is tuple and first[:1] in _KEYWORDS


def _without_keywords(value: Any) -> Any:
    return tuple((_STEPS[f], *rest) for f, *rest in value) if are_steps(value, _STEPS) else value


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
