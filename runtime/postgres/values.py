"""JSON values as PostgreSQL's parameters, and PostgreSQL's values as JSON."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator
from contextlib import suppress
from datetime import datetime, time
from decimal import Decimal
from typing import Any

import msgspec
import psycopg
from psycopg.abc import AdaptContext, Buffer
from psycopg.adapt import AdaptersMap, Loader
from psycopg.postgres import types
from psycopg.pq import Format

from ..node.json_values import exact_json

_NUMBERS = "int4", "int8", "numeric"
_JSON = "json", "jsonb"
_FLOATS = "float4", "float8"
_AS_IN_PYTHON = re.compile(r"numeric|date|time(stamp)?(tz)?|\w+range")
_NEGATED = re.compile(r"-P(\d+D)?(T[\d.]+S)?")  # an interval as it is read, but not by PostgreSQL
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
        is_array = len(kinds) < 2 and _shape(self.value) is not None
        self.kind = next(iter(kinds), "text") if is_array else "jsonb"
        """The type that the value, or each element of a list, has as a literal of SQL."""
        decimals = [bytes(one) for one in _leaves(self.value) if isinstance(one, msgspec.Raw)]
        self.has_decimals = self.kind == "numeric" and bool(decimals)
        self._has_negative_zero = any(re.match(rb"-[0.]+($|[eE])", one) for one in decimals)
        self.is_text = self.kind == "text" and not self.is_list
        """True for a string or null, whose type is always left to the server."""

    def type_as(self, kind: str = "") -> int:
        """The parameter's own type, or that which it would have with values of another kind."""
        if self.is_text:
            return 0
        info = types[kind or self.kind]
        return info.array_oid if self.is_list and self.kind != "jsonb" else info.oid

    @property
    def is_ambiguous(self) -> bool:
        """True if what is sent depends on the wanted type, even where its own type is taken."""
        if self.is_text:
            return bool(_NEGATED.fullmatch(self.value or ""))
        return self.kind in ("text", "jsonb") or self._has_negative_zero

    def bind(self, wanted: int = 0, base: int = 0, is_array: bool = False) -> tuple[int, Any]:
        """The type and the text to send where the statement wants a `base`, or an array of it."""
        value = self.value
        info = types.get(base)
        name, delimiter = (info.name, info.delimiter) if info else ("", ",")
        if name == "interval":
            value = _with_inner_signs(value)
        if self.is_text:
            return 0, None if value is None else value.encode()
        if is_array and self.is_list:
            if name in _JSON and self.kind != "text":
                value = [None if one is None else _json(one) for one in value]
            return wanted, _array(value, delimiter).encode()
        is_small = name == "int2" and type(value) is int and -(1 << 15) <= value < 1 << 15
        is_float = name in _FLOATS and self._has_negative_zero  # which a numeric lacks
        if not is_array and (name in _JSON or is_small or (is_float and not self.is_list)):
            return wanted, _json(value).encode()
        is_plain = self.is_list and self.kind != "jsonb"
        return self.type_as(), (_array(value, ",") if is_plain else _json(value)).encode()


def as_numbers(value: object) -> object:
    """A numeric, or an array of them, with JSON's numbers in the place of strings."""
    if isinstance(value, list):
        return [*map(as_numbers, value)]
    if isinstance(value, Decimal) and value.is_finite():
        return msgspec.Raw(exact_json(msgspec.Raw(f"{value:e}"), sort=False))
    return value


def _shape(value: object) -> tuple[int, ...] | None:
    """The dimensions of a value as an array of PostgreSQL; None if no array has its shape."""
    if not isinstance(value, list) or not value:
        return ()
    inner, *others = {None if one == [] else _shape(one) for one in value}
    return None if others or inner is None else (len(value), *inner)


def _with_inner_signs(value: object) -> Any:
    if isinstance(value, list):
        return [*map(_with_inner_signs, value)]
    is_negated = isinstance(value, str) and _NEGATED.fullmatch(value)
    return re.sub(r"[\d.]+", r"-\g<0>", str(value)[1:]) if is_negated else value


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

    def __init__(self, oid: int, context: AdaptContext | None = None) -> None:
        super().__init__(oid, context)
        self._name = name = types[oid].name
        usual = _AS_IN_PYTHON.fullmatch(name) and psycopg.adapters.get_loader(oid, Format.TEXT)
        self._usual = usual(oid, context) if usual else None

    def load(self, data: Buffer) -> object:
        name = self._name
        text = bytes(data).decode()
        if name in _JSON:
            return msgspec.Raw(msgspec.json.format(text, indent=-1))
        if name in _FLOATS and math.isfinite(float(text)):
            return float(text)
        if name == "interval" and (found := _INTERVAL.fullmatch(text)):
            return _duration(*found.groups("0"))
        if self._usual:
            with suppress(psycopg.DataError, NotImplementedError):  # Python lacks some dates.
                value = self._usual.load(data)
                if name.endswith("range"):  # psycopg writes a missing bound as None.
                    return text if "None" in str(value) else str(value)
                offset = value.utcoffset() if isinstance(value, datetime | time) else None
                return value.isoformat() if offset and offset.seconds % 60 else value
        return text


def _duration(years: str, months: str, days: str, sign: str, *clock: str) -> str:
    """An interval in ISO 8601. Months, days and seconds stay apart, since their lengths vary."""
    whole, point, fraction = clock[2].partition(".")
    seconds = f"{3600 * int(clock[0]) + 60 * int(clock[1]) + int(whole)}{point}{fraction}"
    parts = zip(map(int, (years, months, days)), "YMD", strict=True)
    text = "".join(f"{number}{unit}" for number, unit in parts if number)
    text += "" if seconds == "0" else f"T{'-' * (sign == '-')}{seconds}S"
    if re.fullmatch(r"(-\d+D)?(T-.+)?", text or "0D"):
        return "-P" + text.replace("-", "")
    return f"P{text or '0D'}"


ADAPTERS = AdaptersMap(psycopg.adapters)
"""Makes the rows of a connection fit for JSON. Arrays are lists of such values."""
for _info in types:
    if _info.name not in ("bool", "int2", "int4", "int8", "oid", "bytea", "record"):
        ADAPTERS.register_loader(_info.oid, _JsonLoader)
