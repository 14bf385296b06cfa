"""Abstract values as annotations."""

from __future__ import annotations

import typing
from collections import Counter
from enum import Enum
from functools import lru_cache
from types import GenericAlias
from typing import Annotated, Any

from ..collections.frozen import UniformMap
from ..values.core import Node
from .values import (
    DEEPEST,
    NONE,
    UNIONS,
    AbstractBox,
    Values,
    boxes,
    collection_class,
    elements,
    entries,
    is_bare,
    of_hint,
    present,
    union,
)


class UninferredType:
    """A part of an annotation that could not be inferred."""


def has_gap(hint: Any) -> bool:
    """True if an inferred annotation is incomplete."""
    return hint is UninferredType or any(map(has_gap, typing.get_args(hint)))


def admitting(hint: Any, value: Any) -> Any:
    """An annotation with `| None` where the initial value, or each of its entries, is None."""
    origin = typing.get_origin(hint)
    args = typing.get_args(hint)
    if value is None:
        return hint if hint is Any or not isinstance(origin or hint, type) else _optional(hint)
    if origin in (list, dict) and args:
        inner = value.values() if type(value) is dict else value if type(value) is list else ()
        for one in [value.value] if isinstance(value, UniformMap) else inner:
            if (last := admitting(args[-1], one)) != args[-1]:
                return GenericAlias(origin, (*args[:-1], last))
    return hint


def _optional(hint: Any) -> Any:
    return hint if NONE in of_hint(hint, {}) else _either([hint, NONE])


def completed(hint: Any, values: Values) -> Any:
    """An annotation with element types for its bare collections."""
    if not is_bare(hint):
        return hint
    origin = typing.get_origin(hint) or hint
    args = typing.get_args(hint)
    if origin is Annotated:
        return Annotated[(completed(args[0], values), *args[1:])]
    if origin in UNIONS:
        return _either([completed(one, values) for one in args])
    found = [one for one in boxes(values) if one.cls is collection_class(hint)]
    if not found:
        return hint
    if not args:
        whole = hint_of(found)
        return whole if typing.is_typeddict(whole) else GenericAlias(origin, typing.get_args(whole))
    slots = [*(slot.held for slot in found[0].slots), []]
    return GenericAlias(origin, tuple(map(completed, args, slots)))


def hint_of(values: Values, depth: int = 0, *, hashed: bool = False) -> Any:
    """The annotation that admits all alternatives. `hashed`: they are keys, or in a set."""
    plain = [one for one in values if isinstance(one, type)]
    if float in plain:
        plain = [one for one in plain if one is not int]
    if Any in plain:
        simple = (one in (Any, int, str, NONE) or issubclass(one, Node) for one in plain)
        if plain == values and all(simple):
            return Any
        plain.remove(Any)
    groups: dict[object, list[AbstractBox]] = {}
    for one in boxes(values) if depth < DEEPEST else ():
        if one.slots or one.row:
            groups.setdefault((one.is_dict, one.cls in (set, frozenset)), []).append(one)
        else:
            plain.append(one.cls)
    found = union(plain, [_collection(group, depth + 1, hashed) for group in groups.values()])
    hints = sorted(present(found), key=written) or [UninferredType]
    return _either(hints + [NONE] * (NONE in found))


def _either(hints: list[Any]) -> Any:
    return typing.Union[tuple(hints)]  # noqa: UP007 - there are any number


def _collection(group: list[AbstractBox], depth: int, hashed: bool) -> Any:
    cls = group[0].cls
    if group[0].is_dict:
        if record := _record(group, depth):
            return record
        cls = next((one.cls for one in group if one.cls is not dict), dict)
        keys, values = entries(group)
        key = hint_of(keys, depth, hashed=True)
        if any(one.total for one in group):  # Here the type decides which keys there are.
            key = hint_of(present(keys), depth, hashed=True)
            key = key if _is_finite(key) else UninferredType
        return GenericAlias(cls, (key,) if cls is Counter else (key, hint_of(values, depth)))
    if cls in (set, frozenset):
        inner = hint_of(elements(group), depth, hashed=True)
        return GenericAlias(frozenset if hashed else cls, inner)
    inner = hint_of(elements(group), depth, hashed=hashed)
    lengths = sorted({len(one.slots) for one in group})
    mixed = typing.get_origin(inner) in UNIONS
    if all(one.row for one in group) and lengths[0] and (len(lengths) == 1 or mixed):
        shapes = ([one for one in group if len(one.slots) == length] for length in lengths)
        return _either([_row(shape, depth, hashed) for shape in shapes])
    return GenericAlias(tuple, (inner, ...)) if hashed or cls is tuple else GenericAlias(cls, inner)


def _record(dicts: list[AbstractBox], depth: int) -> Any:
    """A `TypedDict` for dicts with the same literal keys, whose values fit into no union."""
    dicts = [one for one in dicts if one.at()]
    if len({one.names for one in dicts}) != 1 or any(one.slots[1].held for one in dicts):
        return None
    every = entries(dicts)[1]
    whole = hint_of(present(every), depth)
    if typing.get_origin(whole) not in UNIONS or not (boxes(every) or bool in every):
        return None
    fields = {n: hint_of(union(*(one.at(n) for one in dicts)), depth) for n in dicts[0].names}
    return None if any(map(has_gap, fields.values())) else _typed_dict(tuple(fields.items()))


@lru_cache(maxsize=256)
def _typed_dict(fields: tuple[tuple[str, Any], ...]) -> Any:
    name = "".join(key.title() for key, _ in fields) + "Dict"
    return typing.cast(Any, typing.TypedDict)(name, dict(fields))


def _row(rows: list[AbstractBox], depth: int, hashed: bool) -> Any:
    columns = zip(*([slot.held for slot in one.slots] for one in rows), strict=True)
    return GenericAlias(tuple, tuple(hint_of(union(*one), depth, hashed=hashed) for one in columns))


def _is_finite(hint: Any) -> bool:
    if typing.get_origin(hint) is tuple:
        return all(map(_is_finite, typing.get_args(hint)))
    return isinstance(hint, type) and issubclass(hint, Node | Enum | bool)


def written(hint: Any, gap: str = "...") -> str:
    """An annotation as source, without its bounds."""
    origin = typing.get_origin(hint)
    inner = [written(one, gap) for one in typing.get_args(hint)]
    if origin in UNIONS:
        return " | ".join(inner)
    if origin:
        return inner[0] if origin is Annotated else f"{origin.__name__}[{', '.join(inner)}]"
    if hint is UninferredType or hint is ...:
        return gap if hint is UninferredType else "..."
    return "None" if hint is NONE else str(getattr(hint, "__name__", repr(hint)))
