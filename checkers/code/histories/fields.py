"""Finds the role of each field of a history's events, and names the fields that have none.

A role goes to the first of its `USUAL_NAMES` whose values fit. Case and separators do not count,
nor do endings such as those of `op_name` and `time_ns`. `--field` can name any other:
`key=table,id` makes one key of two fields, `value=old,new` makes a list of those that are not null,
and `f=request.verb` reads a field within a map.

If no event has the type `invoke`, and there are times of call and return, each record is a whole
operation. Its answer is the `result`, or the `value` in a file without results. Without a type, its
outcome is `info` if it has an error or no time of return, and otherwise `ok`. If no field names
processes, such records are independent, while separate events are all one client's.

Events of the process `nemesis` are faults, which change no verdict.
"""

from __future__ import annotations

import re
from array import array
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import chain, compress, islice, repeat
from operator import contains
from typing import Any

from quorate.support.errors import UsageError
from quorate.support.omissions import Omission, Variant
from quorate.support.suggestions import unknown

from .decimals import (
    are_decimals,
    decimal_value,
    grouped_by_points,
    has_comma,
    times_with_points,
    with_point,
)
from .edn import BadLineError
from .limits import HistoryBudget
from .times import AMBIGUOUS, ambiguous_row, time_of, unlike_times
from .values import FALSE, SCALARS, TRUE, HashableMap, frozen, named, shown

Event = tuple[int, Mapping[str, Any]]
"""The number of a line, and its fields."""
Fields = Mapping[str, str | Sequence[str]]
"""For a role, or for `ignore`, the names of the fields that have it."""
Column = list[Any]

ASKING = ("read", "get", "dequeue")
"""Operations whose answer is a value, even if it is null."""
NEXT_FILE = 1 << 40
"""A place is a line, plus this number for each file of the run that comes before its own."""
RESPONSE = "python_type"
"""The field with which a recorder marks an answer that is the response of a client."""
USUAL_NAMES = {
    "process": "process client thread worker session proc pid tid",
    "type": "type kind event phase status outcome result",
    "f": "f op operation function fn method action command cmd optype type kind",
    "key": "key k",
    "value": "value val v input arg args argument arguments txn ops mops",
    "result": "result output response answer reply ret returned return",
    "time": "time timestamp ts t at datetime",
    "call": "start started begin call called invoke invoked invocation time timestamp ts t",
    "return": "end ended finish finished complete completed completion return returned response",
    "node": "node server host replica endpoint",
    "error": "error err exception",
}
"""The names for each role, the likeliest first, as `_word` spells them."""

_NAMES = {role: names.split() for role, names in USUAL_NAMES.items()}
_WORDS = frozenset(chain.from_iterable(_NAMES.values()))
_SUFFIX = re.compile(r"(id|name|time|timestamp|ts|at)?(ns|us|ms|s|secs?|nanos|micros|millis)?")
_COUNTING = ("index", "opindex", "seq")
_REMARKS = ("latency", "duration", "loglevel", "logger", "requestid", "traceid", "opid", "txnid")
_NANOSECONDS = {"ns": 1, "nanos": 1, "us": 10**3, "micros": 10**3, "ms": 10**6, "millis": 10**6}
_NANOSECONDS |= dict.fromkeys(("s", "sec", "secs"), 10**9)
_TYPES = {
    name: kind
    for kind, names in {
        "invoke": "invoke call start",
        "ok": "ok return success succeeded committed",
        "fail": "fail failed aborted",
        "info": "info timeout unknown error",
    }.items()
    for name in names.split()
}
_SPELLINGS = {"set": "put", "del": "delete"}
_MOST_COLUMNS = 60
_NEEDED = "an event has process, type and f; a whole operation has f, and times of call and return"


