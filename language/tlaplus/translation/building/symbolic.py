r"""Values as the translation knows them: constants, expressions of the IR, or ways to build them.

A value is built only when its use is known. So `S \cup {x}` can become an insertion in place, and
membership in `[S -> T]` a loop over `S`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass

from quorate.language.ir.nodes import Expr, Local

from ...core.values import Value
from ..inference.shapes import Shape
from .builder import Arm, Block


@dataclass(eq=False)
class Symbolic:
    """The base of all. Only a `Computed` or a `Conditional` has a union as its shape."""

    shape: Shape


@dataclass(eq=False)
class Known(Symbolic):
    """A constant."""

    value: Value


@dataclass(eq=False)
class Computed(Symbolic):
    """An expression in the type of the shape. It is cheap to repeat, and does not trap."""

    expr: Expr


@dataclass(eq=False)
class Conditional(Symbolic):
    """The result of the one arm whose condition holds."""

    arms: list[Arm[Symbolic]]


# Functions


@dataclass(eq=False)
class Fields(Symbolic):
    """A record or a tuple."""

    fields: Mapping[Value, Symbolic]


@dataclass(eq=False)
class Updated(Symbolic):
    """A function with another value at one key. `old` is None if the key is new."""

    function: Symbolic
    key: Symbolic
    value: Symbolic
    old: Symbolic | None


@dataclass(eq=False)
class Concatenated(Symbolic):
    """One sequence after another."""

    left: Symbolic
    right: Symbolic


@dataclass(eq=False)
class Tabulated(Symbolic):
    """The function that runs `block` with its argument in `key`, and gives `result`."""

    domain: Symbolic
    key: Local
    block: Block
    result: Symbolic


# Sets


@dataclass(eq=False)
class Listed(Symbolic):
    """`{a, b, c}`."""

    elements: tuple[Symbolic, ...]


@dataclass(eq=False)
class United(Symbolic):
    """The union of two sets."""

    left: Symbolic
    right: Symbolic


@dataclass(eq=False)
class Restricted(Symbolic):
    """The elements of `left` that are in `right`, or those that are not."""

    left: Symbolic
    right: Symbolic
    is_intersection: bool


@dataclass(eq=False)
class Generated(Symbolic):
    """The `element` at the end of each way through a block. They may be `distinct`."""

    block: Block
    element: Symbolic
    distinct: bool


@dataclass(eq=False)
class Interval(Symbolic):
    """`low .. high`."""

    low: Symbolic
    high: Symbolic


@dataclass(eq=False)
class Domain(Symbolic):
    """The domain of a partial function."""

    function: Symbolic


@dataclass(eq=False)
class Space(Symbolic):
    """A set that may be too large to build, as the code for membership and for a choice."""

    contains: Callable[[Symbolic], Expr]
    draw: Callable[[], Symbolic]


def operands_of(value: Symbolic) -> Iterable[Symbolic]:
    """The values that are built whenever a value is, and that none of its blocks computes."""
    match value:
        case Fields(_, fields):
            return fields.values()
        case Listed(_, elements):
            return elements
        case Updated(_, left, _, right) | Concatenated(_, left, right) | United(_, left, right):
            return left, right
        case Restricted(_, left):
            return (left,)
    return ()


def blocks_of(value: Symbolic) -> Iterable[tuple[Block, Symbolic]]:
    """The blocks that run only if a value is used, each with its result."""
    match value:
        case Conditional(_, arms):
            return [(arm.block, arm.result) for arm in arms]
        case Generated(_, block, result) | Tabulated(_, _, _, block, result):
            return [(block, result)]
    return ()
