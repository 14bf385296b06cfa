"""Fits lines of text into a window."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from rich.cells import cell_len, set_cell_size
from rich.text import Text

from quorate.support.escaping import plain
from quorate.support.plurals import counted

Line = str | Text
"""Text that may have several lines. A `Text` with `no_wrap` is left as it is."""

_COLUMN = re.compile(r"(?<=\S)  +(?=\S)")
_WORD = re.compile(r"\S+")


class TextSizeLimit(NamedTuple):
    """The columns and lines that a text may take. Unless it is `strict`, the height is a wish."""

    width: int
    height: int
    strict: bool = True


def wrapped(line: Line, width: int) -> Iterator[Text]:
    """Break text between words. Further lines start below its last column, or are indented.

    A path stays whole even if it is too long, so that it can be copied.
    """
    text = _as_printed(line)
    for one in text.split("\n", allow_blank=True):
        if text.no_wrap or cell_len(one.plain) <= width:
            yield one
        else:
            yield from _broken(one, width)


def _as_printed(line: Line) -> Text:
    """A copy in which tabs and control characters take the room that they will on the screen."""
    text = Text(plain(line)) if isinstance(line, str) else line.copy()
    text.plain = plain(text.plain)
    text.expand_tabs(8)
    return text


def _broken(line: Text, width: int) -> Iterator[Text]:
    line = line[max(0, len(line) - len(line.plain.lstrip()) - width // 2) :]  # a deep indentation
    text = line.plain
    columns = _COLUMN.finditer(set_cell_size(text[:width], width // 2))
    hanging = min(len(text) - len(text.lstrip()) + 2, width // 2)
    indent = max((cell_len(text[: one.end()]) for one in columns), default=hanging)
    start = 0
    end = 0
    cuts = list[int]()
    for first, last in _words(text, width - indent):
        if end and indent * bool(cuts) + cell_len(text[start:last]) > width:
            cuts += end, first
            start = first
        end = last
    # One pass, since each slice of a `Text` copies all of it.
    head, *others = line.divide([*cuts, end])[::2]
    yield head
    yield from (Text(" " * indent) + one for one in others)


def _words(text: str, most: int) -> Iterator[tuple[int, int]]:
    """The places of the words, of which those that fit on no line are split."""
    for word in _WORD.finditer(text):
        first, last = word.span()
        if "/" in word[0] or cell_len(word[0]) <= most:
            yield first, last
        else:
            size = max(1, most if word[0].isascii() else most // 2)
            yield from ((at, min(at + size, last)) for at in range(first, last, size))


def all_wrapped(lines: Iterable[Line], width: int) -> list[Text]:
    """Wrap each of some lines."""
    return [piece for line in lines for piece in wrapped(line, width)]


def clipped(line: Line, width: int) -> Text:
    """Cut a line off at a width, with a sign that it goes on."""
    text = _as_printed(line)
    text.truncate(max(width, 1), overflow="ellipsis")
    return text


def first_that_fits(forms: Iterable[Iterable[Line]], window: TextSizeLimit) -> list[Text]:
    """The first of several forms of a text that fits, or else the last."""
    lines: list[Text] = []
    for form in forms:
        lines = all_wrapped(form, window.width)
        if len(lines) <= window.height:
            break
    return lines


def shortened(lines: list[Text], height: int) -> list[Text]:
    """Leave out lines in the middle, if there are too many."""
    if len(lines) <= height:
        return lines
    head = height // 2
    tail = height - head - 1
    gap = Text(f"...  {counted(len(lines) - head - tail, 'line')} left out: see -v", style="dim")
    return [*lines[:head], gap, *lines[len(lines) - tail :]]
