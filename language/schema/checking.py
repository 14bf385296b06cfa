"""Checks a value against an IR type, and gives it the classes that states have."""

from __future__ import annotations

import math
from collections.abc import Mapping
from enum import Enum
from typing import Any, NamedTuple

from ..collections.frozen import (
    EmptyCollection,
    FrozenSeq,
    FrozenSet,
    UniformMap,
    freeze,
    out_of_bound,
)
from ..ir import types
from ..ir.capacity import admits, exceeds
from ..ir.unions import INFINITY, content, family
from ..values.boxes import family_of
from ..values.core import (
    FrozenBag,
    FrozenMap,
    Node,
    PlusInfinity,
    Text,
    Value,
    order_key,
    variant_name,
)
from ..values.domains import values_of
from ..values.enums import name_of
from ..values.frozen_dicts import CLASSES
from ..values.tuples import Row, assembled, field_names, is_record_class
from ..values.universe import Universe
from .recursive_records import is_instance, require_capacity


class StoreTarget(NamedTuple):
    """The target of a store: its declared type, its name in messages, and the instance's world."""

    type: types.Type
    subject: str
    universe: Universe

    def of(self, inner: types.Type, subject: str | None = None) -> StoreTarget:
        """A place inside this one."""
        return StoreTarget(inner, subject or self.subject, self.universe)

    def checked(self, value: Any) -> Value:
        """See `check`."""
        return check(value, self)


def check(value: Any, place: StoreTarget) -> Value:
    """The frozen form of `value`, within the bounds of `place`.

    Raises `Trapped` (BOUND) outside the declared bounds, TypeError for a value of another type.
    """
    match place.type:
        case types.BoolType():
            if isinstance(value, bool):
                return value
        case types.IntType(low, high):
            if isinstance(value, int) and not isinstance(value, bool):
                if not low <= value <= high:
                    allowed = "int (64 bits)" if place.type == types.INT else f"{low} .. {high}"
                    out_of_bound(place.subject, value, allowed)
                return value
        case types.EnumType("str", members):
            if isinstance(value, str):
                if not admits(members, value):
                    out_of_bound(place.subject, value, f"one of {', '.join(map(repr, members))}")
                return Text(value)
        case types.EnumType(name, members):
            of_class = type(value).__name__ == name
            if isinstance(value, Enum) and of_class and name_of(value) in members:
                return value
        case types.NodeType(sort):
            if isinstance(value, Node) and value.sort.name == sort.name:
                return value
        case types.OptionType(inner):
            return None if value is None else check(value, place.of(inner))
        case types.DictType():
            return _check_dict(value, place, place.type)
        case types.RecordType(spelled="TypedDict"):
            return _check_entries(value, place, place.type)
        case types.RecordType("tuple", fields):
            if isinstance(value := freeze(value), tuple):
                if len(value) != len(fields):
                    out_of_bound(place.subject, value, f"a tuple of {len(fields)}")
                pairs = zip(value, fields, strict=True)
                return Row(*(check(item, place.of(inner)) for item, (_, inner) in pairs))
        case types.RecordType() | types.UnionType():
            return _check_record(value, place)
        case _:
            return _check_collection(value, place)
    raise TypeError(f"{place.subject}: {value!r} is not a value of its declared type")


def _check_record(value: Any, place: StoreTarget) -> Value:
    kind = place.type
    variants = kind.variants if isinstance(kind, types.UnionType) else (kind,)
    for variant in variants:
        assert isinstance(variant, types.RecordType)
        if variant.spelled == "plain":
            held = content(variant)
            if family(held) == family_of(freeze(value)) != "":
                return place.universe.records[variant.name](check(value, place.of(held)))
            if variant.name == _plain_class(value):
                return check(value, place.of(held))
        if variant.name == INFINITY.name and value == math.inf:
            return PlusInfinity()
        if is_instance(value, variant) and is_record_class(type(value)):
            fields = []
            same = True
            for field, inner in variant.fields:
                given = getattr(value, field)
                checked = check(given, place.of(inner, f"{variant.name}.{field}"))
                if isinstance(checked, FrozenSeq):
                    checked.subject = field
                fields.append(checked)
                same &= checked is given  # Only the type tells what `empty()` or `(1, 2)` is.
            if variant.spelled == "mutable":
                return assembled(place.universe.records[variant.name], fields)
            return value if same else assembled(type(value), fields)
    if isinstance(value, bool | Enum) and isinstance(value, int | str):  # NOTE(mixed)
        return _check_record(value.value if isinstance(value, Enum) else int(value), place)
    raise TypeError(f"{place.subject}: {value!r} is not a value of its declared type")


