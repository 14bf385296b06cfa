"""Lays out statements as a database's manual does: in order, with a column for each connection.

The connections that a task or thread uses one after another share a column. If the columns do not
fit side by side, they overlap like stairs, and each is named where it takes its turn.
"""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import zip_longest
from pathlib import PurePath

from quorate.support.escaping import plain
from quorate.support.plurals import counted

from ..statements import StatementEvent, StatementRow

_NARROWEST = 26  # characters of a column beside others
_WIDEST = 90
_STAIR = 40  # characters of a column that overlaps others
_PLACE = 22  # characters of a file's name with its line
_LINES = 4  # of one statement
_MOST = 60  # rows
_NOTICEABLE = 0.005  # seconds
_RULE = " │ "
_NAME = r'(?:"[^"]+"|\w+)'
_FIELD = rf"{_NAME}(?:\.{_NAME})*(?: AS {_NAME})?"
_LITERAL = r"('(?:[^']|'')*')"
_ABBREVIATIONS = (
    (rf"\b(SELECT|RETURNING) {_FIELD}(?:, {_FIELD}){{2,}}(?= FROM\b|$)", r"\1 …"),
    (r'"([a-z_][a-z0-9_]*)"', r"\1"),
    (r"::(?:VARCHAR|INTEGER|BIGINT|UUID|TIMESTAMP WITH(?:OUT)? TIME ZONE)\b", ""),
)
"""The words of an ORM that go first if a statement is long."""


@dataclass(eq=False)
class _Column:
    """The `connections` of one actor to one server. It is `busy` with one in mid-transaction."""

    actor: str
    server: str
    connections: list[int] = field(default_factory=list)
    busy: int = 0

    @property
    def heading(self) -> tuple[str, str]:
        return self.actor, f"{self.server} connection {self.connections[0]}"


def statement_lines(
    rows: Sequence[StatementRow], width: int = 100, *, whole: bool = False, said: str = ""
) -> Iterator[str]:
    """The table. Unless it is to be `whole`, long statements and long runs are shortened.

    A fault that has been `said` is only pointed at.
    """
    if rows:
        shown = rows if whole else [*_thinned(_without_setup(rows))]
        yield from (line.rstrip() for line in _Table(shown, width, whole, said).lines())


