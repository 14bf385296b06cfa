"""Values of formulas: the shape is known, the leaves are `Bit` and `SmtInt`.

| type | value of a formula |
| --- | --- |
| bool | `Bit` |
| int, enumeration, node | `SmtInt`: the number, or the position |
| option | `SmtOption` |
| record | `SmtRecord` |
| union | `SmtUnion` |
| map | `SmtMap`: a value for each key |
| sequence | `SmtSequence` |
| set | `DenseSet`: a bit for each value of the element type; or `SparseSet`: its elements, sorted |
| bag | `DenseBag`: a number for each; or `SparseBag`: elements with their copies, sorted |

What does not count is unconstrained: the inner value of an option that is None, elements past the
length of a sequence. No operation looks at it.
"""

from __future__ import annotations

from collections.abc import Hashable
from dataclasses import dataclass, field
from functools import cached_property
from typing import TypeAlias

from quorate.language.ir.types import BagType, SetType, cardinality
from quorate.language.values.core import Value
from quorate.support.errors import UsageError

from . import numbers
from .bits import Bit
from .numbers import SmtInt

LARGEST = 4096
"""Values of a type of elements or keys that are written out one by one, at most."""

SMALL = 64
"""A set or bag of so few possible elements is written out whatever its capacity."""

_SLOT = 16
"""A slot for an element costs about as much as so many bits of elements written out."""


class TooLargeForFormulas(UsageError):
    """A type has too many values to write them out."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.reason = reason.removesuffix(": bound it")


@dataclass(frozen=True, eq=False)
class SmtOption:
    """None unless `present`; `inner` is None where it can never be present."""

    present: Bit
    inner: Symbolic | None


@dataclass(frozen=True, eq=False)
class SmtRecord:
    """Fields in order of definition."""

    fields: tuple[Symbolic, ...]


@dataclass(frozen=True, eq=False)
class SmtUnion:
    """The record of the variant at position `tag`; None for a variant that it cannot be."""

    tag: SmtInt
    variants: tuple[SmtRecord | None, ...]


@dataclass(frozen=True, eq=False)
class SmtMap:
    """A map: a value for each key of the domain."""

    domain: TypeDomain
    values: tuple[Symbolic, ...]


@dataclass(frozen=True, eq=False)
class SmtSequence:
    """The first `length` of the items."""

    length: SmtInt
    items: tuple[Symbolic, ...]


@dataclass(frozen=True, eq=False)
class DenseSet:
    """A set: which values of the domain are in it."""

    domain: TypeDomain
    members: tuple[Bit, ...]


@dataclass(frozen=True, eq=False)
class SetSlot:
    """A place for an element of a sparse set or bag; `copies` is 1 in a set."""

    present: Bit
    element: Symbolic
    copies: SmtInt = field(default_factory=lambda: numbers.known(1))


@dataclass(frozen=True, eq=False)
class SparseSet:
    """A set: its elements in canonical order, then slots that are not present."""

    slots: tuple[SetSlot, ...]


@dataclass(frozen=True, eq=False)
class DenseBag:
    """A bag: how many of each value of the domain."""

    domain: TypeDomain
    copies: tuple[SmtInt, ...]


@dataclass(frozen=True, eq=False)
class SparseBag:
    """A bag: its distinct elements in canonical order, then slots that are not present."""

    slots: tuple[SetSlot, ...]


Collection = DenseSet | SparseSet | DenseBag | SparseBag | SmtSequence
Symbolic: TypeAlias = Bit | SmtInt | SmtOption | SmtRecord | SmtUnion | SmtMap | Collection


@dataclass(frozen=True, eq=False)
class TypeDomain:
    """The values of a type, in canonical order, with what each is in a formula."""

    values: tuple[Value, ...]
    constants: tuple[Symbolic, ...]

    @cached_property
    def _by_key(self) -> dict[Hashable, int]:
        return {_key(constant): position for position, constant in enumerate(self.constants)}

    def position_of(self, value: Symbolic) -> int | None:
        """The position of a value that is plainly one of the constants, which saves a search."""
        key = _key(value)
        return None if key is None else self._by_key.get(key)


def _key(value: Symbolic) -> Hashable:
    """The content of a known scalar or of a record of those, and None for any other value."""
    match value:
        case bool():
            return value
        case SmtInt() if isinstance(value.term, int):
            return value.term
        case SmtRecord(fields):
            keys = tuple(map(_key, fields))
            return None if None in keys else keys
    return None


def is_dense(kind: SetType | BagType) -> bool:
    """True if a set or bag is encoded by possible value, rather than as a list of elements."""
    count = cardinality(kind.element)
    if kind.capacity is None:
        return count <= LARGEST
    return count <= max(SMALL, min(LARGEST, _SLOT * kind.capacity))
