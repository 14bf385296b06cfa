"""Reads a history from a file: JSON, EDN, CSV or Jepsen's log, known by how it begins."""

from __future__ import annotations

import csv
import json
import re
import sys
from collections.abc import Collection, Generator, Iterable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from functools import lru_cache
from itertools import chain, count, islice
from os import PathLike, fspath
from typing import Any, NamedTuple, TextIO, cast

from quorate.support.compression import unpacked
from quorate.support.errors import UsageError
from quorate.support.files import decoded
from quorate.support.omissions import OmissionKind

from . import edn
from .edn import BadLineError
from .fields import Event, Fields, HistoryReading, is_type, is_usual_name, mapped_names
from .history import NEXT_FILE, History
from .limits import HistoryBudget
from .values import float_of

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
_FORMS = "JSON, EDN, CSV with a header, or Jepsen's log; also in gzip or zstd"
_NO_EVENT = f"not an event (allowed: {_FORMS})"
_NAMES = re.compile(r'"?[^\W\d]?[\w :.@-]{0,60}+"?([,;\t|])(?: ?"?[\w :.@-]{1,60}+"?\1?){2,}+')
_ABOVE_CSV = re.compile(r'#|"?sep=."?\s*$|[\s,;|]*$')
_NUMBER = re.compile(r"[+-]?\d[\d.,]*")
_MOST_ABOVE = 50
_LONGEST_HEADER = 4000
_BLANK = re.compile(r"[\s,]*+")
_CELLS = {"": None, "nil": None, "None": None, "NULL": None, "True": True, "False": False}
_CELLS |= {"TRUE": True, "FALSE": False}

File = str | PathLike[str]


def read_history(
    file: File | Sequence[File],
    history: History,
    budget: HistoryBudget,
    *,
    order: str | None = None,
    drop_cut_line: bool = False,
    fields: Fields | None = None,
    actions: Collection[str] | None = (),
) -> None:
    """Fill a history from a file, the files of one run, or stdin for `-`.

    Raises UsageError, LimitReached.

    The files of one run must name their fields alike, and are merged by time unless `order` is
    `lines`. A process is taken to be the same in all of them, as long as its calls and answers fit
    together. If each file is one client, ignore the field `process`.
    """
    files = [file] if isinstance(file, str | PathLike) else file
    names = ["stdin" if one == "-" else fspath(one) for one in files]
    history.name = " + ".join(names) if len(names) < 4 else f"{names[0]} + {len(names) - 1} more"
    if len(names) > 1:
        history.files = names
        order = order or "time"
    forms: dict[str, None] = {}
    reading = history.reading = HistoryReading()
    mapped = set(chain.from_iterable(mapped_names(fields).values()))

    def events() -> Generator[Event, None, None]:
        for at, (one, name) in enumerate(zip(files, names, strict=True)):
            with _opened(one, name) as (text, packing):
                try:
                    form, found = _events(_LineReader(text, budget), reading, mapped)
                    forms[form + packing] = None
                    reading.form = " and ".join(forms)
                    yield from ((at * NEXT_FILE + n, x) for n, x in found) if at else found
                except BadLineError as error:
                    _leave_out(history, error, at, drop=drop_cut_line)

    with closing(events()) as every:
        history.fill(every, budget, order, fields=fields, actions=actions)
    if not history.lines:
        raise UsageError(f"{history.name}: no line is an event (allowed: {_FORMS})")


@contextmanager
def _opened(file: File, name: str) -> Iterator[tuple[TextIO, str]]:
    """The text of a file, and the words for its compression. Raises UsageError."""
    try:
        with ExitStack() as stack:
            raw = sys.stdin.buffer if file == "-" else stack.enter_context(open(file, "rb"))
            content, compression = stack.enter_context(unpacked(raw))
            text = stack.enter_context(decoded(content, keep_stray=True))
            yield text, f" in {compression}" if compression else ""
    except OSError as error:
        raise UsageError(f"{name}: {error.strerror or error}") from None
    except UnicodeError as error:
        raise UsageError(f"{name}: not a text: {error}") from None


class _LineReader:
    """The lines of a stream, in blocks."""

    def __init__(self, file: TextIO, budget: HistoryBudget) -> None:
        self._file = file
        self._budget = budget
        self.unended = 0
        """The number of the last line, once it is read, if it has no end."""

    def blocks(self) -> Iterator[list[str]]:
        """The lines, without their ends. Raises BadLineError."""
        rest = list[str]()
        done = 0
        while block := self._file.read(_BLOCK):
            self._budget.check(2 * _BLOCK * len(rest))
            found = _NO_TEXT.search(block) if "\0" in block or not block.isascii() else None
            if found and (len(block) == _BLOCK or not _TORN.fullmatch(block, found.start())):
                line = done + 1 + block.count("\n", 0, found.start())
                raise BadLineError(line, f"not a text in UTF-8 (allowed: {_FORMS})")
            lines = block.split("\n")
            if len(lines) > 1:
                lines[0] = "".join([*rest, lines[0]])
                rest = []
            rest.append(lines.pop())
            if len(rest) * _BLOCK > _LONGEST:
                raise BadLineError(done + 1, f"longer than {_LONGEST // 10**6} MB")
            done += len(lines)
            yield lines
        if (last := "".join(rest)).strip():
            self.unended = done + 1
            yield [last]


