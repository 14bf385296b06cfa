"""The values in a history: those of JSON and EDN, in a form that can be hashed and compared."""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Callable, Mapping, Sequence
from collections.abc import Set as AbstractSet
from enum import Enum
from typing import Any

SCALARS = frozenset({int, str, type(None)})
EMPTY: tuple[Any, ...] = (None, "", ())
"""The answers for a key that nobody has written."""
_SEQUENCES = list, tuple
_FLOAT_DIGITS = 17


class StrictEqualityValue(Enum):
    """Values that Python compares wrongly for our purpose: `True == 1`, and `nan != nan`."""

    TRUE = "true"
    FALSE = "false"
    NAN = "NaN"


TRUE = StrictEqualityValue.TRUE
FALSE = StrictEqualityValue.FALSE


@dataclasses.dataclass(frozen=True)
class HashableMap:
    """A map, as a set of pairs."""

    pairs: frozenset[tuple[Any, Any]]


class LongFloat(float):
    """A number with more digits than a float holds. A time needs them all."""

    digits: str


def float_of(digits: str) -> float:
    """The number that a file has, for the `parse_float` of a parser."""
    number = float(digits)
    if len(digits) < _FLOAT_DIGITS or repr(number) == digits:
        return number
    number = LongFloat(number)
    number.digits = digits
    return number


def truth(holds: bool) -> StrictEqualityValue:
    """A bool as a value."""
    return TRUE if holds else FALSE


def frozen(value: Any, other: Callable[[Any], str] | None = None) -> Any:
    """The value for a Python object. A part that is no data goes to `other`, or is a TypeError."""
    if isinstance(value, _SEQUENCES):
        if SCALARS.issuperset(map(type, value)):
            return tuple(value)
        return tuple([one if type(one) in SCALARS else frozen(one, other) for one in value])
    if type(value) in SCALARS or isinstance(value, StrictEqualityValue | HashableMap):
        return value
    if isinstance(value, bool):
        return truth(value)
    if isinstance(value, Enum):
        return value.name
    if isinstance(value, float) and value.is_integer() and abs(value) < 1e16:
        return int(value)
    if isinstance(value, int | float | str):
        return value if value == value else StrictEqualityValue.NAN
    if isinstance(value, bytes | bytearray):
        return value.decode(errors="surrogateescape")
    if isinstance(value, Mapping):
        return HashableMap(frozenset(frozen(pair, other) for pair in value.items()))
    if isinstance(value, AbstractSet | Sequence):
        items = (frozen(one, other) for one in value)
        return frozenset(items) if isinstance(value, AbstractSet) else tuple(items)
    if dataclasses.is_dataclass(value):
        fields = dataclasses.fields(value)
        return frozen({one.name: getattr(value, one.name) for one in fields}, other)
    if other is not None:
        return other(value)
    raise TypeError(f"a {type(value).__name__} is no number, text, list, set or map")


def thawed(value: Any) -> Any:
    """A value as JSON data. A set becomes a sorted list, and the keys of a map become text."""
    if isinstance(value, StrictEqualityValue):
        return json.loads(value.value)
    if isinstance(value, tuple):
        return [thawed(one) for one in value]
    if isinstance(value, frozenset):
        return [thawed(one) for one in sorted(value, key=_rank)]
    if isinstance(value, HashableMap):
        pairs = sorted(value.pairs, key=lambda pair: _rank(pair[0]))
        return {key if isinstance(key, str) else _text(key): thawed(one) for key, one in pairs}
    return value


def _rank(value: Any) -> tuple[bool, Any]:
    return (False, value) if isinstance(value, int | float) else (True, _text(value))


def _text(value: Any) -> str:
    if type(value) is int:
        return str(value)
    return json.dumps(thawed(value), ensure_ascii=False, default=str)


def shown(value: Any, most: int = 60) -> str:
    """A value as one short line."""
    text = _text(value)
    return text if len(text) <= most else f"{text[: most // 2]}…{text[1 - most // 2 :]}"


def named(value: Any) -> str:
    """The name of a process or an operation: without quotes, if it is a plain word."""
    plain = isinstance(value, str) and value.isprintable() and 0 < len(value) <= 60
    return value if plain else shown(value)