def _plain_class(value: object) -> str:
    is_text = isinstance(value, str) and not isinstance(value, Enum)
    return Text.__name__ if is_text else variant_name(value)


def _check_collection(value: Any, place: StoreTarget) -> Value:
    require_capacity(place.type)
    match place.type:
        case types.SetType(element, capacity):
            items = FrozenSet(check(item, place.of(element)) for item in value)
            check_size(len(items), capacity, place.subject, "elements")
            return items
        case types.SeqType(element, capacity):
            sequence = FrozenSeq(check(item, place.of(element)) for item in value)
            check_size(len(sequence), capacity, place.subject, "elements")
            return sequence
        case types.BagType():
            return _check_bag(value, place, place.type)
        case types.MapType():
            return _check_map(value, place, place.type)
    raise TypeError(f"{place.subject}: {value!r} is not a collection")


def check_size(size: int, capacity: int | None, subject: str, what: str) -> None:
    """Raise the trap of a collection that outgrew its capacity."""
    if exceeds(size, capacity, subject):
        out_of_bound(subject, f"{size} {what}", f"at most {capacity} {what}")


def _check_bag(value: Any, place: StoreTarget, kind: types.BagType) -> FrozenBag[Any]:
    counts: dict[Any, int] = {}
    pairs = value.items() if isinstance(value, Mapping) else ((item, 1) for item in value)
    for item, copies in pairs:
        key = check(item, place.of(kind.element))
        counts[key] = counts.get(key, 0) + copies
        check_size(counts[key], kind.copies, place.subject, "copies")
    check_size(len(counts), kind.capacity, place.subject, "distinct elements")
    return FrozenBag({key: counts[key] for key in sorted(counts, key=order_key)})


def _check_map(value: Any, place: StoreTarget, kind: types.MapType) -> FrozenMap[Any, Any]:
    keys = list(values_of(kind.key, place.universe))
    if isinstance(value, UniformMap):
        single = check(value.value, place.of(kind.value))
        return FrozenMap(dict.fromkeys(keys, single))
    if not isinstance(value, Mapping) or set(value) != set(keys):
        raise TypeError(f"{place.subject}: a map needs a value for each of {keys!r}")
    return FrozenMap({key: check(value[key], place.of(kind.value)) for key in keys})


def _check_entries(value: Any, place: StoreTarget, kind: types.RecordType) -> Value:
    name = kind.name
    kinds = dict(kind.fields)
    cls = place.universe.records[name]
    if not isinstance(value, Mapping) or set(value) != set(field_names(cls)):
        raise TypeError(f"{place.subject}: {value!r} is not a {name}")
    return cls(*(check(value[n], place.of(kinds[n], f"{name}.{n}")) for n in field_names(cls)))


def _check_dict(value: Any, place: StoreTarget, kind: types.DictType) -> Value:
    if isinstance(value, UniformMap):
        value = dict.fromkeys(values_of(kind.key, place.universe), value.value)
    elif isinstance(value, EmptyCollection):
        value = {}
    if not hasattr(value, "items"):
        raise TypeError(f"{place.subject}: {value!r} is not a dict")
    keys = place.of(kind.key, f"a key of {place.subject}")
    values = place.of(kind.value, f"{place.subject}[]")
    items = {check(key, keys): check(item, values) for key, item in value.items()}
    check_size(len(items), kind.capacity, place.subject, "keys")
    return CLASSES[kind.name].of(items)
