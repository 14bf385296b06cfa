"""Frozen records with one field of their own class, such as `parent: Block | None`.

NOTE(chains): the type is unrolled to a provisional depth. The parent of a `Block` is a `Block__1`,
and so on; all levels have the author's class. The link of the last level is always None, and its
type only carries the room. Expressions of the author's always have the outermost type.
"""

from __future__ import annotations

import types
import typing
from collections.abc import Sequence
from typing import Any

from ..ir.capacity import LONGEST_CHAIN, Capacity, Chain, exceeds
from ..ir.types import BOOL, OptionType, RecordType, SeqType, Type, class_name
from .tables import SpecFeature, TypeTables


def link_in(cls: type, hints: Sequence[tuple[str, Any]]) -> str | None:
    """The field of type `cls | None`, if there is exactly one."""
    found = [
        name
        for name, hint in hints
        if typing.get_origin(hint) in (typing.Union, types.UnionType)
        and typing.get_args(hint) in ((cls, type(None)), (type(None), cls))
    ]
    return found[0] if len(found) == 1 else None


def unrolled(resolver: TypeTables, cls: type, flat: RecordType, link: str) -> RecordType:
    """A record type with the levels below it in its field `link`."""
    capacity = resolver.capacities.of(Chain(flat.name))
    depth = min(capacity, LONGEST_CHAIN)
    inner: Type = SeqType(BOOL, Capacity(depth, capacity.key))
    for level in reversed(range(depth)):
        name = f"{flat.name}__{level}" if level else flat.name
        fields = tuple((n, OptionType(inner) if n == link else k) for n, k in flat.fields)
        inner = made = RecordType(name, fields, flat.spelled)
        resolver.records[name] = cls  # The outermost comes last, so a class is looked up as that.
    resolver.features.add(SpecFeature.CHAINS)
    return made


def is_instance(value: object, kind: RecordType) -> bool:
    """True if a value has the class of a record type, at any level."""
    return type(value).__name__ == kind.name or type(value).__name__ == class_name(kind)


def is_end(kind: Type) -> bool:
    """True for the type in the link of the last level."""
    return isinstance(kind, SeqType) and isinstance(getattr(kind.capacity, "key", None), Chain)


def require_capacity(kind: Type) -> None:
    """Raise OutOfCapacity if a value of this type would be a record below the last level."""
    if isinstance(kind, SeqType) and is_end(kind):
        exceeds(kind.capacity + 1, kind.capacity, "a chain of records")
