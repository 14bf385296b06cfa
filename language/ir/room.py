"""Provisional room: the capacity of a collection that was declared without one.

The IR is finite, so `list[Job]` is translated with room for a few jobs. Outgrowing it says nothing
about the spec. The reference and the evaluator therefore raise `OutOfRoom` where a declared bound
would trap. Compiled code and solvers cannot tell the two apart, but each trap that they find is
confirmed by the reference. `language/growing.py` then translates again with more room.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any, Self

from .types import (
    INT,
    INT_MAX,
    BagType,
    DictType,
    IntType,
    MapType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)

FIRST = 4
"""Elements that a collection has room for at first."""


class Room(int):
    """A provisional capacity, or the provisional upper end of an `IntType`.

    It is equal to the plain number, so a cache must not hand out one type for an equal one.
    Collections with the same `key` grow together: equal annotations stay equal types.
    """

    key: str

    def __new__(cls, size: int, key: str) -> Self:
        """Room for `size` elements."""
        room = super().__new__(cls, size)
        room.key = key
        return room

    def __reduce__(self) -> tuple[Any, ...]:
        return Room, (int(self), self.key)


class OutOfRoom(BaseException):
    """`subject` needs more than its provisional room.

    Not an `Exception`: it passes through the handlers that blame a failure on a spec or an adapter.
    """

    def __init__(self, room: Room, needed: int, subject: str = "") -> None:
        super().__init__(room, needed, subject)
        self.room = room
        self.needed = needed
        self.subject = subject

    def __str__(self) -> str:
        return f"{self.subject or self.room.key} outgrows the room for {self.room:,} elements"


@dataclass(frozen=True)
class Rooms:
    """The room of one translation, by key; `least` is that of all other keys."""

    sizes: Mapping[str, int] = field(default_factory=dict)
    least: int = FIRST

    def of(self, key: str) -> Room:
        """The room for a key."""
        return Room(max(self.least, self.sizes.get(key, 0)), key)


UNLIMITED = Rooms(least=INT_MAX)
"""The room of a spec that only CPython runs."""


def exceeds(size: int, capacity: int | None, subject: str = "") -> bool:
    """True if a size is beyond a declared capacity. Raises OutOfRoom beyond a provisional one."""
    if capacity is None or size <= capacity:
        return False
    if isinstance(capacity, Room):
        raise OutOfRoom(capacity, size, subject)
    return True


def parts(kind: Type) -> Iterator[Type]:
    """A type and all types within it."""
    yield kind
    match kind:
        case OptionType(inner) | SetType(inner) | SeqType(inner) | BagType(inner):
            yield from parts(inner)
        case MapType(key, value):
            yield from parts(key)
            yield from parts(value)
        case RecordType(_, fields):
            for _, inner in fields:
                yield from parts(inner)
        case UnionType(variants):
            for variant in variants:
                yield from parts(variant)


def room_of(kind: Type) -> Room | None:
    """The provisional room of the type itself, if it has one."""
    limit = kind.high if isinstance(kind, IntType) else getattr(kind, "capacity", None)
    return limit if isinstance(limit, Room) else None


def is_open(kind: Type) -> bool:
    """True if a type has a part without declared bounds. Its values must never be enumerated."""
    return any(part == INT or room_of(part) is not None or _is_loose(part) for part in parts(kind))


def _is_loose(kind: Type) -> bool:
    """True for a dict whose encoding has values that are none of the dict."""
    return isinstance(kind, DictType) and kind.capacity is not None
