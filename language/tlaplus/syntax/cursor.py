"""A position in a list of tokens, with the steps that all parsers share."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import TypeVar

from ...base.diagnostics import Code, SpecErrors
from ...base.kinds import SourceSpan
from .errors import MAX_NESTING, error, too_deep
from .tokens import END, FOOTER, NAME, Token

T = TypeVar("T")

MAX_DIGITS = 1000
_BASES = {"\\b": 2, "\\o": 8, "\\h": 16}
_ESCAPES = {'"': '"', "\\": "\\", "n": "\n", "t": "\t", "r": "\r", "f": "\f"}
_ENDS = {END: "the end of the text", FOOTER: "the end of the module"}


class TokenCursor:
    """Reads tokens in order. `token` is the next one."""

    def __init__(self, tokens: list[Token], file: str) -> None:
        self.tokens = tokens
        self.file = file
        self.position = 0
        self.token = tokens[0]
        self.depth = 0

    def move_to(self, position: int) -> None:
        """Go on at another token."""
        self.position = position
        self.token = self.tokens[position]

    def take(self) -> Token:
        """Pass the next token. The end is never passed."""
        token = self.token
        if token.kind != END:
            self.position += 1
            self.token = self.tokens[self.position]
        return token

    def peek(self, distance: int = 1) -> Token:
        """A token after the next one, or before it."""
        return self.tokens[min(self.position + distance, len(self.tokens) - 1)]

    def accept(self, kind: str) -> bool:
        """Pass the next token if it is of a kind."""
        if self.token.kind != kind:
            return False
        self.take()
        return True

    def expect(self, kind: str, opener: Token | None = None) -> Token:
        """Pass a token that must be of a kind, perhaps because of an earlier `opener`."""
        if self.token.kind == kind:
            return self.take()
        wanted = "a name" if kind == NAME else _ENDS.get(kind, f"`{kind}`")
        if opener is not None:
            wanted += f" for the `{opener.text}` of line {opener.line}"
        raise self.unexpected(wanted)

    def listed(self, item: Callable[[], T]) -> tuple[T, ...]:
        """One item or more, with commas between them."""
        items = [item()]
        while self.accept(","):
            items.append(item())
        return tuple(items)

    def descend(self) -> None:
        """Count a level of nesting. The caller lowers `depth` again."""
        self.depth += 1
        if self.depth > MAX_NESTING:
            raise too_deep(self.span_of(self.token))

    def span_of(self, token: Token) -> SourceSpan:
        """The place of a token."""
        end = token.column + len(token.text)
        return SourceSpan(self.file, token.line, token.column, token.line, end)

    def span_from(self, first: Token) -> SourceSpan:
        """The place from a token to the last that was passed."""
        last = self.tokens[self.position - 1]
        end = last.column + len(last.text)
        return SourceSpan(self.file, first.line, first.column, last.line, end)

    def mistake(self, message: str, advice: str = "") -> SpecErrors:
        """An error at the next token."""
        return error(Code.SYNTAX, message, self.span_of(self.token), advice)

    def unexpected(self, wanted: str, advice: str = "") -> SpecErrors:
        """The error that the next token is not what is `wanted`."""
        found = _ENDS.get(self.token.kind, f"`{self.token.text}`")
        return self.mistake(f"expected {wanted}, but found {found}", advice)

    def number(self) -> int:
        """Pass a number."""
        text = self.token.text
        if "." in text:
            raise self.mistake("real numbers cannot be checked", "scale it to an integer")
        if len(text) > MAX_DIGITS:
            raise self.mistake(f"this number has more than {MAX_DIGITS} digits")
        self.take()
        base = _BASES.get(text[:2].lower())
        return int(text[2:], base) if base else int(text)

    def string(self) -> str:
        """Pass a string."""
        for escape in re.findall(r"\\(.)", self.token.text):
            if escape not in _ESCAPES:
                raise self.mistake(f"unknown escape `\\{escape}`", "write `\\\\` for a backslash")
        return unquoted(self.take().text)


def unquoted(literal: str) -> str:
    """The value of a string's token."""
    return re.sub(r"\\(.)", lambda match: _ESCAPES.get(match[1], match[0]), literal[1:-1])
