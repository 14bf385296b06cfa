"""Reads EDN as Clojure prints it. Keywords and symbols become text, and tags are dropped."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from typing import Any

from .values import FALSE, TRUE, StrictEqualityValue, float_of, frozen

_WORD = r'[^\s,;"()\[\]{}\\]'
_REST_OF_TEXT = re.compile(r'(?:[^"\\]++|\\.)*+"', re.DOTALL)
_TOKEN = re.compile(
    rf'#?"{_REST_OF_TEXT.pattern}|;.*|#_|#\{{|[()\[\]{{}}]|\\.{_WORD}*|#?".*|{_WORD}+|\\', re.DOTALL
)
_PLAIN = re.compile(r"\s*+(?:#[a-z][\w.]*+ ?)?(\{[^\\#;()]*\})[\s,]*")
_KEYWORD = re.compile(r":([a-zA-Z0-9_\-?!*+./:]++)")
_AS_JSON = (
    *((f"{sign} ", sign) for sign in "[{"),
    *((f" {sign}", sign) for sign in "]}"),
    *((f"{sign}nil", f"{sign}null") for sign in " [{"),
    *((" ", ","), ("}", "]}")),
)
_INTEGER = re.compile(r"[+-]?[0-9]{1,4000}N?")
_FLOAT = re.compile(r"[+-]?[0-9]+(\.[0-9]*)?([eE][+-]?[0-9]+)?M?")
_CLOSERS = {"(": ")", "[": "]", "{": "}", "#{": "}"}
_CONSTANTS = {"nil": None, "true": TRUE, "false": FALSE, "##NaN": StrictEqualityValue.NAN}
_DEEPEST = 100
_DISCARD = object()


class BadLineError(ValueError):
    """A line that cannot be read. It is `cut` if the file ends in the middle of its event."""

    def __init__(self, line: int, message: str, *, cut: bool = False) -> None:
        super().__init__(message)
        self.line = line
        self.cut = cut


def _atom(token: str) -> Any:
    if token.isdigit() and token.isascii() and len(token) < 100:
        return int(token)
    if token[0] == '"':
        return json.loads(token, strict=False) if "\\" in token else token[1:-1]
    if token[0] in ":\\":
        return token[1:]
    if _INTEGER.fullmatch(token):
        return int(token.removesuffix("N"))
    if len(token) < 100 and _FLOAT.fullmatch(token):
        return float_of(token.removesuffix("M"))
    return _CONSTANTS.get(token, token)


def _map_of(holder: dict[str, list[Any]]) -> dict[Any, Any]:
    """The map of the keys and values that alternate under the empty key. Raises ValueError."""
    items = holder[""]
    found = dict(zip(items[::2], items[1::2], strict=True))
    if 2 * len(found) < len(items):
        raise ValueError("a map has a key twice")
    return found


def _translated(lines: Sequence[str]) -> list[Any] | None:
    """The map of each plain line, by way of JSON, whose parser is ten times as fast; or None.

    The commas that JSON needs are put in, and `{a b}` becomes `{"":[a,b]}`. Whatever else the
    lines hold is no JSON afterwards.
    """
    pieces = " ".join(lines).split('"')
    text = '"%s"'.join(pieces[::2]).replace(",", " ").replace("  ", " ")
    if not len(pieces) % 2 or text.count("%") != len(pieces) // 2 or "null" in text:
        return None
    if "  " in text or "\t" in text:
        text = " ".join(text.split())
    for old, new in _AS_JSON:
        text = text.replace(old, new)
    text = '"'.join(_KEYWORD.split(text)).replace("{", '{"":[')
    text = text % tuple(pieces[1::2]) if pieces[1:] else text
    try:
        found: list[Any] = json.loads(
            f"[{text}]", object_hook=_map_of, parse_constant=int, parse_float=float_of, strict=False
        )
    except (ValueError, TypeError, RecursionError):
        return None
    return found if len(found) == len(lines) else None


def _with_maps(lines: Iterable[str]) -> Iterator[tuple[str, Any]]:
    """Each line, with its map if it is a plain one, and otherwise None."""
    lines = iter(lines)
    while block := list(islice(lines, 200)):
        plain = [found and found[1] for found in map(_PLAIN.fullmatch, block)]
        maps = iter(_translated(list(filter(None, plain))) or ())
        yield from zip(block, [one and next(maps, None) for one in plain], strict=True)


class _EdnParser:
    """The collections that are open, innermost last: bracket, line and items."""

    def __init__(self) -> None:
        self.open: list[tuple[str, int, list[Any]]] = [("", 0, [])]

    def take(self, token: str, line: int) -> None:
        """Read one token. Raises ValueError."""
        if token in _CLOSERS:
            if len(self.open) > _DEEPEST:
                raise ValueError(f"nested more than {_DEEPEST} deep")
            self.open.append((token, line, []))
        elif token in ")]}":
            bracket, _, items = self.open[-1]
            if _CLOSERS.get(bracket) != token or (items and items[-1] is _DISCARD):
                raise ValueError(f"unexpected {token}")
            value = _collection(bracket, items)
            self.open.pop()
            self._add(value)
        elif token == "#_":
            self.open[-1][2].append(_DISCARD)
        elif token[0] not in ";#" or token.startswith(("##", '#"', "#'")):
            self._add(_atom(token))

    def _add(self, value: Any) -> None:
        items = self.open[-1][2]
        if items and items[-1] is _DISCARD:
            items.pop()
        else:
            items.append(value)


def _collection(bracket: str, items: list[Any]) -> Any:
    if bracket != "{":
        return (frozenset if bracket == "#{" else tuple)(map(frozen, items))
    if len(items) % 2:
        raise ValueError("a map has a key without a value")
    items[::2] = map(frozen, items[::2])
    return _map_of({"": items})


def _is_unfinished(token: str) -> bool:
    quoted = token.startswith(('"', '#"'))
    return quoted and not _REST_OF_TEXT.fullmatch(token, token.index('"') + 1)


def first_value(text: str) -> Any:
    """The value that a text begins with. Raises ValueError."""
    parser = _EdnParser()
    values = parser.open[0][2]
    for token in _TOKEN.finditer(text):
        if _is_unfinished(token[0]):
            break
        parser.take(token[0], 0)
        if values and values[-1] is not _DISCARD:
            return frozen(values[0])
    raise ValueError("a value is missing, or does not end")


def events(lines: Iterable[str]) -> Iterator[tuple[int, Any]]:
    """The forms of a file or of lists around them, with their first lines. Raises BadLineError."""
    parser = _EdnParser()
    stack = parser.open
    text = list[str]()  # a string that goes on in the next line
    level = 1  # of the stack between two events
    begun = 0
    latest = 0
    number = 0
    for number, (line, plain) in enumerate(_with_maps(lines), 1):
        between = len(stack) == level and not text and not stack[-1][2]
        if between and plain is not None:
            yield number, plain
            continue
        begun = number if between else begun
        latest = number if line.lstrip().startswith("{") else latest
        if text and not _REST_OF_TEXT.match(line):
            text.append(line)
            continue
        whole = "\n".join([*text, line])
        text = []
        for token in (one[0] for one in _TOKEN.finditer(whole)):
            if _is_unfinished(token):
                text = [token]
                break
            if len(stack) == level:
                begun = number
                level += level == 1 and token in ("[", "(") and not stack[0][2]
            try:
                parser.take(token, number)
            except ValueError as error:
                inside = f", in the event that begins in line {begun}" if begun < number else ""
                raise BadLineError(number, f"not EDN: {error}{inside}") from None
            if len(stack) < level:
                level = 1
                stack[0][2][:] = ()
            elif len(stack) == level and (items := stack[-1][2]) and items[-1] is not _DISCARD:
                yield begun, items.pop()
    if len(stack) > level or text:
        # If further events follow, a bracket is missing: leaving it out would lose them all.
        raise BadLineError(begun, "this event does not end", cut=latest <= begun)
    if level > 1:
        bracket, opened, _ = stack[1]
        raise BadLineError(number, f"the {bracket} of line {opened} is not closed", cut=True)
