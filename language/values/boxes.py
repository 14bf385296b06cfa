"""The classes of the collections in a mixed union. See NOTE(mixed).

Engines tell variants apart by class. A box is equal to the collection that it was made from.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Mapping
from collections.abc import Set as AbstractSet
from functools import cache
from typing import Any

from ..ir.unions import DICTS, SEQUENCES, SETS
from .frozen_dicts import FrozenDict
from .tuples import Row, is_row


class BoxedCollection:
    """Base of the boxes."""

    __slots__ = ()
    plain: Any

    def __new__(cls: Any, real: Any) -> Any:
        """A box with the elements of a collection."""
        if issubclass(cls, FrozenDict):
            return object.__new__(cls)
        return (tuple if issubclass(cls, tuple) else frozenset).__new__(cls, real)

    def __init__(self, real: Any) -> None:
        if isinstance(self, FrozenDict):
            self._fill(real.items())

    @property
    def real(self) -> Any:
        """The collection itself."""
        if isinstance(self, Row):
            return Row(*self)
        return getattr(self.plain, "of", self.plain)(self)

    def __reduce_ex__(self, _: object) -> tuple[Any, ...]:
        return _restored, (type(self).__name__, self.plain, self.real)


@cache
def box_class(name: str, plain: type) -> type:
    """The class of a variant."""
    return type(name, (BoxedCollection, plain), {"plain": plain, "__slots__": ()})


def _restored(name: str, plain: type, real: object) -> object:
    return box_class(name, plain)(real)


def family_of(value: object) -> str:
    """The `unions.family` of a frozen value."""
    if isinstance(value, tuple | list | deque):
        return SEQUENCES if isinstance(value, Row) or not is_row(value) else ""
    return SETS if isinstance(value, AbstractSet) else DICTS if isinstance(value, Mapping) else ""