def _leave_out(history: History, error: BadLineError, file: int, *, drop: bool) -> None:
    """Note a line that is cut off, if it may be dropped. Raises UsageError."""
    place = file * NEXT_FILE + error.line
    if not error.cut:
        raise history.error(place, str(error)) from None
    if not drop:
        advice = "--drop-cut-line leaves out what is unfinished"
        raise history.error(place, f"the file is cut off: {error}; {advice}") from None
    which = f" of {history.files[file]}" if history.files else ""
    history.omissions.append(OmissionKind.CUT_LINE.of(f"{error.line}{which}"))


def _events(
    lines: _LineReader, reading: HistoryReading, mapped: Collection[str]
) -> tuple[str, Iterator[Event]]:
    """The name of a file's form, and its events."""
    blocks = lines.blocks()
    first = []
    start = ""
    for block in blocks:
        first += block
        text = "\n".join(first)
        if len(start := _COMMENTS.sub("", text, count=1)[:1000]) > 100:
            break
    blocks = chain([first], blocks)
    if re.match(r'\[\s*\{\s*"|\{\s*\n\s*"', start):
        return "JSON", _json_document("\n".join(chain.from_iterable(blocks)))
    if re.match(r"""\{\s*["']""", start):
        return "JSON lines", _json(blocks)
    header = _find_header(first, mapped)
    if header and any(map(_LOGGED.search, [start, *first] if header.above else [start])):
        header = None
    # Rows with an empty first cell look like comments of EDN, and a title may look like a tag.
    is_table = header and header.known and "{" not in start
    if not is_table and re.match(r"[\[(]?\s*(\{|;|#[\w._]|[\])]|$)", start):
        return "EDN", edn.events(chain.from_iterable(blocks))
    has_map = re.search(r'^\{(":?|:)(process|type|index)', start, re.MULTILINE)
    if has_map and not _LOGGED.search(start):
        raise BadLineError(1 + next(at for at, one in enumerate(first) if one.strip()), _NO_EVENT)
    if header:
        if reading.separator in (None, ","):
            reading.separator = header.separator
        if title := _title_lines(first, header):
            where = f"lines {title[0]}-{title[-1]}" if title[1:] else f"line {title[0]}"
            if (remark := f"a title in {where}") not in reading.remarks:
                reading.remarks.append(remark)
        below = islice(_untorn(blocks), header.above, None)
        return "CSV", _csv(below, header.above, header.separator, lines)
    return "Jepsen's log", _logged(_untorn(blocks), lines)


def _untorn(blocks: Iterable[list[str]]) -> Iterator[str]:
    """The lines of a form without closing brackets, in which half a value would pass for one."""
    for number, line in enumerate(chain.from_iterable(blocks), 1):
        if _TORN.match(line[-1:]):
            raise BadLineError(number, "it ends within a character", cut=True)
        yield line


def _json_document(text: str) -> Iterator[Event]:
    """The objects in a list, or one after the other, however they are spread over lines."""
    decode = json.JSONDecoder(parse_float=float_of).raw_decode
    line = 1
    counted = 0
    at = 0
    is_open = False
    while (at := cast(re.Match[str], _BLANK.match(text, at)).end()) < len(text):
        line = line + text.count("\n", counted, at)
        counted = at
        if text[at] == "[]"[is_open]:
            is_open = not is_open
            at = at + 1
            continue
        try:
            event, at = decode(text, at)
        except json.JSONDecodeError as error:
            # Only a word, a number or a string that the end has cut can stand behind the error.
            cut = bool(re.fullmatch(r'(?:"(?:[^"\\]|\\.?)*+|[\\\w.+-]*+)\s*', text[error.pos :]))
            said = error.msg.removesuffix(" at").removesuffix(" starting")
            raise BadLineError(
                line if cut else error.lineno, f"not JSON ({said})", cut=cut
            ) from None
        except (ValueError, RecursionError):
            raise BadLineError(line, "not JSON (a value is too large)") from None
        yield line, event
    if is_open:
        raise BadLineError(line, "the list is not closed", cut=True)


class _Header(NamedTuple):
    """The number of lines above a header, and its cells. `known` of them are names of roles."""

    above: int
    separator: str
    cells: Sequence[str] = ()
    known: int = 0


def _find_header(lines: Sequence[str], mapped: Collection[str]) -> _Header | None:
    """The line with the most usual or `mapped` names, or else a first line of any names."""
    places = [at for at, line in enumerate(lines) if not _ABOVE_CSV.match(line)][:_MOST_ABOVE]
    best: _Header | None = None
    for at in places:
        if best and _is_row(lines[at], best):
            break
        for header in _possible_headers(at, lines[at], mapped):
            if header.known > (best.known if best else 1):
                best = header
    if best or not places:
        return best
    names = _NAMES.fullmatch(lines[places[0]].strip()[:_LONGEST_HEADER])
    return _Header(places[0], names[1]) if names else None


