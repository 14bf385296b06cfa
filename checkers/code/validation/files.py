"""The lines of a log on disk: plain or compressed, in one file or rolled over several."""

from __future__ import annotations

import re
import sys
from collections.abc import Generator, Iterator
from contextlib import AbstractContextManager, closing
from pathlib import Path
from typing import BinaryIO

from quorate.support.compression import unpacked
from quorate.support.errors import UsageError
from quorate.support.files import STRAY_BYTE, bounded_lines, decoded

_OPEN = ".inprogress"
"""Spark's suffix for a log that is still being written, and may end in the middle of a line."""


def log_lines(log: str) -> AbstractContextManager[Iterator[str]]:
    """The lines of a file, of the parts in a folder, or of stdin for `-`. Raises UsageError."""
    return closing(_lines(log))


def log_name(log: str) -> str:
    """The name of a log in messages."""
    return "stdin" if log == "-" else log


def _lines(log: str) -> Generator[str]:
    path = Path(log_name(log))
    try:
        if log == "-":
            yield from _text(sys.stdin.buffer, is_open=False)
            return
        parts = _parts(path) if path.is_dir() else [path]
        is_open = log.endswith(_OPEN) or (path.is_dir() and any(path.glob(f"*{_OPEN}")))
        _require_whole(path, alone=True)
        for path in parts:
            with path.open("rb") as file:
                yield from _text(file, is_open=is_open and path == parts[-1])
    except OSError as error:
        raise UsageError(f"{path}: {error.strerror or error}") from None
    except UnicodeError as error:
        raise UsageError(f"{path}: not a text ({error})") from None


def _parts(folder: Path) -> list[Path]:
    """The files of a rolling log in order, as Spark or Databricks names them."""
    numbered = sorted((n, one) for one in folder.iterdir() if (n := _part_number(one)))
    for _, one in numbered:
        _require_whole(one, alone=False)
    for wanted, (number, _) in enumerate(numbered, 1):
        if number != wanted:
            fault = f"part {wanted} is missing" if number > wanted else f"two parts {number}"
            raise UsageError(f"{folder}: not a whole log: {fault}")
    parts = [one for _, one in numbered]
    parts = parts or [*sorted(folder.glob("eventlog-*")), *folder.glob("eventlog")]
    if not parts:
        raise UsageError(f"{folder}: is a directory without the files events_N_* of a rolling log")
    return parts


def _part_number(path: Path) -> int:
    found = re.match(r"events_(\d+)_", path.name)
    return int(found[1]) if found else 0


def _require_whole(path: Path, *, alone: bool) -> None:
    if _part_number(path) and path.suffix == ".compact":
        raise UsageError(f"{path}: not a whole log: compaction has removed the finished jobs")
    if alone and _part_number(path) > 1 and path.resolve().parent.name.startswith("eventlog_v2_"):
        raise UsageError(f"{path}: not a whole log: name the folder that has all its parts")


def _text(file: BinaryIO, *, is_open: bool) -> Iterator[str]:
    with (
        unpacked(file, may_be_cut=is_open) as (content, _),
        decoded(content, keep_stray=True) as text,
    ):
        for number, line in enumerate(bounded_lines(text), 1):
            if is_open and line[-1] != "\n":
                return
            if not line.isascii() and STRAY_BYTE.search(line):
                raise UnicodeError(f"line {number} is not UTF-8")
            yield line.removeprefix("\ufeff")  # Each of several joined logs may have a mark.
