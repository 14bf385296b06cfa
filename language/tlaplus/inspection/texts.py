"""Quotes the text of modules."""

from __future__ import annotations

import re
import textwrap

from ....support.files import lines_of
from ...base.kinds import SourceSpan
from ..syntax.sources import read_source

_LONGEST = 120  # characters of a quoted formula
_STRING_OR_COMMENT = re.compile(r'("(?:[^"\\\n]|\\.)*")|\\\*[^\n]*|\(\*.*?\*\)', re.DOTALL)


def source_lines(file: str) -> list[str]:
    """The lines of a module; none if it cannot be read any more."""
    try:
        return lines_of(read_source(file))
    except (OSError, UnicodeError):
        return []


def text_at(span: SourceSpan) -> str:
    """A piece of a module on one line, without its comments."""
    piece = source_lines(span.file)[span.line - 1 : span.end_line]
    if not piece:
        return ""
    piece[-1] = piece[-1][: span.end_column - 1]
    piece[0] = piece[0][span.column - 1 :]
    code = _STRING_OR_COMMENT.sub(lambda found: found[1] or " ", "\n".join(piece))
    return " ".join(code.split())


def quoted(span: SourceSpan) -> str:
    """The same, cut off if it is long."""
    return textwrap.shorten(text_at(span), _LONGEST, placeholder=" ...")
