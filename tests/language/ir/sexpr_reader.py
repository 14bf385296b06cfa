"""Reads the S-expressions that `language/ir/sexpr.py` writes, with their positions."""

from __future__ import annotations

import re
from collections.abc import Iterator

from quorate.language.ir.sexpr import Node, SexprAtom, SexprList
from quorate.support.errors import abridged

_TOKEN = re.compile(
    r'\s+|;[^\n]*|(?P<open>\()|(?P<close>\))|(?P<atom>[^\s()";]*"[^"\n]*"|[^\s()";]+)'
)

LONGEST = 400
"""Maximum length of an error message, which may quote an arbitrarily long word."""


class IRSyntaxError(Exception):
    """IR text that cannot be read. Line and column count characters from 1."""

    def __init__(self, message: str, line: int, column: int) -> None:
        message = abridged(message, LONGEST)
        super().__init__(f"line {line}, column {column}: {message}")
        self.message = message
        self.line = line
        self.column = column


def error(message: str, node: Node) -> IRSyntaxError:
    """The error of that message at a node."""
    return IRSyntaxError(message, node.line, node.column)


def unquoted(word: str) -> str:
    """The name that a word stands for."""
    return word[1:-1] if word.startswith('"') else word


def read(text: str) -> Node:
    """The one S-expression in a text; raises IRSyntaxError."""
    tokens = list(_tokens(text))
    if not tokens:
        raise IRSyntaxError("there is nothing here", 1, 1)
    stack: list[tuple[list[Node], SexprAtom]] = []
    finished: Node | None = None
    for token in tokens:
        if finished is not None:
            raise error("the text goes on after its end", token)
        node: Node = token
        if token.text == "(":
            stack.append(([], token))
            continue
        if token.text == ")":
            if not stack:
                raise error("a closing parenthesis too many", token)
            items, opening = stack.pop()
            node = SexprList(tuple(items), opening.line, opening.column)
        if stack:
            stack[-1][0].append(node)
        else:
            finished = node
    if finished is None:
        raise error("this parenthesis is not closed", stack[-1][1])
    return finished


def _tokens(text: str) -> Iterator[SexprAtom]:
    position = 0
    line = 1
    start = 0
    while position < len(text):
        match = _TOKEN.match(text, position)
        if match is None:
            raise IRSyntaxError("a quote is not closed", line, position - start + 1)
        if match.lastgroup is not None:
            yield SexprAtom(match.group(), line, position - start + 1)
        newlines = match.group().count("\n")
        if newlines:
            line += newlines
            start = position + match.group().rindex("\n") + 1
        position = match.end()
