"""Reads EDN as Clojure prints it. Keywords and symbols become text, and tags are dropped."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator
from functools import lru_cache
from typing import Any

from .values import FALSE, TRUE, StrictEqualityValue, frozen

_WORD = r'[^\s,;"()\[\]{}\\]'
_REST_OF_TEXT = re.compile(r'(?:[^"\\]++|\\.)*+"', re.DOTALL)
_TOKEN = re.compile(
    rf'#?"{_REST_OF_TEXT.pattern}|;.*|#_|#\{{|[()\[\]{{}}]|\\.{_WORD}*|#?".*|{_WORD}+|\\', re.DOTALL
)
_SIMPLE = r'([\w:+\-.]++|"[^"\\]*+"|\[[\w:+\-. ]*+\])'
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
        self.line, self.cut = line, cut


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
        return float(token.removesuffix("M"))
    return _CONSTANTS.get(token, token)


class _EdnAtomCache(dict[str, Any]):
    """The values of texts that match `_SIMPLE`. Most of them come again and again."""

    def __missing__(self, text: str) -> Any:
        if 2 < len(text) < 20 and text.isdigit() and text.isascii():
            return int(text)
        if len(self) > 10_000:
            self.clear()
        value = tuple(map(_atom, text[1:-1].split())) if text[0] == "[" else _atom(text)
        self[text] = value
        return value


@lru_cache(maxsize=64)
def _shape(keys: tuple[Any, ...]) -> re.Pattern[str] | None:
    """The pattern of a line that is one map with these keys and simple values."""
    if len(keys) > 12 or not all(isinstance(one, str) and one.isidentifier() for one in keys):
        return None
    return re.compile(r" ?\{" + ",? ".join(f":{one} {_SIMPLE}" for one in keys) + r"\}\s*")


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
    found = dict(zip(map(frozen, items[::2]), items[1::2], strict=True))
    if 2 * len(found) < len(items):
        raise ValueError("a map has a key twice")
    return found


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
    parser, simple = _EdnParser(), _EdnAtomCache().__getitem__
    stack, text = parser.open, list[str]()  # `text` is a string that goes on in the next line
    level = 1  # of the stack between two events
    shape, keys, begun, latest, number = None, (), 0, 0, 0
    for number, line in enumerate(lines, 1):
        between = len(stack) == level and not text and not stack[-1][2]
        if between and shape and (found := shape.fullmatch(line)):
            yield number, dict(zip(keys, map(simple, found.groups()), strict=False))
            continue
        begun = number if between else begun
        latest = number if line.lstrip().startswith("{") else latest
        if text and not _REST_OF_TEXT.match(line):
            text.append(line)
            continue
        whole, text = "\n".join([*text, line]), []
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
                level, stack[0][2][:] = 1, ()
            elif len(stack) == level and (items := stack[-1][2]) and items[-1] is not _DISCARD:
                event = items.pop()
                if isinstance(event, dict):
                    keys = tuple(event)
                    shape = _shape(keys)
                yield begun, event
    if len(stack) > level or text:
        # If further events follow, a bracket is missing: leaving it out would lose them all.
        raise BadLineError(begun, "this event does not end", cut=latest <= begun)
    if level > 1:
        bracket, opened, _ = stack[1]
        raise BadLineError(number, f"the {bracket} of line {opened} is not closed", cut=True)
