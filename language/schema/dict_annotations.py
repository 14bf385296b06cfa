"""The types of `dict`, `defaultdict` and `Counter`, from annotations and initial values."""

from __future__ import annotations

import typing
from collections import Counter, OrderedDict, abc, defaultdict
from dataclasses import replace
from typing import Any

from ..collections.frozen import EmptyCollection, UniformMap
from ..declare.dict_families import family_of
from ..declare.members import AnnotationError
from ..ir import types
from ..ir.capacity import parts
from ..ir.dicts import ORDERED, dict_of, has_slots
from .tables import SpecFeature, TypeTables

ORIGINS = (dict, OrderedDict, defaultdict, Counter, abc.Mapping, abc.MutableMapping)
_ZEROS: dict[type, Any] = {types.IntType: 0, types.BoolType: False, types.OptionType: None}


def resolved(
    resolver: TypeTables, annotation: Any, capacity: int | None, *, hint: bool
) -> types.DictType:
    """The type of a dict annotation. A mere hint leaves the family to the value."""
    origin = typing.get_origin(annotation) or annotation
    arguments = typing.get_args(annotation)
    arguments += (int,) * (origin is Counter)
    if len(arguments) != 2:
        advice = f"write {origin.__name__}[Node{'' if origin is Counter else ', int'}], say"
        message = f"{origin.__name__} needs the types of its contents"
        raise AnnotationError(message, advice)
    key, value = map(resolver.resolve, arguments)
    if any(isinstance(part, types.DictType | types.BagType) for part in parts(key)):
        raise AnnotationError("a dict or Bag as a key", "write a tuple or a frozenset")
    if any(isinstance(part, types.BagType) for part in parts(value)):
        raise AnnotationError("a Bag inside a dict", "write Map[..., Bag[...]]")
    resolver.require_hash(key, "a key of a dict")
    kind = unbounded_dict(resolver, key, value)
    if capacity is not None and capacity < types.cardinality(key):
        kind = dict_of(key, value, capacity)
    if hint:
        return _hinted(kind)
    if origin is OrderedDict:
        kind = dict_of(key, value, kind.capacity, ORDERED)
    return replace(kind, spelled=origin.__name__)


def unbounded_dict(resolver: TypeTables, key: types.Type, value: types.Type) -> types.DictType:
    """The type of a dict that has no declared bound."""
    resolver.features.add(SpecFeature.DICTS)
    capacity = None if has_slots(key) else resolver.capacity("dict", types.tuple_of((key, value)))
    return dict_of(key, value, capacity)


def _hinted(kind: types.DictType) -> types.DictType:
    value = _hinted(kind.value) if isinstance(kind.value, types.DictType) else kind.value
    return dict_of(kind.key, value, kind.capacity, "")


def as_initial(kind: types.Type, value: object) -> types.Type:
    """A variable's type with the families of its initial value, which decide as in Python."""
    if not isinstance(kind, types.DictType | types.MapType):
        return kind
    family, default = family_of(value)
    sample = value.value if isinstance(value, UniformMap) else default
    if sample is None and isinstance(value, abc.Mapping):
        sample = next(iter(value.values()), None)
    inner = as_initial(kind.value, sample)
    if isinstance(kind, types.MapType):
        return kind if inner is kind.value else replace(kind, value=inner)
    if not isinstance(value, abc.Mapping) and kind.family == ORDERED:
        family = ORDERED
    elif not isinstance(value, abc.Mapping) and kind.spelled == "Counter":
        family = "Counter"
        default = 0
    elif not isinstance(value, abc.Mapping) and kind.spelled == "defaultdict":
        family = "defaultdict"
        default = _ZEROS.get(type(inner), EmptyCollection())
    return dict_of(kind.key, inner, kind.capacity, family, default)