def _title_lines(lines: Sequence[str], header: _Header) -> list[int]:
    """The numbers of the lines of text above a header. Raises BadLineError for a row there."""
    found = [at + 1 for at in range(header.above) if not _ABOVE_CSV.match(lines[at])]
    for number in found:
        if _is_row(lines[number - 1], header):
            problem = f"a row above the header of line {header.above + 1}"
            raise BadLineError(number, f"{problem}: move it down, or begin it with # if it is none")
    return found


def _possible_headers(at: int, line: str, mapped: Collection[str]) -> Iterator[_Header]:
    for separator in ",;\t|":
        cells = _cells(line, separator)
        names = {cell for cell in cells if cell in mapped or is_usual_name(cell)}
        # A list or map of another form has commas too.
        if len(cells) > 2 and not any(sign in line for sign in "{}"):
            yield _Header(at, separator, cells, len(names))


def _cells(line: str, separator: str) -> list[str]:
    with suppress(csv.Error):
        row = next(csv.reader([line[:_LONGEST_HEADER]], delimiter=separator, skipinitialspace=True))
        return [cell.strip() for cell in row]
    return []


def _is_row(line: str, header: _Header) -> bool:
    """True if a line may be an event: it is as wide as the header, with a type or two times."""
    cells = _cells(line, header.separator)
    filled = list(filter(None, cells))
    is_wide = len(cells) == len(header.cells) and len(filled) > 2
    if not is_wide or all(map(is_usual_name, filled)):
        return False
    return any(map(is_type, filled)) or sum(bool(_NUMBER.match(cell)) for cell in filled) > 1


def _csv(lines: Iterable[str], above: int, delimiter: str, source: _LineReader) -> Iterator[Event]:
    """The rows below a header, which has some lines `above` it. An empty cell is null."""
    csv.field_size_limit(max(csv.field_size_limit(), _LONGEST))
    ended = (line + "\n" for line in lines)
    rows = csv.reader(ended, delimiter=delimiter, skipinitialspace=True, strict=True)
    header = list[str]()
    line = above
    try:
        for row in rows:
            begun = line + 1
            line = above + rows.line_num
            cells = [one.strip() for one in row]
            if not any(cells) or cells == header:  # Files that are joined repeat their header.
                continue
            if not header:
                header = cells
                names = _column_names(header)
                if len(set(names)) < len(names):
                    raise BadLineError(begun, "the header has a name twice")
            elif len(cells) == len(header):
                yield begun, dict(zip(names, map(_cell, cells), strict=True))
            else:
                problem = f"{len(cells)} cells, but the header has {len(header)}"
                cut = line == source.unended and len(cells) < len(header)
                raise BadLineError(begun, problem, cut=cut)
    except csv.Error as error:
        cut = line + 1 == source.unended
        raise BadLineError(line + 1, f"not CSV ({error})", cut=cut) from None


def _column_names(header: list[str]) -> list[str]:
    """The names of a header. Spreadsheets leave several columns without one."""
    if header.count("") < 2:
        return header
    return [name or f"column {number}" for number, name in enumerate(header, 1)]


@lru_cache(maxsize=4096)
def _cell(text: str) -> Any:
    """The value of a cell: JSON, a list of EDN, or else text, as is a number that would change.

    So `1.50` stays text, and the text `1` is written with quotes, which CSV doubles.
    """
    if text in _CELLS:
        return _CELLS[text]
    with suppress(ValueError, RecursionError):
        value = json.loads(text)
        return value if type(value) is not float or repr(value) == text else text
    with suppress(ValueError):
        return edn.first_value(text) if text[0] + text[-1] == "[]" else text
    return text


def _json(blocks: Iterator[list[str]]) -> Iterator[Event]:
    number = 1
    for block in blocks:
        try:  # One call for all lines takes a quarter of the time.
            found = json.loads(f"[{','.join(block)}]", parse_float=float_of)
        except (ValueError, RecursionError):
            found = []
        if len(found) == len(block):
            yield from zip(count(number), found)
        else:
            for at, line in enumerate(block):
                try:
                    if line.strip():
                        yield number + at, json.loads(line.lstrip("\ufeff"), parse_float=float_of)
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
    value_of = lru_cache(10_000)(edn.first_value)
    seen = False
    for number, line in enumerate(lines, 1):
        found = _LOGGED.search(line)
        last = number == source.unended
        if found is None:
            if (last and seen) or _LIKE_LOGGED.search(line):
                raise BadLineError(number, _LOG_FORM, cut=last)
            continue
        process, kind, f, text = found.groups()
        try:
            value = _fault(text) if process == ":nemesis" else value_of(text)
        except ValueError as error:
            raise BadLineError(number, f"{error}: {_LOG_FORM}", cut=last) from None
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
