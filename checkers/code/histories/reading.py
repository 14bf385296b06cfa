"""Reads a history from a file: JSON lines, EDN or Jepsen's log, known by their first line."""

from __future__ import annotations

import io
import json
import re
import sys
from collections.abc import Iterable, Iterator
from contextlib import ExitStack
from itertools import chain, count
from os import PathLike, fspath
from typing import Any, TextIO

from ....support.errors import UsageError
from ....support.files import decoded
from ....support.omissions import OmissionKind
from . import edn
from .edn import BadLineError
from .history import Event, History
from .limits import HistoryBudget

_BLOCK = 1 << 18
_LONGEST = 200_000_000
_NO_TEXT = re.compile("[\0\udc80-\udcff]")
_TORN = re.compile("[\udc80-\udcff]{1,3}")  # the start of a character, at the end of a file
_COMMENTS = re.compile(r"(?:\s++|;[^\n]*+)*+")
_LOGGED = re.compile(r"(?<!\S)(\d{1,18}|:nemesis)\s+:(invoke|ok|fail|info)\s+:?(\S+)\s*(.*)")
_LIKE_LOGGED = re.compile(
    r"(?:^\s*|jepsen\.(?:util|print)(?: -|:)?\s+)(?:\d+|:nemesis)\s+:|:invoke\s+:\w+\t"
)
_LOG_FORM = "a line of a log ends in process, :type, :f and value, as in `0 :invoke :write 3`"
_FORMS = "JSON lines or EDN maps with process, type, f and value, or Jepsen's log"
_NO_EVENT = f"not an event (allowed: {_FORMS})"


def read_history(
    file: str | PathLike[str],
    history: History,
    budget: HistoryBudget,
    *,
    order: str | None = None,
    drop_cut_line: bool = False,
) -> None:
    """Fill a history from a file, or from stdin for `-`. Raises UsageError, LimitReached."""
    history.name = "stdin" if file == "-" else fspath(file)
    try:
        with ExitStack() as stack:
            raw = sys.stdin.buffer if file == "-" else stack.enter_context(open(file, "rb"))
            text = stack.enter_context(decoded(raw))
            assert isinstance(text, io.TextIOWrapper)
            text.reconfigure(errors="surrogateescape")
            events = _until_cut(history, _LineReader(text, budget), drop_cut_line)
            history.fill(events, budget, order)
    except OSError as error:
        raise UsageError(f"{history.name}: {error.strerror or error}") from None
    except UnicodeError as error:
        raise UsageError(f"{history.name}: not a text: {error}") from None
    if not history.lines:
        raise UsageError(f"{history.name}: no line is an event (allowed: {_FORMS})")


class _LineReader:
    """The lines of a stream, in blocks."""

    def __init__(self, file: TextIO, budget: HistoryBudget) -> None:
        self._file, self._budget = file, budget
        self.unended = 0
        """The number of the last line, once it is read, if it has no end."""

    def blocks(self) -> Iterator[list[str]]:
        """The lines, without their ends. Raises BadLineError."""
        rest, done = list[str](), 0
        while block := self._file.read(_BLOCK):
            self._budget.check(2 * _BLOCK * len(rest))
            found = _NO_TEXT.search(block) if "\0" in block or not block.isascii() else None
            if found and (len(block) == _BLOCK or not _TORN.fullmatch(block, found.start())):
                line = done + 1 + block.count("\n", 0, found.start())
                raise BadLineError(line, f"not a text in UTF-8 (allowed: {_FORMS})")
            lines = block.split("\n")
            if len(lines) > 1:
                lines[0], rest = "".join([*rest, lines[0]]), []
            rest.append(lines.pop())
            if len(rest) * _BLOCK > _LONGEST:
                raise BadLineError(done + 1, f"longer than {_LONGEST // 10**6} MB")
            done += len(lines)
            yield lines
        if (last := "".join(rest)).strip():
            self.unended = done + 1
            yield [last]