@dataclass
class HistoryReading:
    """The form of a history's file, the roles of its fields, and its order."""

    form: str = "events"
    fields: dict[str, list[str]] = field(default_factory=dict)
    """The names of the fields that were read, by their role."""
    ignored: list[str] = field(default_factory=list)
    """The fields that cannot change the verdict, or that the user has excluded."""
    unread: list[str] = field(default_factory=list)
    """The other fields."""
    order: str = "line"
    remarks: list[str] = field(default_factory=list)
    separator: str | None = None
    """The sign between the cells of CSV."""

    @property
    def is_news(self) -> bool:
        """False for events in memory whose fields have the names of their roles."""
        is_renamed = any(x != [role] for role, x in self.fields.items())
        return self.form != "events" or is_renamed or bool(self.remarks)

    def __str__(self) -> str:
        roles = (
            role if names == [role] else f"{role} from {' and '.join(map(named, names))}"
            for role, names in self.fields.items()
        )
        ignored = [f"ignored: {', '.join(map(named, self.ignored))}"] * bool(self.ignored)
        parts = ", ".join(roles), f"ordered by {self.order}", *self.remarks, *ignored
        return f"read as {self.form}: {'; '.join(parts)}"


@dataclass
class EventColumns:
    """The events, with a list for each role. A fault has the type `fault`."""

    line: Sequence[int]
    process: Column
    type: Column
    f: Column
    key: Column
    value: Column
    node: Column
    time: Column


def mapped_names(fields: Fields | None) -> dict[str, list[str]]:
    """The names that the user gives for each role. Raises UsageError."""
    found = {role: [x] if isinstance(x, str) else [*x] for role, x in (fields or {}).items()}
    for role, names in found.items():
        if role not in (*_NAMES, "ignore"):
            raise unknown("role of a field", role, (*_NAMES, "ignore"))
        if len(names) > 1 and role not in ("process", "key", "value", "result", "ignore"):
            raise UsageError(f"only one field can be the {role}, not {' and '.join(names)}")
    return found


def _word(name: str) -> str:
    """A name without case and separators, and without an ending such as `id` or `ns`."""
    plain = re.sub(r"[\W_]", "", name.lower())
    stems = (plain[:size] for size in range(min(len(plain), 10), 1, -1))
    return next((x for x in stems if x in _WORDS and _has_suffix(plain, x)), plain)


def is_usual_name(name: str) -> bool:
    """True if a field of this name gets a role without being asked to."""
    return _word(name) in _WORDS


def is_type(text: str) -> bool:
    """True for `invoke`, `ok` and the other types of events, in any spelling."""
    return _kind(text) is not None


def _has_suffix(plain: str, stem: str) -> bool:
    rest = plain[len(stem) :]
    if any(stem in _NAMES[role] for role in ("time", "call", "return")):
        return rest not in ("id", "name") and bool(_SUFFIX.fullmatch(rest))
    is_party = stem in _NAMES["process"] or stem in _NAMES["node"]
    return rest in ("", "name") or (rest == "id" and is_party)


def _ending(name: str) -> re.Match[str] | None:
    """The ending of a usual name, such as `timens` in `start_time_ns`. Its group 2 is the unit."""
    plain = re.sub(r"[\W_]", "", name.rpartition(".")[2].lower())
    word = _word(name.rpartition(".")[2])
    return _SUFFIX.fullmatch(plain[len(word) :]) if plain != word else None


def _kind(given: Any) -> str | None:
    return _TYPES.get(given.removeprefix(":").lower()) if isinstance(given, str) else None


def _as_dict(line: int, event: Any) -> dict[str, Any]:
    if not isinstance(event, Mapping):
        raise BadLineError(line, f"not a map: {_NEEDED}")
    return {str(name): one for name, one in event.items()}


def _frozen(column: Column, lines: Sequence[int]) -> Column:
    if SCALARS.issuperset(map(type, column)):
        return column
    found: Column = []
    try:
        found.extend(map(frozen, column))
    except (TypeError, RecursionError) as error:
        problem = str(error) if isinstance(error, TypeError) else "a value is nested too deeply"
        raise BadLineError(lines[len(found)], problem) from None
    return found


