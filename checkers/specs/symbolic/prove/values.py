"""First-order values of the expressions in a size-independent spec.

Sets and maps are what they answer: a set whether something is in it, a map what it has at a key. A
state variable answers with relations and functions that nothing is known of.

Integers are `Point`s of an ordered parameter, `Number`s that are known, the `End` of a parameter,
or the `Count` of a set: of that can be asked whether it is 0, or `HowMany` nodes there are.
Only an `Integer` has arithmetic.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, TypeAlias

import z3

from .....language.ir.nodes import Span
from .....language.ir.types import IntType, MapType, SeqType, SetType
from ..bits import Bit
from .lifting import Ordered


class Outside(Exception):
    """A construct that cannot be expressed in first-order logic, with its position."""

    def __init__(self, what: str, span: Span | None = None) -> None:
        super().__init__(what)
        self.span = span


@dataclass(frozen=True, eq=False)
class Individual:
    """A node, or a member of an enumeration; `sort` is the name of its sort."""

    sort: str
    term: z3.ExprRef


@dataclass(frozen=True, eq=False)
class Point:
    """A value of an ordered parameter, `offset` steps further on."""

    parameter: str
    low: int
    term: z3.ExprRef
    offset: int = 0


@dataclass(frozen=True, eq=False)
class Loose:
    """A temporary integer: `point` if it is `inside` the values of a parameter.

    Otherwise it is `above` them all, or below.
    """

    point: Point
    inside: Bit
    above: Bit


@dataclass(frozen=True)
class Number:
    """An integer that is known."""

    value: int


@dataclass(frozen=True, eq=False)
class Integer:
    """An int without bounds."""

    term: z3.ArithRef


@dataclass(frozen=True)
class End:
    """A parameter plus a number."""

    parameter: str
    above: int


@dataclass(frozen=True)
class HowMany:
    """The size of a sort, plus an offset."""

    sort: str
    above: int


@dataclass(frozen=True, eq=False)
class Count:
    """The cardinality of a set. If its elements are bools, a number that is 0 when it is empty."""

    of: SetOf


@dataclass(frozen=True, eq=False)
class Optional:
    """None unless `present`; `inner` is None where it can never be present."""

    present: Bit
    inner: Meaning | None


@dataclass(frozen=True, eq=False)
class Tuple:
    """A record: its fields in order of definition."""

    fields: tuple[Meaning, ...]


@dataclass(frozen=True, eq=False)
class Variants:
    """A value of a union: for each variant that it may be, when it is that and its record."""

    cases: Mapping[int, tuple[Bit, Tuple]]


@dataclass(frozen=True, eq=False)
class SetOf:
    """A set: whether a value of `element` is in it. `whole`: certainly all values are.

    A set that is written out has its `items`.
    """

    element: Any
    contains: Callable[[Meaning], Bit]
    whole: bool = False
    items: tuple[Meaning, ...] | None = None


@dataclass(frozen=True, eq=False)
class Listed:
    """A temporary sequence. Its elements are known, but not their order or number."""

    members: SetOf


@dataclass(frozen=True, eq=False)
class MapOf:
    """A map, as a function from key to value."""

    key: Any
    value: Any
    get: Callable[[Meaning], Meaning]


Meaning: TypeAlias = (
    Bit
    | Individual
    | Point
    | Loose
    | Number
    | Integer
    | End
    | HowMany
    | Count
    | Optional
    | Tuple
    | Variants
    | SetOf
    | Listed
    | MapOf
)


@dataclass(frozen=True, eq=False)
class Case:
    """Some values of a type: those that `value` has as its variables run, where `fits` holds."""

    variables: tuple[z3.ExprRef, ...]
    value: Meaning
    fits: Bit = True


def as_bit(value: Meaning) -> Bit:
    """A value that is true or false."""
    assert isinstance(value, bool | z3.BoolRef)
    return value


def as_set(value: Meaning) -> SetOf:
    """The elements of a set or sequence. Raises `Outside`."""
    found = value.members if isinstance(value, Listed) else value
    if not isinstance(found, SetOf):
        raise Outside("a collection that is not a set")
    return found


def as_tuple(value: Meaning) -> Tuple:
    """A value that is a record."""
    assert isinstance(value, Tuple)
    return value


def describe(kind: Any) -> str:
    """A type, for a message."""
    match kind:
        case IntType(low, high):
            return f"integers from {low} to {high}"
        case Ordered(parameter):
            return f"values of {parameter}"
        case SetType():
            return "sets"
        case MapType():
            return "maps"
        case SeqType():
            return "sequences"
    return type(kind).__name__.removesuffix("Type").lower() + "s"