def _until_cut(history: History, lines: _LineReader, drop: bool) -> Iterator[Event]:
    try:
        yield from _events(lines)
    except BadLineError as error:
        if not error.cut:
            raise history.error(error.line, str(error)) from None
        if not drop:
            advice = "--drop-cut-line leaves out what is unfinished"
            raise history.error(error.line, f"the file is cut off: {error}; {advice}") from None
        history.omissions.append(OmissionKind.CUT_LINE.of(str(error.line)))


def _events(lines: _LineReader) -> Iterator[Event]:
    blocks, first, start = lines.blocks(), [], ""
    for block in blocks:
        first += block
        text = "\n".join(first)
        if len(start := _COMMENTS.sub("", text, count=1)[:1000]) > 100:
            break
    blocks = chain([first], blocks)
    if re.match(r'\[\s*\{\s*"|\{\s*\n\s*"', start):
        raise BadLineError(1, "JSON needs one event a line, as `jq -c` writes (`.[]` for a list)")
    if re.match(r"""\{\s*["']""", start):
        return _json(blocks)
    if re.match(r"[\[(]?\s*(\{|;|#[\w._]|[\])]|$)", start):
        return edn.events(chain.from_iterable(blocks))
    has_map = re.search(r'^\{(":?|:)(process|type|index)', start, re.MULTILINE)
    if has_map and not _LOGGED.search(start):
        raise BadLineError(1 + next(at for at, one in enumerate(first) if one.strip()), _NO_EVENT)
    return _logged(chain.from_iterable(blocks), lines)


def _json(blocks: Iterator[list[str]]) -> Iterator[Event]:
    number = 1
    for block in blocks:
        try:  # One call for all lines takes a quarter of the time.
            found = json.loads(f"[{','.join(block)}]")
        except (ValueError, RecursionError):
            found = []
        if len(found) == len(block):
            yield from zip(count(number), found)
        else:
            for at, line in enumerate(block):
                try:
                    if line.strip():
                        yield number + at, json.loads(line.lstrip("\ufeff"))
                except (ValueError, RecursionError) as error:
                    rest = chain(block[at + 1 :], chain.from_iterable(blocks))
                    is_closed = line.rstrip()[-1] == "}" and line.count("{") == line.count("}")
                    cut = line.lstrip()[0] == "{" and not (any(map(str.strip, rest)) or is_closed)
                    said = getattr(error, "msg", "a value is too large")
                    said = said.removesuffix(" at").removesuffix(" starting")
                    problem = f"not JSON ({said})" + ("" if cut else ": each line is one object")
                    raise BadLineError(number + at, problem, cut=cut) from None
        number += len(block)


def _logged(lines: Iterable[str], source: _LineReader) -> Iterator[Event]:
    """The events in a log. Its other lines are passed over."""
    known: dict[str, Any] = {}
    seen = False
    for number, line in enumerate(lines, 1):
        found, last = _LOGGED.search(line), number == source.unended
        if found is None:
            if (last and seen) or _LIKE_LOGGED.search(line):
                raise BadLineError(number, _LOG_FORM, cut=last)
            continue
        process, kind, f, text = found.groups()
        if process == ":nemesis":
            value = _fault(text)
        else:
            if len(known) > 10_000:
                known.clear()
            value = known[text] if text in known else _logged_value(number, text, cut=last)
            known[text] = value
        # Nothing shows whether `12` was `123`.
        ends_in_answer = last and kind == "ok" and f != "write"
        if ends_in_answer and re.fullmatch(r"(?!nil|true|false)\S*\w", text):
            problem = "without a newline, the last value may be too short"
            raise BadLineError(number, problem, cut=True)
        seen = True
        who = process if process == ":nemesis" else int(process)
        yield number, {"process": who, "type": kind, "f": f, "value": value}


def _fault(text: str) -> Any:
    """The value of a line of the nemesis, which may be any text."""
    if text == "nil":
        return None
    return text[1:-1] if re.fullmatch(r'"[^"]*"', text) else text


def _logged_value(number: int, text: str, *, cut: bool) -> Any:
    try:
        return edn.first_value(text)
    except ValueError as error:
        raise BadLineError(number, f"{error}: {_LOG_FORM}", cut=cut) from None
