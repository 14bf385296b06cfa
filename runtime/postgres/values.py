"""JSON values as PostgreSQL's parameters, and PostgreSQL's values as JSON."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

import msgspec
import psycopg
from psycopg.abc import Buffer
from psycopg.adapt import AdaptersMap, Loader
from psycopg.postgres import types
from psycopg.pq import Format

_NUMBERS = "int4", "int8", "numeric"
_JSON = "json", "jsonb"
_DATES = "date", "time", "timetz", "timestamp", "timestamptz"
_INTERVAL = re.compile(
    r"(?:(\S+) years? ?)?(?:(\S+) mons? ?)?(?:(\S+) days? ?)?(?:([+-]?)(\d+):(\d+):([\d.]+))?"
)
_DECODER = msgspec.json.Decoder(float_hook=msgspec.Raw)


class SqlParameter:
    """A JSON value, with each number as the client wrote it. Raises ValueError."""

    def __init__(self, value: object) -> None:
        self.value = _DECODER.decode(msgspec.json.encode(value))
        if isinstance(self.value, str) and "\0" in self.value:
            raise ValueError("PostgreSQL's text cannot hold a NUL")
        self.is_list = isinstance(self.value, list)
        kinds = {_literal_type(one) for one in _leaves(self.value)} - {""}
        if kinds and kinds <= {*_NUMBERS}:
            kinds = {max(kinds, key=_NUMBERS.index)}
        self.kind = "jsonb" if len(kinds) > 1 else next(iter(kinds), "text")
        """The type that the value, or each element of a list, has as a literal of SQL."""

    @property
    def own_type(self) -> int:
        """The type to declare where the statement asks for no other; 0 leaves it to the server."""
        # A numeric has no negative zero, and a float would round what is computed from it.
        decimals = (one for one in _leaves(self.value) if isinstance(one, msgspec.Raw))
        if self.is_text or any(re.fullmatch(rb"-[0.]+", bytes(one)) for one in decimals):
            return 0
        info = types[self.kind]
        return info.array_oid if self.is_list and self.kind != "jsonb" else info.oid

    @property
    def is_text(self) -> bool:
        """True for a string or null, which is sent in the same way for every type."""
        return self.kind == "text" and not self.is_list

    def bind(self, wanted: int = 0, base: int = 0, is_array: bool = False) -> tuple[int, Any]:
        """The type and the text to send where the statement wants a `base`, or an array of it."""
        value, info = self.value, types.get(base)
        name, delimiter = (info.name, info.delimiter) if info else ("", ",")
        if self.is_text:
            return 0, None if value is None else value.encode()
        if is_array and self.is_list:
            if name in _JSON and self.kind != "text":
                value = [None if one is None else _json(one) for one in value]
            return wanted, _array(value, delimiter).encode()
        if not is_array and (name in _JSON or (name, self.kind) == ("int2", "int4")):
            return wanted, _json(value).encode()
        is_plain = self.is_list and self.kind != "jsonb"
        return self.own_type, (_array(value, ",") if is_plain else _json(value)).encode()


def _leaves(value: object) -> Iterator[object]:
    if isinstance(value, list):
        for one in value:
            yield from _leaves(one)
    else:
        yield value


def _literal_type(value: object) -> str:
    if type(value) is int:
        bits = max(value, ~value).bit_length()
        return "int4" if bits < 32 else "int8" if bits < 64 else "numeric"
    known = {str: "text", bool: "bool", dict: "jsonb", msgspec.Raw: "numeric"}
    return known.get(type(value), "")


def _json(value: object) -> str:
    return msgspec.json.encode(value).decode()


def _array(value: object, delimiter: str) -> str:
    if isinstance(value, list):
        return "{" + delimiter.join(_array(one, delimiter) for one in value) + "}"
    text = value if isinstance(value, str) else _json(value)
    if "\0" in text:
        raise psycopg.DataError("PostgreSQL's text cannot hold a NUL")
    return "NULL" if value is None else '"' + re.sub(r'["\\]', r"\\\g<0>", text) + '"'


class _JsonLoader(Loader):
    """Reads a value as JSON can hold it exactly, which for most types is PostgreSQL's own text."""

    def load(self, data: Buffer) -> object:
        name, text = types[self.oid].name, bytes(data).decode()
        if name in _JSON:
            return msgspec.Raw(text)
        if name in ("float4", "float8") and math.isfinite(float(text)):
            return float(text)
        if name == "interval" and (found := _INTERVAL.fullmatch(text)):
            return _duration(*found.groups("0"))
        if name in _DATES and (loader := psycopg.adapters.get_loader(self.oid, Format.TEXT)):
            with suppress(psycopg.DataError, NotImplementedError):  # Python lacks some dates.
                moment = loader(self.oid, self.connection).load(data)
                return re.sub(r"\+00:00$", "Z", moment.isoformat())
        return text


def _duration(years: str, months: str, days: str, sign: str, *clock: str) -> str:
    """An interval in ISO 8601. Months, days and hours stay apart, since their lengths vary."""

    def parts(numbers: tuple[str, ...], units: str, sign: str = "") -> str:
        plain = (re.sub(r"^\+?0*(?=\d)", "", one) for one in numbers)
        return "".join(sign + x + unit for x, unit in zip(plain, units, strict=True) if x != "0")

    date, time = parts((years, months, days), "YMD"), parts(clock, "HMS", "-" * (sign == "-"))
    return f"P{date}T{time}" if time else f"P{date or '0D'}"


ADAPTERS = AdaptersMap(psycopg.adapters)
"""Makes the rows of a connection fit for JSON. Arrays are lists of such values."""
for _info in types:
    if _info.name not in ("bool", "int2", "int4", "int8", "oid", "bytea", "record"):
        ADAPTERS.register_loader(_info.oid, _JsonLoader)
