"""Writes styled lines to a stream. Rich's console is slow to import, and only colours need it."""

from __future__ import annotations

import os
from collections.abc import Iterable
from typing import IO

from rich.text import Text

from quorate.support.escaping import plain

_ASCII = str.maketrans(
    {
        **dict.fromkeys("│├┤", "|"),
        "┆": ":",
        "─": "-",
        "▶": ">",
        "◀": "<",
        "●": "*",
        "○": "o",
        "◷": "t",
        "✗": "x",
        "→": "->",
        "…": "~",
        "┄": ".",
        "↯": "!",
        "×": "x",
    }
)


def has_colour(file: IO[str]) -> bool:
    """True for a terminal, unless NO_COLOR is set."""
    return file.isatty() and not os.environ.get("NO_COLOR")


def in_encoding(line: Text, encoding: str) -> Text:
    """The line, or else its ASCII form. Arrows grow there, so styles are given up."""
    if encoding.lower().startswith("utf"):
        return line
    return Text(line.plain.translate(_ASCII).encode("ascii", "backslashreplace").decode("ascii"))


def write_plainly(lines: Iterable[Text], file: IO[str]) -> None:
    """Write lines as a console without colours does."""
    encoding = getattr(file, "encoding", None) or "utf-8"
    for line in lines:
        text = in_encoding(line, encoding).copy()
        text.expand_tabs()
        file.write(plain(text.plain) + "\n")
    file.flush()