@dataclass
class _Table:
    rows: Sequence[StatementRow]
    width: int
    whole: bool
    said: str

    def __post_init__(self) -> None:
        self._column_of = _columns(self.rows)
        self._columns = [*dict.fromkeys(self._column_of.values())]
        self._margin = max(len("line"), *(len(_place(row)) for row in self.rows))
        count = max(len(self._columns), 1)
        free = self.width - self._margin
        self._size = min(free // count - len(_RULE), _WIDEST)
        self._has_stairs = count > 1 and self._size < _NARROWEST
        if self._has_stairs:
            self._size = min(_STAIR, free - len(_RULE))
            self._stair = (free - len(_RULE) - self._size) // (count - 1)
        self._size = max(self._size, 10)
        self._latest: dict[int, StatementRow] = {}

    def lines(self) -> Iterator[str]:
        if not self._has_stairs:
            headings = zip(*(column.heading for column in self._columns), strict=True)
            for title, cells in zip(("", "line"), headings, strict=False):
                yield self._line(title, [_tail(_flat(cell), self._size) for cell in cells])
        current = {column: column.connections[0] for column in self._columns}
        for at, row in enumerate(self.rows):
            before = self.rows[max(at - 1, 0)]
            if (passed := row.time - before.time) >= _NOTICEABLE:
                yield from self._across(f"... {round(passed, 3):,g} s later")
            if (column := self._column_of.get(at)) is None:
                yield from self._across(self._remark(row))
                continue
            is_turn = column is not self._column_of.get(at - 1)
            if self._has_stairs and (is_turn or current[column] != row.connection):
                name = f"[{row.actor}, {row.server} connection {row.connection}]"
                yield from self._cell(column, "", self._wrapped(name))
            elif current[column] != row.connection:
                yield from self._cell(column, "", [f"[connection {row.connection}]"])
            current[column] = row.connection
            place = _place(row) if is_turn or _place(row) != _place(before) else ""
            yield from self._cell(column, place, self._told(row))
            self._latest[row.connection] = row

    def _remark(self, row: StatementRow) -> str:
        if row.event is StatementEvent.GAP:
            return f"... {row.text}"
        return ">> the fault strikes here" if row.text in self.said else f">> {row.text}"

    def _told(self, row: StatementRow) -> list[str]:
        """The lines of a cell: the statement, unless it is known to wait, and its result."""
        latest = self._latest.get(row.connection)
        result = self._result(row)
        if latest and latest.event is StatementEvent.WAITS and latest.text == row.text:
            return self._wrapped(result if row.event is latest.event else f"goes on {result}")
        lines = self._wrapped(row.text if self.whole else _abbreviated(row.text, self._size))
        if lines and len(joined := f"{lines[-1]} {_flat(result)}") <= self._size:
            lines[-1] = joined
        else:
            lines += self._wrapped(result, indent="  " if lines else "")
        if row.is_repeat:
            return [*self._wrapped(">> the driver repeats the request"), *lines]
        return lines

    def _result(self, row: StatementRow) -> str:
        if row.event is StatementEvent.ANSWER_LOST:
            return ">> the answer is lost, and the connection breaks"
        if row.event is StatementEvent.DROPPED:
            return "the connection ends → rolled back"
        if row.event is StatementEvent.WAITS:
            blockers = " and ".join(f"connection {number}" for number in row.blockers)
            return f"→ waits for {blockers}" if blockers else "→ waits"
        is_echo = row.text.upper().startswith(row.outcome) and row.outcome.isalpha()
        parts = [] if is_echo or not row.outcome else [row.outcome]
        if row.has_failed:
            parts = [f"error: {row.outcome}"]
        if row.commits:
            parts.append("committed")
        elif row.rolls_back and not is_echo:
            parts.append("rolled back")
        return f"→ {', '.join(parts)}" if parts else ""

    def _wrapped(self, text: str, indent: str = "") -> list[str]:
        """The lines of a text. A long one loses its middle, as conditions and locks come last."""
        lines = textwrap.wrap(
            _flat(text),
            self._size,
            initial_indent=indent,
            subsequent_indent="  ",
            break_on_hyphens=False,
        )
        if len(lines) > _LINES + 1 and not self.whole:
            lines[_LINES // 2 : -_LINES // 2] = ["  …"]
        return lines

    def _cell(self, column: _Column, place: str, lines: Sequence[str]) -> Iterator[str]:
        for margin, text in zip_longest([place], lines, fillvalue=""):
            if self._has_stairs:
                yield self._line(margin, [" " * self._stair * self._columns.index(column) + text])
            else:
                yield self._line(margin, [text if x is column else "" for x in self._columns])

    def _line(self, margin: str, cells: Sequence[str]) -> str:
        return _RULE.join([margin.ljust(self._margin), *(cell.ljust(self._size) for cell in cells)])

    def _across(self, text: str) -> list[str]:
        return textwrap.wrap(_flat(text), self.width, subsequent_indent="   ")


def _columns(rows: Sequence[StatementRow]) -> dict[int, _Column]:
    """The column of each row that has a connection, by its position."""
    columns: dict[tuple[str, str], list[_Column]] = {}
    found = {}
    for at, row in enumerate(rows):
        if not row.connection:
            continue
        own = columns.setdefault((row.actor, row.server), [])
        usable = [column for column in own if column.busy in (0, row.connection)]
        usable.sort(key=lambda column: column.connections[-1] != row.connection)
        if not usable:
            own.append(_Column(row.actor, row.server))
        column = found[at] = usable[0] if usable else own[-1]
        column.connections.append(row.connection)
        is_busy = row.is_in_transaction or row.event is StatementEvent.WAITS
        column.busy = row.connection if is_busy else 0
    return found


def _is_notable(row: StatementRow) -> bool:
    return row.event is not StatementEvent.ANSWERED or row.has_failed


def _without_setup(rows: Sequence[StatementRow]) -> Sequence[StatementRow]:
    """Fold what the main task does before and after the others, if it has no part in between."""
    others = [at for at, row in enumerate(rows) if not row.is_main]
    if not others:
        return rows
    before = rows[: others[0]]
    between = rows[others[0] : others[-1] + 1]
    after = rows[others[-1] + 1 :]
    actors = {row.actor for row in between if row.connection}
    has_story = len(actors) > 1 or (actors and any(map(_is_notable, between)))
    blockers = {number for row in between for number in row.blockers}
    has_part = len(between) > len(others) or any(map(_is_notable, (*before, *after)))
    if not has_story or has_part or blockers - {row.connection for row in between}:
        return rows
    return [*_gap(before, between[0].time), *between, *_gap(after, between[-1].time)]


def _gap(rows: Sequence[StatementRow], time: float) -> Iterator[StatementRow]:
    if rows:
        actors = {row.actor for row in rows}
        owner = f" of {rows[0].actor}" if len(actors) == 1 else ""
        yield StatementRow(StatementEvent.GAP, time, counted(len(rows), "statement") + owner)


def _thinned(rows: Sequence[StatementRow]) -> Iterator[StatementRow]:
    """Keep the rows around the first faults and waits, and those at the beginning and the end."""
    marks = [at for at, row in enumerate(rows) if _is_notable(row)]
    marks.sort(key=lambda at: rows[at].event is StatementEvent.WAITS)
    near = {at + step for at in (5, *marks[: _MOST // 15]) for step in range(-5, 5)}
    skipped: list[StatementRow] = []
    for at, row in enumerate(rows):
        if len(rows) <= _MOST or at in near or at >= len(rows) - _MOST // 4:
            yield from _gap(skipped, row.time)
            skipped.clear()
            yield row
        else:
            skipped.append(row)


def _abbreviated(text: str, width: int) -> str:
    """A long statement without an ORM's lists and qualifiers. Its values stay as they are."""
    if len(text) <= 2 * width or not (tables := re.findall(r"\b(?:FROM|JOIN|INTO|^UPDATE) ", text)):
        return text
    rules = [*_ABBREVIATIONS]
    if len(tables) == 1 and (table := re.search(rf'{tables[0]}"?(\w+)"?(?: |$)', text)):
        rules.append((rf"\b{table[1]}\.", ""))
    parts = re.split(_LITERAL, text)
    for pattern, shorter in rules:
        parts[::2] = [re.sub(pattern, shorter, part) for part in parts[::2]]
    return "".join(parts)


def _place(row: StatementRow) -> str:
    return _tail(_flat(f"{PurePath(row.file).name}:{row.line}"), _PLACE) if row.file else ""


def _tail(text: str, width: int) -> str:
    return text if len(text) <= width else f"…{text[1 - width :]}"


def _flat(text: str) -> str:
    return plain(re.sub(r"[\t\n]", " ", text))