class FieldTable:
    """A column for each field of the events. A column leaves the table when it gets a role."""

    def __init__(self, fields: Fields | None, reading: HistoryReading, budget: HistoryBudget):
        self._mapped = mapped_names(fields)
        self._reading = reading
        self._budget = budget
        self._columns: dict[str, Column] = {}
        self._words: dict[str, str] = {}
        self._with_value = 0
        """The number of rows that have a field `value`, even if it is null."""
        self._second_answers: list[Column] = []
        self.lines = array("q")
        self.omissions: list[Omission] = []
        self.responses: set[str] = set()
        """The operations that have the field RESPONSE."""

    def add(self, events: Iterable[Event]) -> None:
        """Add rows. Raises BadLineError, LimitReached."""
        events = iter(events)
        while block := list(islice(events, 2048)):
            self._budget.check()
            lines, given = zip(*block, strict=True)
            rows = given if set(map(type, given)) == {dict} else list(map(_as_dict, lines, given))
            if not self._words.keys() >= (names := set().union(*rows)):
                rows = rows if set(map(type, names)) == {str} else list(map(_as_dict, lines, rows))
                for name in dict.fromkeys(chain.from_iterable(rows)):
                    if name not in self._words:
                        self._add_column(name, [None] * len(self.lines))
            for name, column in self._columns.items():
                part: Column = list(map(dict.get, rows, repeat(name)))
                column += _frozen(part, lines) if name == "value" else part  # to save memory
            self._with_value += sum(map(contains, rows, repeat("value")))
            self.lines.extend(lines)

    def _add_column(self, name: str, column: Column, word: str = "") -> None:
        word = self._words[name] = word or _word(name)
        is_wanted = word in _WORDS or any(name in names for names in self._mapped.values())
        if is_wanted or len(self._columns) < _MOST_COLUMNS:
            self._columns[name] = column
        else:
            self._reading.unread.append(name)

    def _unpack(self, name: str) -> None:
        """Make a column `name.field` of each field of the maps in a column."""
        column = _frozen(self._columns[name], self.lines)
        maps = [dict(one.pairs) if isinstance(one, HashableMap) else {} for one in column]
        if not any(maps):
            return
        self._columns[name] = [None if isinstance(one, HashableMap) else one for one in column]
        if all(one is None for one in self._columns[name]):
            del self._columns[name]
        for inner in sorted(set(chain.from_iterable(maps)), key=str):
            self._budget.check()
            word = _word(str(inner))
            if self._words[name] in _NAMES["result"] and word in _NAMES["value"]:
                word = "result"
            self._add_column(f"{name}.{inner}", [one.get(inner) for one in maps], word)

    def _find_mapped(self) -> None:
        for role, names in self._mapped.items():
            for name in names:
                for outer in (name[:at] for at, sign in enumerate(name) if sign == "."):
                    if outer in self._columns and name not in self._columns:
                        self._unpack(outer)
                if role != "ignore" and name not in self._columns:
                    raise self._missing(f"no field {named(name)}")
        # Porcupine has the name of the operation within its input.
        if not self._names("f") or any(map(self._holds_keys, self._usual("value"))):
            for name in (*self._usual("value"), *self._usual("result")):
                self._unpack(name)

    def _holds_keys(self, name: str) -> bool:
        """True for arguments that are maps of a key and a value, in a file without other keys."""
        if name == "value" or self._names("key"):
            return False
        given = {x for x in _frozen(self._columns[name], self.lines) if x is not None}
        if not all(isinstance(one, HashableMap) for one in given):
            return False
        words = {_word(str(inner)) for inner in {x for one in given for x, _ in one.pairs}}
        return "key" in words and words <= {"key", *_NAMES["value"]}

    def _usual(self, role: str) -> list[str]:
        taken = set(chain.from_iterable(self._mapped.values()))
        names = [x for x in self._columns if self._words[x] in _NAMES[role] and x not in taken]
        if role == "result":  # `response_time` is no response.
            names = [x for x in names if not _ending(x)]
        return sorted(names, key=lambda x: (_NAMES[role].index(self._words[x]), x != role))

    def _names(self, role: str, fits: Callable[[Column], bool] = lambda _: True) -> list[str]:
        """The mapped fields of a role, or else the first of a usual name whose values fit it."""
        usual = (name for name in self._usual(role) if fits(self._columns[name]))
        return self._mapped.get(role) or list(islice(usual, 1))

    def _take(self, role: str, fits: Callable[[Column], bool] = lambda _: True) -> Column:
        """The values for a role; null without a field. Several fields make a list."""
        if not (names := self._names(role, fits)):
            return [None] * len(self.lines)
        self._reading.fields[role] = names
        columns = [
            self._columns[x] if role in self._mapped else self._columns.pop(x) for x in names
        ]
        if role in ("time", "call", "return", "node", "error") or names == ["value"]:
            return columns[0]
        columns = [_frozen(one, self.lines) for one in columns]
        if len(columns) == 1:
            return columns[0]
        rows = list(zip(*columns, strict=True))
        if role in ("value", "result"):  # Only a compare-and-set fills the column of the old value.
            rows = [tuple(x for x in row if x is not None) for row in rows]
        return [row if row[1:] else row[0] if row else None for row in rows]

    def _missing(self, problem: str, role: str = "ROLE", row: int = 0) -> BadLineError:
        names = ", ".join(map(named, islice(self._words, 20))) or "none"
        advice = f"--field {role}=NAME reads it from another field (there are: {names})"
        return BadLineError(self.lines[row], f"{problem}; {advice}")

    def events(self, *, has_own_names: bool) -> EventColumns:
        """The events, two for a row that is a whole operation. Raises BadLineError.

        Unless the model `has_own_names`, as a spec has, operations get their usual spelling.
        """
        self._find_mapped()
        process = self._take("process")
        kinds = self._kinds()
        is_whole = "invoke" not in kinds and bool(self._names("call") and self._names("return"))
        if not is_whole and None in kinds:
            self._require_types(self._columns.get("type", []))
            raise self._missing(f"no type: {_NEEDED}", "type", kinds.index(None))
        ends = self._take("return") if is_whole else []
        if is_whole and None in kinds:
            guesses = zip(kinds, ends, self._take("error"), strict=True)
            kinds = [x or ("info" if end is None or error else "ok") for x, end, error in guesses]
            if "info" in kinds:
                self._reading.remarks.append(f"{kinds.count('info'):,} with an unknown outcome")
        for row, one in enumerate(process):
            if one == "nemesis" or one == ":nemesis":
                kinds[row] = "fault"
            elif one is None and "process" in self._reading.fields:
                raise self._missing(f"no process: {_NEEDED}", "process", row)
        counts = [
            kind == "invoke" or kind == "ok" or (is_whole and kind != "fault") for kind in kinds
        ]
        self._read_decimal_values()
        f = self._take("f")
        key = self._take("key")
        value = self._take("value")
        if not has_own_names:
            spelled = {x: _SPELLINGS.get(x.lower(), x.lower()) for x in set(f) if type(x) is str}
            f = list(map(spelled.get, f, f))
        self.responses = {x for x in compress(f, self._columns.pop(RESPONSE, ())) if type(x) is str}
        result = self._take("result", lambda one: self._has_answers(one, kinds, f, value))
        answer = result if "result" in self._reading.fields else value
        time = self._take("call") if is_whole else self._time(counts)
        # An endpoint that is a path may name the key.
        nodes = self._take(
            "node", lambda one: not any(type(x) is str and x[:1] == "/" for x in one)
        )
        node = [x if type(x) in SCALARS else frozen(x, repr) for x in nodes]
        calls = counts if is_whole else [kind == "invoke" for kind in kinds]
        self._name_the_rest(counts, calls, process, kinds)
        fields = self._reading.fields
        self._reading.fields = {role: fields[role] for role in _NAMES if role in fields}
        found = EventColumns(self.lines, process, kinds, f, key, value, node, time)
        if is_whole:
            return self._split(found, ends, answer)
        if answer is not value:
            found.value = [
                y if k == "ok" else x for k, x, y in zip(kinds, value, answer, strict=True)
            ]
        return found

    def _kinds(self) -> Column:
        def fits(column: Column) -> bool:
            if column is self._columns.get("result"):
                return _are_types(column)
            return any(map(_kind, column))

        given = self._take("type", fits)
        self._require_types(given)
        known = {one: _kind(one) for one in set(given)} | {TRUE: "ok", FALSE: "info"}
        return list(map(known.__getitem__, given))

    def _require_types(self, column: Column) -> None:
        column = _frozen(column, self.lines)
        for one in dict.fromkeys(column):
            if _kind(one) is None and one not in (None, TRUE, FALSE):
                problem = f"unknown type {shown(one)} (allowed: invoke, ok, fail, info)"
                raise self._missing(problem, "type", column.index(one))

    def _has_answers(self, column: Column, kinds: Column, f: Column, value: Column) -> bool:
        """False if the answers are under `value`, and the column says something else."""
        rows = list(zip(kinds, f, value, (frozen(x, repr) for x in column), strict=True))
        asked = {(name, given) for kind, name, given, _ in rows if kind == "invoke"}
        told = {(name in ASKING, x) for kind, name, _, x in rows if kind == "ok"}
        same = {x for _, x in told}
        if asked and len(same) == 1 and same.isdisjoint((None, *value)):
            if len(told) > 1:
                return False  # Reads and writes have one answer that nobody wrote, such as 200.
            if self._with_value == len(rows):  # Nothing tells which of the two has the answers.
                self._second_answers.append(column)
                return False
        return not _are_types(column) and not any(
            (name in ASKING and (x is None or _kind(x)))
            or (asked and x != given and (name, given) not in asked)
            for kind, name, given, x in rows
            if kind == "ok" and given is not None
        )

    def _time(self, counts: Sequence[bool]) -> Column:
        """A field of another name than `time` may be a version, unless all events have a time."""

        def fits(column: Column) -> bool:
            if column is self._columns.get("time"):
                return any(one is not None for one in compress(column, counts))
            with suppress(ValueError):
                first = next(compress(column, counts), None)
                time_of(with_point(first) if self._reading.separator else first)
                return None not in compress(column, counts)
            return False

        return self._take("time", fits)

    def _read_decimal_values(self) -> None:
        """Read the decimal commas of values. A table with commas between its cells has none."""
        if self._reading.separator in (None, ","):
            return
        names = [*self._names("value"), *self._names("result")]
        if are_decimals(chain.from_iterable(self._columns[name] for name in names)):
            self._reading.remarks.append("decimal commas in values")
            for name in names:
                self._columns[name] = list(map(decimal_value, self._columns[name]))

    def _name_the_rest(
        self, counts: Sequence[bool], calls: Sequence[bool], process: Column, kinds: Column
    ) -> None:
        """Sort out the fields without a role. Any that varies may be a key, a time or an answer."""
        reading = self._reading
        has_times = bool(reading.fields.keys() & {"time", "return"})
        read = set(chain.from_iterable(reading.fields.values()))
        for name, column in self._columns.items():
            values = list(compress(column, counts))
            word = self._words[name]
            if name in read:
                continue
            if word in _COUNTING and {int}.issuperset(map(type, values)):
                files = (line // NEXT_FILE for line in self.lines)
                owners = repeat(None) if word == "index" else process
                numbers = list(compress(zip(files, owners, column, strict=False), calls))
                is_idle = len(set(numbers)) == len(numbers) or len(set(values)) == 1
                is_idle = is_idle and (has_times or values == sorted(values))
            elif word.startswith("elapsed"):  # If calls have it too, it may be the clock.
                is_idle = has_times or not any(compress(column, calls))
            elif word in _NAMES["error"]:
                is_idle = not any(compress(column, (kind in ("invoke", "ok") for kind in kinds)))
            else:
                is_same = not values or values.count(values[0]) == len(values)
                has_value = bool(reading.fields.keys() & {"value", "result"})
                is_same = is_same and not any(x is False or x is FALSE for x in values[:1])
                is_idle = word.startswith(_REMARKS) or (is_same and (has_value or not any(values)))
            is_idle = is_idle and not any(column is one for one in self._second_answers)
            is_idle = is_idle or name in self._mapped.get("ignore", ())
            (reading.ignored if is_idle else reading.unread).append(name)
        if reading.unread and not reading.fields.keys() & {"value", "result"}:
            name = named(reading.unread[0])  # Without values, all would agree on null.
            advice = f"--field value={name} reads it from there, --field ignore={name} does not"
            raise BadLineError(self.lines[0], f"no value, but a field {name}: {advice}")

    def _split(self, whole: EventColumns, ends: Column, answers: Column) -> EventColumns:
        """Two events for each operation, in the order of each process."""
        for row, kind in enumerate(whole.type):
            if whole.time[row] is None or (kind == "ok" and ends[row] is None):
                role = "call" if whole.time[row] is None else "return"
                raise self._missing(f"no time of the {role}", role, row)
        ends = [end if kind == "ok" else None for kind, end in zip(whole.type, ends, strict=True)]
        both = with_decimal_points(
            whole.time + ends, [*whole.line] * 2, self._reading, self.omissions
        )
        endings = (_ending(self._reading.fields[role][0]) for role in ("call", "return"))
        units = [_NANOSECONDS.get(one[2], 0) if one else 0 for one in endings]
        if all(units) and units[0] != units[1]:
            both = parsed_times(both, [*whole.line] * 2, self._budget, [])
            both = [x and time_of(x) * units[at >= len(ends)] for at, x in enumerate(both)]
        both = parsed_times(both, [*whole.line] * 2, self._budget, self.omissions)
        calls = both[: len(ends)]
        ends = both[len(ends) :]
        ranks = [(call, end not in (None, call)) for call, end in zip(calls, ends, strict=True)]
        rows = sorted(range(len(calls)), key=ranks.__getitem__)
        named_rows = (x for x in rows if whole.process[x] is not None)
        kinds = [x if x == "fault" else "invoke" for x in whole.type]
        owners = [(x // NEXT_FILE, one) for x, one in zip(whole.line, whole.process, strict=True)]
        if (tied := ambiguous_row(named_rows, ranks, owners, kinds)) is not None:
            raise BadLineError(whole.line[tied], AMBIGUOUS)
        events = []
        for row in self._budget.each(rows):
            line = whole.line[row]
            kind = whole.type[row]
            f = whole.f[row]
            value = whole.value[row]
            process = row if whole.process[row] is None else whole.process[row]
            end = calls[row] if ends[row] is None else ends[row]
            if end < calls[row]:
                raise BadLineError(line, "the return is before the call: if none came, write null")
            key = whole.key[row]
            node = whole.node[row]
            if kind != "fault":
                given = None if answers is whole.value and f in ASKING else value
                events.append((line, process, "invoke", f, key, given, node, calls[row]))
            events.append(
                (line, process, kind, f, key, answers[row] if kind == "ok" else value, node, end)
            )
        return EventColumns(*map(list, zip(*events, strict=True)))


def _are_types(column: Column) -> bool:
    return any(map(_kind, column)) and all(one is None or _kind(one) for one in column)


def with_decimal_points(
    times: Column, lines: Sequence[int], reading: HistoryReading, doubts: list[Omission]
) -> Column:
    """The times of a table without decimal commas, which it remarks on. Raises BadLineError."""
    if reading.separator == ";" and (unlike := grouped_by_points(times)):
        doubts.append(Variant.MIXED_TIMES.of(" and ".join(map(str, unlike))))
    if not reading.separator or not any(map(has_comma, times)):
        return times
    reading.remarks.append("decimal commas in times")
    return times_with_points(times, lines)


def parsed_times(
    column: Column, lines: Sequence[int], budget: HistoryBudget, doubts: list[Omission]
) -> Column:
    """The times of a column as numbers, or None; it may add a doubt. Raises BadLineError."""
    found = _numbers(column, lines, budget)
    if unlike := unlike_times(column, found):
        doubts.append(Variant.MIXED_TIMES.of(" and ".join(shown(frozen(x, str)) for x in unlike)))
    return found


def _numbers(column: Column, lines: Sequence[int], budget: HistoryBudget) -> Column:
    kinds = set(map(type, column)) - {type(None)}
    if kinds <= {int} or (kinds <= {int, float} and all(x == x for x in column)):
        return column
    found: Column = []
    try:
        found.extend(None if one is None else time_of(one) for one in budget.each(column))
    except ValueError:
        problem = (
            f"the time {shown(frozen(column[len(found)], repr))} is no number, date or duration"
        )
        raise BadLineError(
            lines[len(found)], f"{problem}, as in 1.5, 2024-05-01T12:00:00Z or 3ms"
        ) from None
    return found
