"""Partial descriptions of values in a log, and the values that match them."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from random import Random
from typing import Any

from quorate.language.ir.types import BagType, MapType, RecordType, SeqType, SetType, Type
from quorate.language.values.core import Value
from quorate.traces.itf.values import ValueCodec


@dataclass(frozen=True)
class Part:
    """A part of a value as JSON, and whether it is one of a value."""

    told: Any
    admits: Callable[[Value], bool]


def part_of(value: Value, kind: Type, codec: ValueCodec, random: Random) -> Part:
    """Some of what there is to tell; all of it where a type has no parts."""
    match kind:
        case SetType(element) | BagType(element) if value:
            return _some(value, element, codec, random)
        case SeqType(element):
            return _ends(value, element, codec, random)
        case MapType(key, inner):
            place = random.choice(list(value))
            said = part_of(value[place], inner, codec, random)
            told = {"#map": [[codec.encode(place, key), said.told]]}
            return Part(told, lambda other: said.admits(other[place]))
        case RecordType(fields=fields) if fields:
            name, inner = random.choice(fields)
            said = part_of(getattr(value, name), inner, codec, random)
            return Part({name: said.told}, lambda other: said.admits(getattr(other, name)))
    return whole(value, kind, codec, random)


def whole(value: Value, kind: Type, codec: ValueCodec, _: Random) -> Part:
    """All of it."""
    return Part(codec.encode(value, kind), lambda other: bool(other == value))


def _some(value: Value, element: Type, codec: ValueCodec, random: Random) -> Part:
    """An element of a set or of a bag, as often as it is there or less."""
    one = random.choice(list(value))
    copies = random.randint(1, value[one]) if isinstance(value, Mapping) else 1

    def admits(other: Value) -> bool:
        return bool(other.get(one, 0) >= copies if isinstance(other, Mapping) else one in other)

    return Part({"includes": [codec.encode(one, element)] * copies}, admits)


def _ends(value: Sequence[Value], element: Type, codec: ValueCodec, random: Random) -> Part:
    """The length of a sequence, or its last element."""
    if value and random.random() < 0.5:
        last = codec.encode(value[-1], element)
        return Part({"last": last}, lambda other: len(other) > 0 and other[-1] == value[-1])
    return Part({"length": len(value)}, lambda other: len(other) == len(value))
