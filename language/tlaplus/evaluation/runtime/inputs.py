"""Reads files and the environment for a module, and remembers what was read."""

from __future__ import annotations

import hashlib
import json
import os
import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from decimal import Decimal
from pathlib import Path

from quorate.support.files import decode, lines_of

from ...core.specification import Input
from ...core.values import FALSE, TRUE, Function, ModelValue, Value, function_of
from .failures import Failure, UnreadableInput, expected

NULL = ModelValue("null")
"""The value of JSON's `null`."""

_SHORT = 3
"""A value of the environment of at most so many characters is often a part of a text by chance."""
_MOST_DIGITS = 400
_INTEGERS = 2**32
_ENVIRONMENT = "the whole environment"


class Inputs:
    """The inputs of one module. Each is read once, and a new one only while they are open.

    A relative path is taken from the current folder, as under TLC, or else from the module's.
    """

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._is_open = True
        self._variables: dict[str, str | None] = {}
        self._environment: dict[str, str] | None = None
        self._files: dict[str, bytes | None] = {}
        self._values: dict[tuple[object, ...], Value] = {}
        self._cut: set[str] = set()

    @contextmanager
    def opened(self) -> Iterator[None]:
        """Allow new inputs within a block, and none after it: a key of a cache would lack them."""
        self._is_open = True
        try:
            yield
        finally:
            self._is_open = False

    def read(self) -> tuple[Input, ...]:
        """All that was read. Its names have no value of the environment."""
        found = [
            Input(f"${name}", _digest(None), "not set")
            if value is None
            else Input(f"${name}", _digest(value), is_confidential=True)
            for name, value in sorted(self._variables.items())
        ]
        if self._environment is not None:
            digest = _digest(sorted(self._environment.items()))
            found.append(Input(_ENVIRONMENT, digest, is_confidential=True))
        for path, content in self._files.items():
            remark = alteration = ""
            if content is None:
                remark = "missing"
                alteration = "is missing"
            elif path in self._cut:
                remark = "with numbers cut to integers of 32 bits"
                alteration = f"is read {remark}"
            found.append(Input(self._name_of(path), _digest(content), remark, alteration))
        return tuple(found)

    @property
    def has_files(self) -> bool:
        """True if a file was read, which is then taken for a log."""
        return any(content is not None for content in self._files.values())

    def hidden(self, value: Value) -> Value:
        """A value for a message. A record with the environment keeps only its names."""
        if self._environment is None:
            return value
        if type(value) is tuple or type(value) is frozenset:
            return type(value)(map(self.hidden, value))
        if type(value) is not Function:
            return value
        known = self._environment.items()
        return Function(
            (key, "..." if (key, result) in known else self.hidden(result))
            for key, result in value.items()
        )

    def masked(self, value: Value) -> Value:
        """A value for an explanation. Its strings have names in place of the variables' values."""
        if type(value) is str:
            return self._with_names(value)
        if type(value) is Function:
            return Function((self.masked(key), self.masked(value[key])) for key in value)
        if type(value) is tuple or type(value) is frozenset:
            return type(value)(map(self.masked, value))
        return value

    def environment(self) -> Value:
        """`IOEnv`."""
        if self._environment is None:
            self._require_open(_ENVIRONMENT)
            self._environment = dict(os.environ)
        return function_of(self._environment)

    def has_variable(self, name: Value) -> bool:
        r"""`name \in DOMAIN IOEnv`."""
        if _string(name) not in self._variables:
            self._require_open(f"${name}")
            self._variables[name] = os.environ.get(name)
        return self._variables[name] is not None

    def variable(self, name: Value) -> Value:
        """`IOEnv[name]`."""
        if not self.has_variable(name):
            raise UnreadableInput("the environment has no variable {}", name)
        return self._variables[name]

    def json(self, path: Value) -> Value:
        """`JsonDeserialize`."""
        return self._once(("json", path), lambda: self._parsed(self._text(path), path, 1))

    def ndjson(self, path: Value) -> Value:
        """`ndJsonDeserialize`."""

        def entries() -> Value:
            lines = enumerate(lines_of(self._text(path)), 1)
            return tuple(self._parsed(line, path, number) for number, line in lines if line.strip())

        return self._once(("ndjson", path), entries)

    def csv(self, columns: Value, delimiter: Value, path: Value) -> Value:
        """`CSVRead`. As under TLC, the delimiter is a pattern, and quotes mean nothing."""
        if type(columns) is not tuple:
            raise expected("a sequence of names", columns)
        names = list(map(_string, columns))
        try:
            separator = re.compile(_string(delimiter))
        except re.error:
            raise expected("a regular expression", delimiter) from None

        def rows() -> Iterator[Value]:
            for number, line in enumerate(self._rows(path), 1):
                fields = separator.split(line)
                while len(fields) > len(names) and not fields[-1]:
                    fields.pop()
                if len(fields) != len(names):
                    problem = f"line {number} does not have one field for each column"
                    raise self._unreadable(path, problem)
                yield function_of(zip(names, fields, strict=True))

        return self._once(("csv", columns, delimiter, path), lambda: tuple(rows()))

    def csv_records(self, path: Value) -> Value:
        """`CSVRecords`."""
        return self._once(("records", path), lambda: len(self._rows(path)))

    def _rows(self, path: Value) -> list[str]:
        """The lines of a table. As under TLC, a missing file has none."""
        return [] if self._content(path) is None else lines_of(self._text(path))

    def _once(self, key: tuple[object, ...], compute: Callable[[], Value]) -> Value:
        if key not in self._values:
            self._values[key] = compute()
        return self._values[key]

    def _require_open(self, name: str) -> None:
        if not self._is_open:
            raise Failure("{} can be read only in a constant expression of a checked formula", name)

    def _content(self, path: Value) -> bytes | None:
        if _string(path) not in self._files:
            self._require_open(self._name_of(path))
            file = next(filter(os.path.isfile, (Path(path), self._folder / path)), None)
            try:
                self._files[path] = file.read_bytes() if file else None
            except OSError as error:
                raise self._unreadable(path, str(error.strerror)) from None
        return self._files[path]

    def _text(self, path: Value) -> str:
        content = self._content(path)
        if content is None:
            problem = "there is no such file in the current folder, or beside the module"
            raise self._unreadable(path, problem)
        try:
            return decode(content)
        except UnicodeDecodeError:
            raise self._unreadable(path, "it is not UTF-8") from None

    def _parsed(self, text: str, path: str, line: int) -> Value:
        try:
            data = json.loads(text, parse_float=Decimal, parse_constant=_no_number)
            return self._converted(data, path)
        except json.JSONDecodeError as error:
            problem = f"line {line + error.lineno - 1} is not JSON"
        except (ValueError, ArithmeticError):
            problem = "it has a number that is too large, or not finite"
        raise self._unreadable(path, problem)

    def _converted(self, data: object, path: str) -> Value:
        match data:
            case None:
                return NULL
            case bool():
                return TRUE if data else FALSE
            case Decimal() if data.adjusted() > _MOST_DIGITS:
                raise ValueError(data)
            case int() | Decimal():
                number = (int(data) + _INTEGERS // 2) % _INTEGERS - _INTEGERS // 2  # as TLC does
                if number != data:
                    self._cut.add(path)
                return number
            case list():
                return tuple(self._converted(item, path) for item in data)
            case dict():
                return function_of({key: self._converted(data[key], path) for key in data})
        return data

    def _unreadable(self, path: str, problem: str) -> Failure:
        return UnreadableInput(f"cannot read {{}}: {problem}", self._name_of(path))

    def _name_of(self, path: str) -> str:
        """A path, with the name of a variable of the environment in place of its value."""
        name = self._names().get(path)
        return f"the file that ${name} names" if name else self._with_names(path)

    def _names(self) -> dict[str, str]:
        """The variables that were read, by their values."""
        variables = {**(self._environment or {}), **self._variables}
        return {value: name for name, value in variables.items() if value}

    def _with_names(self, text: str) -> str:
        names = self._names()
        by_name = self._variables.values()
        values = [it for it in names if it in text and (len(it) > _SHORT or it in by_name)]
        pattern = "|".join(map(_pattern_of, sorted(values, key=len, reverse=True)))
        return re.sub(pattern, lambda found: f"${names[found[0]]}", text) if values else text


def _pattern_of(value: str) -> str:
    """A pattern for a value. A short one does not match within a longer word or number."""
    if len(value) > _SHORT:
        return re.escape(value)
    first, last = (r"\d" if end.isdigit() else "[A-Za-z]" for end in (value[0], value[-1]))
    return f"(?<!{first}){re.escape(value)}(?!{last})"


def _string(value: Value) -> str:
    if type(value) is not str:
        raise expected("a string", value)
    return value


def _no_number(text: str) -> None:
    raise ValueError(text)


def _digest(content: object) -> str:
    data = content if isinstance(content, bytes) else ascii(content).encode()
    return hashlib.sha256(bytes([content is None]) + data).hexdigest()
