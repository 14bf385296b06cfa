"""Reads TOML files within bounded time and memory. Errors name the file, the line and the key."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import re
import tomllib
from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping
from dataclasses import MISSING, dataclass
from pathlib import Path
from types import NoneType, UnionType
from typing import Any, Literal, TypeVar, Union, cast, get_args, get_origin, get_type_hints

from .errors import FileError, UsageError, abridged
from .files import LARGEST_WRITTEN, from_here, lines_of, read_text
from .suggestions import unknown

T = TypeVar("T")
Keys = tuple[str | int, ...]
"""The path to a value: keys of tables, and indexes of arrays."""

_DEEPEST = 50
_TOO_DEEP = f"{{}}: tables and arrays are nested more than {_DEEPEST} deep"
_PART = r"""[\w-]+|"[^"\n]*"|'[^'\n]*'"""
_LONG_KEY = re.compile(rf"^[ \t]*(?:(?:{_PART})[ \t]*\.[ \t]*){{{_DEEPEST}}}", re.MULTILINE)
_KEY = re.compile(rf"[ \t]*(\[*)[ \t]*((?:{_PART})(?:[ \t]*\.[ \t]*(?:{_PART}))*)[ \t]*[\]=]")
_TOKEN = re.compile(
    r"""(?s)"{3}(?:\\.|[^\\"]|"(?!""))*"{3,5} | '{3}.*?'{3,5}  # strings of several lines
    | "(?:\\.|[^\\"])*" | '[^']*' | \#[^\n]* | [][{}\n]""",
    re.VERBOSE,
)
_NAMES = {
    str: ("a string", "strings"),
    bool: ("true or false", "booleans"),
    int: ("a whole number, 0 or more", "whole numbers"),
    float: ("a number", "numbers"),
}


@dataclass(slots=True)
class TomlEntry:
    """A value, and its place in the `text` of a file. Its errors are of the class `raises`."""

    value: Any
    file: str
    keys: Keys = ()
    text: str = dataclasses.field(default="", repr=False)
    raises: type[FileError] = FileError

    @property
    def key(self) -> str:
        """The entry's own name."""
        return str(self.keys[-1])

    @property
    def place(self) -> str:
        """The file and line; in an inline table, the line on which that begins."""
        lines = _lines(self.text)
        outward = (self.keys[:end] for end in range(len(self.keys), 0, -1))
        line = next((lines[keys] for keys in outward if keys in lines), None)
        return f"{self.file}:{line}" if line else self.file

    def error(self, message: object) -> FileError:
        """An error about this entry."""
        name = ".".join(key for key in self.keys if isinstance(key, str))
        return self.raises(f"{self.place}: {name}{': ' * bool(name)}{message}")

    @contextlib.contextmanager
    def blamed(self) -> Iterator[None]:
        """Within it, a UsageError is about this entry."""
        try:
            yield
        except UsageError as error:
            raise self.error(error) from None

    def child(self, key: str | int, value: Any) -> TomlEntry:
        """A value in this table or array."""
        return TomlEntry(value, self.file, (*self.keys, key), self.text, self.raises)

    def table(self, allowed: Collection[str] | None = None) -> TomlTable:
        """The entries of a table. Raises FileError for another value, or another key."""
        if not isinstance(self.value, dict):
            raise self._wrong("a table")
        found = TomlTable(self, {key: self.child(key, value) for key, value in self.value.items()})
        return found if allowed is None else found.only(allowed)

    def rows(self) -> list[TomlEntry]:
        """The entries of an array. Raises FileError for another value."""
        if not isinstance(self.value, list):
            raise self._wrong("a list")
        return [self.child(*row) for row in enumerate(self.value)]

    def typed(self, hint: Any) -> Any:
        """The value, if it is of the type. A plain `int` is a count. Raises FileError."""
        if type(value := self.value) is hint is not int:
            return value
        for kind in _members(hint):
            misfit = kind in (int, float) and isinstance(value, bool)
            if _fits(value, kind) and not (misfit or (kind is int and value < 0)):
                return tuple(value) if isinstance(value, list) else value
        raise self._wrong(" or ".join(map(_described, _members(hint))))

    def decoded(self, kind: type[T]) -> T:
        """The table as a dataclass whose fields are its keys, checked by its `validate`."""
        hints, required = _fields(cast(Hashable, kind))
        table = self.table(hints)
        made = kind(**{key: table.take(key, hints[key]) for key in {**table, **required}})
        if callable(validate := getattr(made, "validate", None)):
            with self.blamed():
                validate()
        return made

    def _wrong(self, wanted: str) -> FileError:
        return self.error(f"must be {wanted}, not {abridged(repr(self.value), 100)}")


