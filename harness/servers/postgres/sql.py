"""As much of SQL's syntax as the relay needs: where strings, comments and statements end."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

_OPAQUE = re.compile(
    r"""
      --[^\n]* | /\*
    | (?<![\w$])[eE]'(?:[^'\\]++|\\.|'')*+'?
    | '(?:[^']++|'')*+'?
    | "[^"]*+"?
    | (?<![\w$])(\$(?:[^\W\d]\w*)?\$).*?(?:\1|\Z)
    """,
    re.VERBOSE | re.DOTALL,
)
_COMMENT_MARK = re.compile(r"/\*|\*/")
_STRUCTURE = re.compile(r"[();]")
_PARENTHESIS = re.compile(r"[()]")
_WORD = re.compile(r"\w+")
_LOWER = str.maketrans("ABCDEFGHIJKLMNOPQRSTUVWXYZ", "abcdefghijklmnopqrstuvwxyz")

PLAIN = frozenset({"select", "with", "values", "table", "insert", "update", "delete", "merge"})
"""The verbs of the statements that read and write rows."""

Edit = tuple[int, int, str]
"""The start and the end of a part of a text, and its replacement."""


def masked(sql: str) -> str:
    """A text of the same length in lower case, in which comments are blanks and strings quotes."""
    parts = []
    at = 0
    while found := _OPAQUE.search(sql, at):
        parts.append(sql[at : found.start()])
        at = _end_of_comment(sql, found.start()) if found[0] == "/*" else found.end()
        if found[0].startswith('"'):
            parts.append(re.sub(r'[^\w".]', "_", found[0]))
        else:
            filler = " " if found[0].startswith(("--", "/*")) else "'"
            parts.append(filler * (at - found.start()))
    return "".join([*parts, sql[at:]]).translate(_LOWER)


def _end_of_comment(sql: str, start: int) -> int:
    depth = 0
    for mark in _COMMENT_MARK.finditer(sql, start):
        depth += 1 if mark[0] == "/*" else -1
        if not depth:
            return mark.end()
    return len(sql)


@dataclass(frozen=True, slots=True)
class Command:
    """One statement of a query. `code` is its masked text, and `verb` its first word."""

    verb: str
    code: str
    start: int

    @property
    def end(self) -> int:
        """The position after its last sign."""
        return self.start + len(self.code)

    @property
    def words(self) -> list[str]:
        """Its keywords and names."""
        return _WORD.findall(self.code)


def commands(code: str) -> Iterator[Command]:
    """The statements of a masked query."""
    start = 0
    depth = 0
    for mark in _STRUCTURE.finditer(code + ";"):
        if mark[0] != ";":
            depth += 1 if mark[0] == "(" else -1
        elif not depth and not _is_within_body(part := code[start : mark.start()].rstrip()):
            if verb := _WORD.search(part):
                yield Command(verb[0], part, start)
            start = mark.end()


def _is_within_body(code: str) -> bool:
    if "atomic" not in code or not re.search(r"\bbegin\s+atomic\b", code):
        return False
    return not re.search(r"(;|atomic)\s*end$", code)


def closing_parenthesis(code: str, opening: int) -> int:
    """The position of the partner of a parenthesis in a masked text."""
    depth = 0
    for mark in _PARENTHESIS.finditer(code, opening):
        depth += 1 if mark[0] == "(" else -1
        if not depth:
            return mark.start()
    return len(code)


def edited(text: str, edits: Iterable[Edit]) -> str:
    """A text after edits that do not overlap."""
    parts: list[str] = []
    at = 0
    for start, end, replacement in sorted(edits):
        parts += text[at:start], replacement
        at = end
    return "".join([*parts, text[at:]])
