"""First-order values of the expressions in a size-independent spec.

Sets and maps are what they answer: a set whether something is in it, a map what it has at a key. A
state variable answers with relations and functions that nothing is known of.

Integers are `OrdinalValue`s of an ordered parameter, `KnownInt`s that are known, the `ParamOffset`
of a parameter, the `SortSize` of a node set, or the `SetCardinality` of a set (see `counting`).
Only an `UnboundedInt` has full arithmetic.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, TypeAlias

import z3

from quorate.language.ir.nodes import SourceSpan
from quorate.language.ir.types import IntType, MapType, SeqType, SetType

from ..bits import Bit
from .generalizing import OrderedIntType


class NotFirstOrder(Exception):
    """A construct that cannot be expressed in first-order logic, with its position."""

    def __init__(self, what: str, span: SourceSpan | None = None) -> None:
        super().__init__(what)
        self.span = span


@dataclass(frozen=True, eq=False)
class SortElement:
    """A node, or a member of an enumeration; `sort` is the name of its sort."""

    sort: str
    term: z3.ExprRef


@dataclass(frozen=True, eq=False)
class OrdinalValue:
    """A value of an ordered parameter, `offset` steps further on."""

    parameter: str
    term: z3.ExprRef
    offset: int = 0


@dataclass(frozen=True, eq=False)
class MaybeOrdinal:
    """A temporary integer: `point` if it is `inside` the values of a parameter.

    Otherwise it is `above` them all, or below.
    """

    point: OrdinalValue
    inside: Bit
    above: Bit


@dataclass(frozen=True)
class KnownInt:
    """An integer that is known."""

    value: int


@dataclass(frozen=True, eq=False)
class UnboundedInt:
    """An int without bounds."""

    term: z3.ArithRef


@dataclass(frozen=True)
class ParamOffset:
    """A parameter plus a number."""

    parameter: str
    above: int


@dataclass(frozen=True)
class SortSize:
    """The size of a sort, plus an offset."""

    sort: str
    above: int


@dataclass(frozen=True, eq=False)
class SetCardinality:
    """The number `(times * len(of) + sizes * len(sort) + plus) // divisor`.

    Unless `exact`, `len(of)` stands for a count that is only known to be 0 when the set is empty.
    """

    of: LogicSet | None
    times: int = 1
    sort: str = ""
    sizes: int = 0
    plus: int = 0
    divisor: int = 1
    exact: bool = True


@dataclass(frozen=True, eq=False)
class LogicOption:
    """None unless `present`; `inner` is None where it can never be present."""

    present: Bit
    inner: Meaning | None


@dataclass(frozen=True, eq=False)
class LogicRecord:
    """A record: its fields in order of definition."""

    fields: tuple[Meaning, ...]


@dataclass(frozen=True, eq=False)
class LogicUnion:
    """A value of a union: for each variant that it may be, when it is that and its record."""

    cases: Mapping[int, tuple[Bit, LogicRecord]]


@dataclass(frozen=True, eq=False)
class LogicSet:
    """A set: whether a value of `element` is in it. `whole`: certainly all values are.

    A set that is written out has its `items`.
    """

    element: Any
    contains: Callable[[Meaning], Bit]
    whole: bool = False
    items: tuple[Meaning, ...] | None = None


@dataclass(frozen=True, eq=False)
class UnorderedSequence:
    """A temporary sequence. Its elements are known, but not their order or number."""

    members: LogicSet


@dataclass(frozen=True, eq=False)
class LogicMap:
    """A map, as a function from key to value."""

    key: Any
    value: Any
    get: Callable[[Meaning], Meaning]


LogicNumber: TypeAlias = (
    OrdinalValue | MaybeOrdinal | KnownInt | UnboundedInt | ParamOffset | SortSize | SetCardinality
)
Meaning: TypeAlias = (
    Bit
    | SortElement
    | LogicNumber
    | LogicOption
    | LogicRecord
    | LogicUnion
    | LogicSet
    | UnorderedSequence
    | LogicMap
)


@dataclass(frozen=True, eq=False)
class QuantifiedValues:
    """Some values of a type: those that `value` has as its variables run, where `fits` holds."""

    variables: tuple[z3.ExprRef, ...]
    value: Meaning
    fits: Bit = True


def as_set(value: Meaning) -> LogicSet:
    """The elements of a set or sequence. Raises `NotFirstOrder`."""
    found = value.members if isinstance(value, UnorderedSequence) else value
    if not isinstance(found, LogicSet):
        raise NotFirstOrder("a collection that is not a set")
    return found


def as_tuple(value: Meaning) -> LogicRecord:
    """A value that is a record."""
    assert isinstance(value, LogicRecord)
    return value


def describe(kind: Any) -> str:
    """A type, for a message."""
    match kind:
        case IntType(low, high):
            return f"integers from {low} to {high}"
        case OrderedIntType(parameter):
            return f"values of {parameter}"
        case SetType():
            return "sets"
        case MapType():
            return "maps"
        case SeqType():
            return "sequences"
    return type(kind).__name__.removesuffix("Type").lower() + "s"
