"""Statements and their results as people read them."""

from __future__ import annotations

import re
import struct
from collections.abc import Sequence
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from functools import lru_cache
from uuid import UUID

from . import messages, sql
from .messages import HEADER

FEW_ROWS = 3
FEW_BYTES = 400
_SHORT_RESULT = 60
_SHORT_VALUE = 60
_HIDDEN = "'***'"
_CUT = "..."
_SECRET = re.compile(r"passw|crypt\s*\(|://[^/\s]*:[^/\s]*@", re.IGNORECASE)
_EPOCH = datetime(2000, 1, 1)

# The identifiers of types, from pg_type.
_BOOLEAN = 16
_DATE = 1082
_TIME = 1083
_TIMESTAMP = 1114
_TIMESTAMP_WITH_ZONE = 1184
_INTERVAL = 1186
_NUMERIC = 1700
_VOID = 2278
_UUID = 2950
_JSONB = 3802
_BYTES = 17
_INTEGERS = 20, 21, 23, 26
_FLOATS = {700: "!f", 701: "!d"}
_NUMBERS = *_INTEGERS, *_FLOATS, _NUMERIC
_ARRAYS = 1000, 1005, 1007, 1009, 1015, 1016, 1021, 1022, 1182, 1185, 1231, 2951


def has_secret(text: str) -> bool:
    """True if a text may hold a password."""
    return _SECRET.search(text) is not None


def may_lack_values(shown: str) -> bool:
    """True if `statement_text` may have cut or hidden a value in its result."""
    return _HIDDEN in shown or f"{_CUT}'" in shown


def statement_text(text: str, bound: bytes, types: bytes, codec: str) -> str:
    """A statement on one line, with its values. If it mentions a password, strings are hidden."""
    is_secret = has_secret(text)
    shown = _parameters(bound, _counted("I", types), codec) if bound else []

    edits = []
    for found in re.finditer(r"(?<![\w$])\$(\d+)|'+|\s+", sql.masked(text)):
        replacement = text[found.start() : found.end()]
        if found[0].isspace():
            replacement = " "
        elif found[1] and 0 < int(found[1]) <= len(shown):
            replacement = shown[int(found[1]) - 1]
        if is_secret and "'" in found[0] + replacement:
            replacement = _HIDDEN
        edits.append((*found.span(), replacement))
    line = re.sub(r"\s*\n\s*", " ", sql.edited(text, edits)).strip()
    return line.encode(errors="replace").decode()


def _counted(code: str, data: bytes) -> tuple[int, ...]:
    return struct.unpack_from(f"!{int.from_bytes(data[:2])}{code}", data, 2) if data else ()


def _parameters(bound: bytes, types: Sequence[int], codec: str) -> list[str]:
    formats = _counted("H", bound)
    return _literals([*messages.values(bound, 2 + 2 * len(formats))], types, formats, codec)


def result_formats(bound: bytes) -> tuple[int, ...]:
    """The formats in which the end of a Bind message asks for the columns."""
    start = 2 + 2 * int.from_bytes(bound[:2])
    size = sum(4 + len(value or b"") for value in messages.values(bound, start))
    return _counted("H", bound[start + 2 + size :])


@lru_cache(maxsize=1024)
def result_text(
    rows: tuple[bytes, ...], description: bytes, formats: tuple[int, ...], codec: str
) -> str:
    """The values of a few rows, or nothing if they are too long. `description` is their header."""
    columns = re.findall(rb"([^\0]*)\0.{6}(.{4}).{8}", description[HEADER + 2 :], re.DOTALL)
    if not columns or any(has_secret(name.decode("latin-1")) for name, _ in columns):
        return ""
    types = [int.from_bytes(type_id) for _, type_id in columns]
    shown = []
    for row in rows:
        listed = ", ".join(_literals([*messages.values(row, HEADER)], types, formats, codec))
        shown.append(listed if len(types) == 1 else f"({listed})")
    text = ", ".join(shown)
    return text if len(text) <= _SHORT_RESULT else ""


def _literals(
    values: Sequence[bytes | None], types: Sequence[int], formats: Sequence[int], codec: str
) -> list[str]:
    found = []
    for at, value in enumerate(values):
        type_id = types[at] if at < len(types) else 0
        if value is None:
            found.append("NULL")
        elif formats and formats[at % len(formats)]:  # A single format holds for all.
            found.append(_literal(_from_binary(value, type_id, codec), type_id))
        else:
            found.append(_literal(value.decode(codec, "replace"), type_id))
    return found


def _literal(text: str, type_id: int) -> str:
    if type_id in _NUMBERS:
        return text
    if type_id == _BOOLEAN:
        return {"t": "true", "f": "false"}.get(text, text)
    if type_id == _VOID:
        return "done"
    if has_secret(text):
        return _HIDDEN
    if len(text) > _SHORT_VALUE:
        text = text[:_SHORT_VALUE] + _CUT
    return "'" + text.replace("'", "''").replace("\n", " ") + "'"


def _from_binary(value: bytes, type_id: int, codec: str) -> str:
    with suppress(ValueError, ArithmeticError, struct.error):
        text = str(_unpacked(value, type_id, codec))
        if type_id != _BYTES and "".join(text.split()).isprintable():
            return text
    return "\\x" + value[:_SHORT_VALUE].hex()


def _unpacked(value: bytes, type_id: int, codec: str) -> object:
    if type_id in _INTEGERS:
        return int.from_bytes(value, signed=True)
    if type_id in _FLOATS:
        return struct.unpack(_FLOATS[type_id], value)[0]
    if type_id in _ARRAYS:
        return _array(value, codec)
    if type_id in (_DATE, _TIME, _TIMESTAMP, _TIMESTAMP_WITH_ZONE, _INTERVAL):
        return _time(value, type_id)
    if type_id == _BOOLEAN:
        return "t" if any(value) else "f"
    if type_id == _NUMERIC:
        return _numeric(value)
    if type_id == _UUID:
        return UUID(bytes=value)
    return (value[1:] if type_id == _JSONB else value).decode(codec)


def _time(value: bytes, type_id: int) -> object:
    if type_id == _INTERVAL:
        microseconds, days, months = struct.unpack("!qii", value)
        rest = timedelta(days=days, microseconds=microseconds)
        return f"{months} months {rest}" if months else rest
    count = int.from_bytes(value, signed=True)
    if type_id == _DATE:
        return _EPOCH.date() + timedelta(days=count)
    moment = _EPOCH + timedelta(microseconds=count)
    if type_id == _TIME:
        return moment.time()
    return moment if type_id == _TIMESTAMP else moment.replace(tzinfo=UTC)


def _numeric(value: bytes) -> str:
    count, weight, sign, scale = struct.unpack_from("!HhHH", value)
    if special := {0xC000: "NaN", 0xD000: "Infinity", 0xF000: "-Infinity"}.get(sign):
        return special
    digits = "".join(f"{group:04}" for group in struct.unpack_from(f"!{count}H", value, 8))
    number = Decimal(f"{'-' if sign else ''}0{digits}e{4 * (weight + 1 - count)}")
    return f"{number:.{scale}f}"


def _array(value: bytes, codec: str) -> str:
    dimensions, _, type_id = struct.unpack_from("!iiI", value)
    if dimensions > 1:
        raise ValueError("a nested array")
    count = min(int.from_bytes(value[12:16]), _SHORT_VALUE)
    items = messages.values(count.to_bytes(2) + value[20:])
    shown = ("NULL" if item is None else _from_binary(item, type_id, codec) for item in items)
    return "{" + ",".join(shown) + "}"
