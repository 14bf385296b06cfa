"""Finds the parts of a packed state that tell if it is new, and those that belong to each node.

A variable consists of items, such as the values of a map by node. Its coarse digest stands for the
set of its items, and its fine digest for their multiset. Both ignore the identities of nodes.
"""

from __future__ import annotations

import random
import zlib
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from quorate.language.ir import types

from ...explorer.kernels.swarm import fields
from ...explorer.states.layout import (
    TAG,
    WORD,
    ArrayLayout,
    BitLayout,
    FieldPosition,
    NullableLayout,
    StructLayout,
)
from ..stepper import bits_of

MOST_VARIABLES = fields.STEP_DIGEST // 2
"""The variables that the views of one round can read."""
_MOST_ITEMS = 16  # that are read of a sequence, a set or a bag
_VIEWS = 24
_FINE = 0.3  # of the digests in a view
_WITH_STEP = 0.15  # of the views


class Leaf(NamedTuple):
    """A bit field, and the way to read it. Leaves with the same `salt` are interchangeable."""

    word: int
    shift: int
    mask: int
    reading: int
    salt: int


def draw_views(variables: int, claimed: Sequence[int], chance: random.Random) -> list[int]:
    """Draw masks of digests. Half of them have variables that a claim reads."""
    views = []
    for _ in range(_VIEWS):
        size = chance.randint(2, 5)
        chosen = chance.sample(range(variables), min(size, variables))
        if chance.random() < 0.5:
            chosen[1:] = chance.sample(claimed, min(size, len(claimed)))
        digests = {2 * number + int(chance.random() < _FINE) for number in chosen}
        if chance.random() < _WITH_STEP:
            digests = {*chance.sample(sorted(digests), min(2, len(digests))), fields.STEP_DIGEST}
        views.append(sum(1 << digest for digest in digests))
    return list(dict.fromkeys(views))


class Column(NamedTuple):
    """A variable, or one field of all objects in it, with the leaves of each item."""

    variable: str
    items: list[list[Leaf]]


def columns_of(name: str, variable: FieldPosition) -> Iterator[Column]:
    """The parts of a variable that views choose from. Whole objects would nearly always be new."""
    variable = _unwrapped(variable)
    if object_fields := _object_fields(variable):
        columns = [[_inside(item, part) for item in _elements(variable)] for part in object_fields]
    elif _is_unordered(variable.layout.kind):
        columns = [_elements(variable) or [variable]]
    else:
        columns = [[variable]]
    for column in columns:
        items = [list(_leaves(item, "")) for item in column]
        if any(items):
            yield Column(name, items)


def node_bits(variables: Iterable[FieldPosition]) -> list[list[int]]:
    """For each set of nodes, the bits that each node has in maps or in a list of objects."""
    found: dict[types.Type, list[int]] = {}
    for variable in map(_unwrapped, variables):
        kind = variable.layout.kind
        is_by_node = isinstance(kind, types.MapType) or _object_fields(variable)
        if is_by_node and (elements := _elements(variable)):
            key = kind.key if isinstance(kind, types.MapType) else kind
            masks = found.setdefault(key, [0] * len(elements))
            for index, element in enumerate(elements):
                masks[index] |= bits_of(element)
    of_nodes = [masks for key, masks in found.items() if isinstance(key, types.NodeType)]
    return of_nodes or list(found.values())


def _object_fields(place: FieldPosition) -> list[FieldPosition]:
    """The fields of the items of a list or a map, if those are mutable objects, such as nodes."""
    match place.layout:
        case ArrayLayout(item=StructLayout(kind=types.RecordType() as kind, parts=parts)):
            return list(parts.values()) if types.is_mutable(kind) else []
    return []


def _is_unordered(kind: types.Type) -> bool:
    if isinstance(kind, types.MapType):
        return isinstance(kind.key, types.NodeType)
    return isinstance(kind, types.SetType | types.BagType)


def _inside(outer: FieldPosition, inner: FieldPosition) -> FieldPosition:
    return FieldPosition(inner.layout, outer.word + inner.word, outer.shift + inner.shift)


def _unwrapped(place: FieldPosition) -> FieldPosition:
    """The only field of a record, such as the encoding of a dict."""
    if isinstance(place.layout, StructLayout) and len(place.layout.parts) == 1:
        return _unwrapped(_inside(place, *place.layout.parts.values()))
    return place


def _elements(place: FieldPosition) -> list[FieldPosition]:
    layout = place.layout
    if not isinstance(layout, ArrayLayout):
        return []
    count = min(layout.count, _MOST_ITEMS) if layout.header else layout.count
    return [_inside(place, layout.position(index)) for index in range(count)]


def _leaves(place: FieldPosition, path: str) -> Iterator[Leaf]:
    layout = place.layout
    mask = (1 << (layout.width if layout.small else WORD)) - 1
    leaf = Leaf(place.word, place.shift, mask, fields.AS_VALUE, zlib.crc32(path.encode()) << 8 | 1)
    match layout:
        case StructLayout(kind=types.UnionType()):
            yield from _leaves(_inside(place, layout.parts[TAG]), path)
        case StructLayout():
            for name, part in layout.parts.items():
                yield from _leaves(_inside(place, part), f"{path}.{name}")
        case ArrayLayout():
            if layout.header:
                yield from _leaves(_inside(place, layout.header), path)
            for index, element in enumerate(_elements(place)):
                position = "" if _is_unordered(layout.kind) else index
                yield from _leaves(element, f"{path}[{position}]")
        case BitLayout():
            for word in range(place.word, place.word + layout.size):
                yield leaf._replace(word=word, reading=fields.AS_SIZE)
        case NullableLayout() if _is_identity(layout.inner.kind):
            yield leaf._replace(reading=fields.AS_PRESENCE)
        case _ if mask and not _is_identity(layout.kind):
            yield leaf


def _is_identity(kind: types.Type) -> bool:
    """True for nodes, unless they are so few that they rather are values to agree on."""
    return isinstance(kind, types.NodeType) and kind.sort.size > 2
