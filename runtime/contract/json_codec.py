"""Stores dataclass records as canonical JSON, and checks their types in both directions."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from dataclasses import fields, is_dataclass
from enum import Enum
from functools import partial
from types import NoneType
from typing import Any, TypeVar, get_args, get_origin, get_type_hints

from .errors import LocalError
from .persistence import RecordCodec, decoding, storable
from .schema import alternatives

R = TypeVar("R")
_Reader = Callable[[Any], Any]


class JsonCodec(RecordCodec[R]):
    """A codec derived from the annotations of record classes.

    Fields may be `str`, `int`, `bool`, enumerations, tuples, dataclasses, and `X | None`.
    A dataclass without fields may take the place of None; it is stored as null too.
    """

    def __init__(
        self, kinds: Mapping[str, type[R]], key: Callable[[R], str] = lambda _: "record"
    ) -> None:
        """`kinds` maps stored names to record classes; `key` gives a record's key in the log.

        Raises TypeError for a field that cannot be stored.
        """
        self._names = {kind: name for name, kind in kinds.items()}
        self._readers = {name: _object_reader(kind) for name, kind in kinds.items()}
        self._key = key
        for kind in kinds.values():
            if "record" in get_type_hints(kind):
                raise TypeError(f"{kind.__name__}: the field name 'record' is reserved")

    def encode(self, record: R) -> bytes:
        """The record as JSON with sorted keys. Raises LocalError if `decode` would refuse it."""
        if type(record) not in self._names:
            raise LocalError(f"cannot store a {type(record).__name__}: it is no record of this log")
        record = storable(record, type(record))
        tagged = {"record": self._names[type(record)], **(_plain(record) or {})}
        return _ENCODER.encode(tagged).encode()

    def decode(self, entry: bytes) -> R:
        """The inverse of `encode`. Raises DamagedRecordError."""
        with decoding(entry):
            tagged = json.loads(entry)
            record: R = self._readers[tagged.pop("record")](tagged)
        return record

    def to_entry(self, record: R) -> tuple[str, bytes]:
        """See `RecordCodec`."""
        entry = self.encode(record)
        return self._key(record), entry

    def from_entry(self, key: str, entry: bytes) -> R:
        """See `RecordCodec`."""
        return self.decode(entry)


def _plain(value: Any) -> Any:
    if isinstance(value, Enum):
        return value.value
    return {one.name: getattr(value, one.name) for one in fields(value)} or None


_ENCODER = json.JSONEncoder(sort_keys=True, separators=(",", ":"), default=_plain)


def _reader(kind: Any) -> _Reader:
    """A function that converts parsed JSON to a type, or raises."""
    members = alternatives(kind)
    kind = kind if members[1:] else members[0]
    origin = get_origin(kind)
    arguments = get_args(kind)
    if kind in (str, int, bool):
        return partial(_expect, kind)
    if _is_null(kind):
        return lambda value: _expect(NoneType, value) or kind()
    if is_dataclass(kind):
        return _object_reader(kind)
    if origin is tuple and arguments[1:] == (...,):
        item = _reader(arguments[0])
        return lambda value: tuple(map(item, _expect(list, value)))
    if origin is tuple:
        items = [_reader(one) for one in arguments]
        return lambda value: tuple(
            read(one) for read, one in zip(items, _expect(list, value), strict=True)
        )
    if sorted(map(_is_null, members)) == [False, True]:
        some, null = map(_reader, sorted(members, key=_is_null))
        return lambda value: null(value) if value is None else some(value)
    if isinstance(kind, type) and issubclass(kind, Enum) and all(map(_is_scalar, kind)):
        return kind
    raise TypeError(
        f"cannot store {kind} as JSON: use str, int, bool, an Enum, a tuple, a dataclass or "
        "X | None, or write a RecordCodec"
    )


def _object_reader(kind: Any) -> _Reader:
    hints = get_type_hints(kind)
    if derived := [one.name for one in fields(kind) if not one.init]:
        raise TypeError(f"cannot store {kind.__name__}.{derived[0]}: its constructor lacks it")
    readers = {one.name: _reader(hints[one.name]) for one in fields(kind)}
    return lambda value: kind(**{name: readers[name](one) for name, one in value.items()})


def _is_scalar(member: Enum) -> bool:
    return isinstance(member.value, str | int | float | None)


def _is_null(kind: Any) -> bool:
    return kind is NoneType or (is_dataclass(kind) and not fields(kind))


def _expect(kind: type, value: Any) -> Any:
    if type(value) is not kind:  # `isinstance` would accept a bool as an int
        raise TypeError(f"expected {kind.__name__}, got {value!r}")
    return value