class TomlTable(dict[str, TomlEntry]):
    """The entries of a table by their keys. Looking up a missing one raises FileError."""

    def __init__(self, whole: TomlEntry, entries: Mapping[str, TomlEntry]) -> None:
        super().__init__(entries)
        self.whole = whole

    def __missing__(self, key: str) -> TomlEntry:
        raise self.whole.error(f"{key!r} is missing")

    def only(self, allowed: Collection[str]) -> TomlTable:
        """Return the table. Raises FileError if it has another key."""
        for key, entry in self.items():
            if key not in allowed:
                raise entry.raises(f"{entry.place}: {unknown('key', key, allowed)}")
        return self

    def entry(self, key: str, default: Any) -> TomlEntry:
        """The entry of a key, or one with the default."""
        return self.get(key) or self.whole.child(key, default)

    def take(self, key: str, hint: Any, default: Any = MISSING) -> Any:
        """The value of a key, which must be of the type. Raises FileError."""
        return self[key].typed(hint) if key in self or default is MISSING else default


def read(path: Path, raises: type[FileError] = FileError) -> TomlEntry:
    """The whole of a file."""
    return parse(path, text_of(path, raises), raises)


def text_of(path: Path, raises: type[FileError] = FileError) -> str:
    """The text of a file, in the encoding that its byte order mark names, or UTF-8."""
    try:
        return read_text(path, LARGEST_WRITTEN)
    except OSError as error:
        raise raises(f"{path}: {error.strerror}") from None
    except UnicodeDecodeError as error:
        raise raises(f"{path}: not TOML: {error}; save it as UTF-8") from None


def parse(path: Path, text: str, raises: type[FileError] = FileError) -> TomlEntry:
    """The whole of a file's text. The value is shared: do not change it."""
    file = from_here(str(path))
    try:
        return TomlEntry(_parsed(text), file, (), text, raises)
    except RecursionError:
        raise raises(_TOO_DEEP.format(file)) from None
    except ValueError as error:  # also a number beyond all measure
        if at := re.search(r"\(at (?:line (\d+), column \d+|end of document)\)$", str(error)):
            file += f":{at[1] or len(lines_of(text))}"
        line = text.split("\n")[int(at[1]) - 1] if at and at[1] else ""
        hint = "" if line.expandtabs().isprintable() else f"\n  an invisible character: {line!r}"
        raise raises(f"{file}: not TOML: {error}{hint}") from None


@functools.lru_cache(maxsize=128)
def _parsed(text: str) -> dict[str, Any]:
    if _LONG_KEY.search(text):  # tomllib takes memory with the square of its length
        raise RecursionError
    table = tomllib.loads(text)
    level: list[Any] = [table]
    for _ in range(_DEEPEST):
        level = [inner for one in level for inner in _items(one) if isinstance(inner, dict | list)]
    if level:
        raise RecursionError
    return table


def _items(value: Any) -> Iterable[Any]:
    return value.values() if isinstance(value, dict) else list(value)


@functools.lru_cache(maxsize=8)
def _lines(text: str) -> dict[Keys, int]:
    """The line of each key and table of a valid text, which tomllib does not report."""
    found: dict[Keys, int] = {}
    last_row: dict[Keys, int] = {}
    table: Keys = ()
    text = f"\n{text}"
    line = 0
    depth = 0
    keys = table
    for token in _TOKEN.finditer(text):
        line += token[0].count("\n")
        depth += (token[0] in "[{") - (token[0] in "]}")
        if token[0] == "{" and depth == 2:  # an inline table in an array
            last_row[keys] = last_row.get(keys, -1) + 1
            found[*keys, last_row[keys]] = line
        elif token[0] == "\n" and not depth and (match := _KEY.match(text, token.end())):
            keys = () if match[1] else table
            for part in re.findall(_PART, match[2]):
                keys += (last_row[keys],) if keys in last_row else ()
                keys += (part.strip("\"'"),)
                found.setdefault(keys, line)
            if match[1] == "[[":
                last_row[keys] = last_row.get(keys, -1) + 1
                keys += (last_row[keys],)
                found[keys] = line
            table = keys if match[1] else table
    return found


@functools.cache
def _fields(kind: Any) -> tuple[dict[str, Any], dict[str, None]]:
    """The types of a dataclass's fields, and the fields without a default."""
    required = (one for one in dataclasses.fields(kind) if one.default is one.default_factory)
    return get_type_hints(kind), dict.fromkeys(one.name for one in required)


@functools.cache
def _members(hint: Any) -> list[Any]:
    members = get_args(hint) if get_origin(hint) in (Union, UnionType) else [hint]
    return [one for one in members if one is not NoneType]


@functools.cache
def _container(kind: Any) -> tuple[type, Any]:
    """`dict` or `list` for a generic type, and the type of its items."""
    is_table = issubclass(get_origin(kind), Mapping)
    return (dict, get_args(kind)[1]) if is_table else (list, get_args(kind)[0])


def _fits(value: Any, kind: Any) -> bool:
    if kind in _NAMES:
        return isinstance(value, int | float if kind is float else kind)
    if get_origin(kind) is Literal:
        return value in get_args(kind)
    container, item = _container(kind)
    item = item | int if float in _members(item) else item
    return isinstance(value, container) and all(isinstance(one, item) for one in _items(value))


def _described(kind: Any) -> str:
    if kind in _NAMES:
        return _NAMES[kind][0]
    if get_origin(kind) is Literal:
        return " or ".join(f'the string "{value}"' for value in get_args(kind))
    container, item = _container(kind)
    items = " or ".join(_NAMES[one][1] for one in _members(item))
    return f"a {'table' if container is dict else 'list'} of {items}"
