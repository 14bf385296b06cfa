"""Parses TLA+ values as TLC prints them into their JSON form.

TLC's JSON needs that for the keys of functions: `{"<<1, 2>>": ..., "[ballot |-> 0]": ...}`.
"""

from __future__ import annotations

import re
from collections import deque
from typing import Any

_MOST_NUMBERS = 1_000_000
_ESCAPED = {"n": "\n", "t": "\t", "r": "\r", "f": "\f"}
_TOKEN = re.compile(
    r'\s*(<<|>>|\|->|:>|@@|\.\.|[\[\]{}(),]|-?[0-9]+|"(?:[^"\\]|\\.)*"|[A-Za-z_0-9]+)'
)


def parsed(text: str, most_numbers: int = _MOST_NUMBERS) -> Any:
    """Parse a value. Unparsable text, such as a plain string, is returned unchanged.

    Sets are `{"#set": [...]}` and functions `{"#map": [...]}`, as in ITF. Its intervals may
    have `most_numbers` in all.
    """
    tokens: deque[str] = deque()
    position = 0
    while match := _TOKEN.match(text, position):
        tokens.append(match[1])
        position = match.end()
    if text[position:].strip() or not tokens:
        return text
    reader = _TlaValueParser(tokens, most_numbers)
    try:
        value = reader.value()
    except (IndexError, ValueError, RecursionError):
        return text
    return value if not reader.tokens else text


class _TlaValueParser:
    """Parses values from tokens. Raises IndexError or ValueError on malformed input."""

    def __init__(self, tokens: deque[str], most_numbers: int) -> None:
        self.tokens = tokens
        self._numbers_left = most_numbers

    def value(self) -> Any:
        """The next value."""
        token = self.tokens.popleft()
        match token:
            case "<<":
                return self._items(">>")
            case "{":
                return {"#set": self._items("}")}
            case "[":
                return self._record()
            case "(":
                return {"#map": self._pairs()}
            case "TRUE" | "FALSE":
                return token == "TRUE"
        if token.startswith('"'):
            return re.sub(r"\\(.)", lambda found: _ESCAPED.get(found[1], found[1]), token[1:-1])
        if re.fullmatch("-?[0-9]+", token):
            is_interval = bool(self.tokens) and self.tokens[0] == ".."
            return self._interval(int(token)) if is_interval else int(token)
        if re.fullmatch("[A-Za-z_0-9]+", token):
            return token
        raise ValueError(token)

    def _interval(self, low: int) -> Any:
        self._expect("..")
        high = int(self.tokens.popleft())
        self._numbers_left -= max(high - low, 0)
        if self._numbers_left < 0:
            raise ValueError(high)
        return {"#set": list(range(low, high + 1))}

    def _expect(self, *allowed: str) -> str:
        token = self.tokens.popleft()
        if token not in allowed:
            raise ValueError(token)
        return token

    def _items(self, end: str) -> list[Any]:
        items: list[Any] = []
        if self.tokens[0] == end:
            self.tokens.popleft()
            return items
        while not items or self._expect(",", end) == ",":
            items.append(self.value())
        return items

    def _record(self) -> dict[str, Any]:
        fields: dict[str, Any] = {}
        while not fields or self._expect(",", "]") == ",":
            name = self.tokens.popleft()
            self._expect("|->")
            fields[name] = self.value()
        return fields

    def _pairs(self) -> list[Any]:
        pairs: list[Any] = []
        while not pairs or self._expect("@@", ")") == "@@":
            key = self.value()
            self._expect(":>")
            pairs.append([key, self.value()])
        return pairs
