"""A TOML file whose errors name the line of the entry."""

from __future__ import annotations

import contextlib
import difflib
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ....support.errors import FileError, UsageError
from ....support.files import LARGEST_WRITTEN, from_here, read_text
from ....support.toml import toml_table

_PART = r"""[\w-]+|"[^"\n]*"|'[^'\n]*'"""
_KEY = re.compile(rf"[ \t]*(\[*)[ \t]*((?:{_PART})(?:[ \t]*\.[ \t]*(?:{_PART}))*)[ \t]*[\]=]")


@dataclass(frozen=True)
class Entry:
    """A value in a file. `lines` has the line of each key of the file."""

    value: Any
    file: str
    keys: tuple[str, ...]
    lines: Mapping[tuple[str, ...], int]

    @classmethod
    def read(cls, path: Path) -> Entry:
        """The whole file. Raises FileError."""
        try:
            text = read_text(path, LARGEST_WRITTEN)
        except OSError as error:
            raise FileError(f"{path}: {error.strerror}") from None
        except UnicodeDecodeError as error:
            raise FileError(f"{path}: not TOML: {error}") from None
        try:
            return cls(toml_table(path, text), from_here(str(path)), (), _lines(text))
        except FileError as error:
            quotes = 'durations, and keys with parentheses, need plain quotes: "fail(a)" = "2 min"'
            raise FileError(f"{error}\n  {quotes}") from None

    @property
    def key(self) -> str:
        """The entry's own name."""
        return self.keys[-1]

    @property
    def place(self) -> str:
        """The file and line; in an inline table, the line on which that begins."""
        outward = (self.keys[:end] for end in range(len(self.keys), 0, -1))
        line = next((self.lines[keys] for keys in outward if keys in self.lines), None)
        return f"{self.file}:{line}" if line else self.file

    def error(self, message: str) -> FileError:
        """An error about this entry."""
        return FileError(f"{self.place}: {'.'.join(self.keys)}{': ' * bool(self.keys)}{message}")

    @contextlib.contextmanager
    def blamed(self) -> Iterator[None]:
        """Within it, a UsageError is about this entry."""
        try:
            yield
        except UsageError as error:
            raise self.error(str(error)) from None

    def table(self, allowed: Iterable[str] | None = None) -> dict[str, Entry]:
        """The entries of a table. Raises FileError for another value, or another key."""
        if not isinstance(self.value, dict):
            raise self.error(f"must be a table, not {self.value!r}")
        found = {
            key: Entry(value, self.file, (*self.keys, key), self.lines)
            for key, value in self.value.items()
        }
        for key, entry in found.items():
            if allowed is not None and key not in allowed:
                raise entry.error(f"unknown key{meant(key, allowed)}")
        return found

    def probability(self) -> float:
        """A number from 0 to 1, or a percentage. Raises FileError."""
        value = self.value
        if isinstance(value, str) and re.fullmatch(r"[0-9]{1,9}(\.[0-9]{1,30})? ?%", value):
            value = float(value.rstrip("%")) / 100
        if isinstance(value, bool) or not isinstance(value, int | float):
            raise self.error(f'{value!r} is not a probability: write 0.25 or "25%"')
        if not 0 <= value <= 1:
            hint = f': write "{value}%"' if value == self.value and 1 < value <= 100 else ""
            raise self.error(f"a probability is from 0 to 1, not {self.value!r}{hint}")
        return float(value)


def meant(given: str, allowed: Iterable[str]) -> str:
    """The end of a message about an unknown name."""
    names = list(allowed)
    close = difflib.get_close_matches(given[:100], names, n=1)
    guess = f"; did you mean {close[0]!r}?" if close else ""
    return f"{guess} (allowed: {', '.join(names) or 'none'})"


def _lines(text: str) -> dict[tuple[str, ...], int]:
    found: dict[tuple[str, ...], int] = {}
    table: tuple[str, ...] = ()
    for number, line in enumerate(text.split("\n"), 1):
        if match := _KEY.match(line[:1000]):
            keys = tuple(part.strip("\"'") for part in re.findall(_PART, match[2]))
            table, keys = (keys, keys) if match[1] else (table, table + keys)
            for end in range(1, len(keys) + 1):
                found.setdefault(keys[:end], number)
    return found
