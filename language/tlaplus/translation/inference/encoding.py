"""The IR type of each shape, and the way of values between the evaluator and the IR."""

from __future__ import annotations

from collections.abc import Iterable
from functools import cache
from hashlib import blake2b
from typing import TypeVar, cast

from quorate.language.ir import types
from quorate.language.ir.types import Type
from quorate.language.values.core import FrozenMap, Text
from quorate.language.values.tuples import Row
from quorate.language.values.universe import Universe

from ...core.values import FALSE, TRUE, Value, function_of, pairs_of
from .lattice import join
from .shapes import (
    Atoms,
    Booleans,
    Integers,
    Mixed,
    Nodes,
    Partials,
    Records,
    Sequences,
    Sets,
    Shape,
    Tables,
    admits,
    values_in,
)

T = TypeVar("T", bound=Type)

CONTENT = "_0"
"""The only field of a variant that is no record."""

_TYPES: dict[Type, Type] = {types.BOOL: types.BOOL}


def shared(kind: T) -> T:
    """The one object for all types that are equal to this."""
    return cast(T, _TYPES.setdefault(kind, kind))


@cache
def type_of(shape: Shape) -> Type:
    """The type that encodes a shape. Shapes with the same type have the same values."""
    return shared(_type_of(shape))


def _type_of(shape: Shape) -> Type:
    match shape:
        case Integers(extent):
            return types.IntType(extent.low, extent.high)
        case Atoms(members):
            return types.strings(map(member_name, members))
        case Nodes():
            return types.NodeType(sort_of(shape))
        case Sets(element, size):
            return types.SetType(type_of(element), size.high)
        case Records(keys, values):
            return _record(keys, values)
        case Tables(key, value):
            return types.MapType(type_of(key), type_of(value))
        case Sequences(value, size):
            return types.SeqType(type_of(value), size.high)
        case Partials(key, value) if shape.has_slots:
            return types.MapType(type_of(key), option_of(value))
        case Partials(size=size):
            return types.SetType(pair_of(shape), size.high)
        case Mixed(variants) if variants:
            records = sorted(map(variant_of, variants), key=lambda record: record.name)
            return types.UnionType(tuple(records))
    return types.BOOL


def _record(keys: tuple[Value, ...] | None, values: Iterable[Shape]) -> types.RecordType:
    """A record whose name is a digest of its definition, since records are nominal in the IR."""
    fields = types.tuple_of(map(type_of, values)).fields
    digest = blake2b(repr((keys, fields)).encode(), digest_size=8).hexdigest()
    return types.RecordType(f"record_{digest}", fields)


@cache
def variant_of(shape: Shape) -> types.RecordType:
    """The record that stands for a shape in a union."""
    if isinstance(shape, Records):
        return cast(types.RecordType, type_of(shape))
    return shared(_record(None, (shape,)))


@cache
def option_of(shape: Shape) -> types.OptionType:
    """The type of a value that may be missing."""
    return shared(types.OptionType(type_of(shape)))


@cache
def pair_of(shape: Partials) -> types.RecordType:
    """The type of an argument with its result."""
    return shared(types.tuple_of((type_of(shape.key), type_of(shape.value))))


def sort_of(shape: Nodes) -> types.NodeSort:
    """The sort of a symmetric set."""
    return types.NodeSort(f"like_{member_name(shape.members[0])}", len(shape.members))


def member_name(atom: Value) -> str:
    """The name of a string or a model value in an enumeration."""
    return f"'{atom}" if type(atom) is str else str(atom.name)


def covers(wide: Shape, narrow: Shape) -> bool:
    """True if it is plain that one shape has all values of another."""
    return type_of(join(wide, narrow)) is type_of(wide)


def decoded(shape: Shape, value: Value) -> Value:
    """The value of TLA+ that a value of the IR encodes."""
    match shape:
        case Booleans():
            return TRUE if value else FALSE
        case Atoms():
            return _by_name(shape)[value]
        case Nodes(members):
            return members[value.index]
        case Sets(element):
            return frozenset(decoded(element, item) for item in value)
        case Records(keys, shapes):
            fields = (decoded(field, getattr(value, f"_{at}")) for at, field in enumerate(shapes))
            return function_of(zip(keys, fields, strict=True))
        case Sequences(element):
            return tuple(decoded(element, item) for item in value)
        case Tables(key, result) | Partials(key, result):
            pairs = value if isinstance(value, frozenset) else value.items()
            return function_of(
                (decoded(key, k), decoded(result, v)) for k, v in pairs if v is not None
            )
        case Mixed():
            variant = _by_name(shape)[type(value).__name__]
            is_record = isinstance(variant, Records)
            return decoded(variant, value if is_record else getattr(value, CONTENT))
    return value


@cache
def _by_name(shape: Atoms | Mixed) -> dict[str, Value]:
    if isinstance(shape, Atoms):
        return {member_name(member): member for member in shape.members}
    return {variant_of(variant).name: variant for variant in shape.variants}


def encoded(shape: Shape, value: Value, universe: Universe) -> Value:
    """The value of the IR for a value that the shape admits."""

    def inner(part: Shape, item: Value) -> Value:
        return None if item is None else encoded(part, item, universe)

    match shape:
        case Booleans():
            return value is TRUE
        case Atoms():
            return Text(member_name(value))
        case Nodes(members):
            return universe.nodes[sort_of(shape).name][members.index(value)]
        case Sets(element):
            return frozenset(inner(element, item) for item in value)
        case Records(keys, shapes):
            fields = map(dict(pairs_of(value)).get, keys)
            return universe.maker(variant_of(shape).name)(*map(inner, shapes, fields))
        case Sequences(element):
            return tuple(inner(element, item) for item in value)
        case Partials(key, result) if not shape.has_slots:
            return frozenset(Row(inner(key, k), inner(result, v)) for k, v in pairs_of(value))
        case Tables(key, result) | Partials(key, result):
            given = dict(pairs_of(value))
            return FrozenMap((inner(key, k), inner(result, given.get(k))) for k in values_in(key))
        case Mixed(variants):
            variant = next(variant for variant in variants if admits(variant, value))
            content = inner(variant, value)
            if isinstance(variant, Records):
                return content
            return universe.maker(variant_of(variant).name)(content)
    return value
