"""Paths relative to the repository's root, and hashes of lines, as code hosts expect them."""

from __future__ import annotations

import os
import struct
from collections.abc import Sequence
from pathlib import Path

from quorate.support.installation import is_library
from quorate.support.omissions import SourceLine

PACKAGE = Path(__file__).parents[1]
_HASHED = 100  # UTF-16 units from the start of a line


def root() -> Path:
    """The root of the enclosing git repository, or the current folder."""
    here = Path.cwd()
    folders = (here, *here.parents)
    return next((folder for folder in folders if (folder / ".git").exists()), here)


def from_root(place: SourceLine) -> SourceLine | None:
    """The place with its file from the repository's root.

    None for files outside of it, and for packages that are installed in it: they are not committed.
    """
    file = Path(os.path.abspath(place.file))
    folder = root()
    if not file.is_relative_to(folder) or is_library(file):
        return None
    return SourceLine(file.relative_to(folder).as_posix(), place.line)


def short_name(name: str) -> str:
    """Shorten the path of one of Quorate's own files to its place in the package."""
    path = Path(name)
    inside = path.is_relative_to(PACKAGE)
    return (Path("quorate") / path.relative_to(PACKAGE)).as_posix() if inside else name


def shown(places: Sequence[SourceLine]) -> SourceLine | None:
    """The first location inside the repository, or else the first one."""
    return next((one for one in places if from_root(one)), places[0] if places else None)


def line_hash(place: SourceLine) -> str | None:
    """The hash by which GitHub follows a line through commits; None if there is no such line.

    It reads the text from that line on, without blanks, as a number in base 37. After a colon comes
    the count of the lines with that text so far.
    """
    try:
        text = Path(place.file).read_text(encoding="utf-8", errors="replace")
    except OSError:
        return None
    text = text.replace(" ", "").replace("\t", "") + "\uffff" + "\0" * _HASHED
    units = [unit for (unit,) in struct.iter_unpack("<H", text.encode("utf-16-le"))]
    starts = [0, *(at for at, unit in enumerate(units, start=1) if unit == ord("\n"))]
    if place.line > len(starts):
        return None
    texts = [units[start : start + _HASHED] for start in starts[: max(1, place.line)]]
    number = sum(unit * 37**power for power, unit in enumerate(reversed(texts[-1])))
    return f"{number % 2**64:x}:{texts.count(texts[-1])}"
