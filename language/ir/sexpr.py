"""S-expressions: the shape of IR text. Writing is canonical; only the tests read it."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

WIDTH = 100

_PLAIN = re.compile(r"[^\W\d][\w.$'~-]*")


_HEADED = ("action", "for", "if", "property")
"""Forms whose first list stays on the first line: it is what the rest is about."""


@dataclass(frozen=True)
class SexprAtom:
    """A word, with its position."""

    text: str
    line: int = 0
    column: int = 0


@dataclass(frozen=True)
class SexprList:
    """A parenthesised list, with the position of its opening parenthesis."""

    items: tuple[Node, ...]
    line: int = 0
    column: int = 0


Node = SexprAtom | SexprList


def form(*items: Node | str) -> SexprList:
    """A list of nodes, and of words."""
    return SexprList(tuple(SexprAtom(item) if isinstance(item, str) else item for item in items))


def quoted(name: str) -> str:
    """A name as a word: as it is, or in quotes where it could be taken for something else.

    Raises ValueError for a name with a quote or a line break in it.
    """
    if '"' in name or "\n" in name:
        raise ValueError(f"a name has no quotes and no line breaks: {name!r}")
    return name if _PLAIN.fullmatch(name) else f'"{name}"'


def write(node: Node) -> str:
    """The canonical text of a node: on one line where it fits, else an item a line."""
    return "\n".join(_lines(node, 0, 0))


def _flat(node: Node) -> str:
    if isinstance(node, SexprAtom):
        return node.text
    return f"({_joined(node.items)})"


def _joined(items: Sequence[Node]) -> str:
    """The items on one line; a colon stands directly before what it annotates."""
    text = ""
    for item in items:
        space = "" if not text or text == ":" or text.endswith(" :") else " "
        text += space + _flat(item)
    return text


def _on_first_line(node: SexprList, indent: int) -> int:
    """The number of items on the opening line of a form that is broken over lines."""
    count = 0
    while count < len(node.items) and isinstance(node.items[count], SexprAtom):
        count += 1
    first = _flat(node.items[0])
    if first in _HEADED or first.startswith("fold.") or _joined(node.items[:count]).endswith(":"):
        wider = _joined(node.items[: count + 1])
        if count < len(node.items) and indent + 1 + len(wider) <= WIDTH:
            return count + 1
    return count


def _lines(node: Node, indent: int, closing: int) -> list[str]:
    """The lines of a node. `closing` parentheses will follow it on its last line."""
    pad = " " * indent
    flat = _flat(node)
    whole = isinstance(node, SexprList) and node.items[:1] == (SexprAtom("spec"),)
    if isinstance(node, SexprAtom) or (indent + len(flat) + closing <= WIDTH and not whole):
        return [pad + flat]
    count = _on_first_line(node, indent)
    rest = node.items[count:]
    lines = [f"{pad}({_joined(node.items[:count])}"]
    if not count:
        # A list of lists: the first one starts on the line of the parenthesis.
        first = _lines(rest[0], indent + 1, 0 if rest[1:] else closing + 1)
        lines = [f"{pad}({first[0].lstrip()}", *first[1:]]
        rest = rest[1:]
        indent -= 1
    for position, item in enumerate(rest):
        last = position == len(rest) - 1
        lines += _lines(item, indent + 2, closing + 1 if last else 0)
    lines[-1] += ")"
    return lines
