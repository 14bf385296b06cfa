"""Places in a state, and cells: scalar places whose values fall into a few classes."""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import IntEnum
from functools import cached_property

from quorate.language.ir.types import BoolType, EnumType, IntType, NodeType, Type, cardinality
from quorate.language.values.core import Value
from quorate.language.values.universe import Universe

EXACT = 128
"""Values of a type that each get a class, at most."""

WINDOW = range(-1, 13)
"""The values of a larger int that get a class. Those below share one, as do those above."""

MISSING = object()
"""The content of a place that does not exist, such as the head of an empty queue."""


class PathStep(IntEnum):
    """The kinds of steps in a path. The comments give the step's argument."""

    VARIABLE = 0  # its name
    CHOICE = 1  # a name; the root of a value that a step picks, which is no part of the state
    FIELD = 2  # its name
    KEY = 3  # a key of a map
    ITEM = 4  # a position in a sequence
    MEMBER = 5  # an element; the place is True if the set has it
    COPIES = 6  # an element of a bag
    SIZE = 7
    CASE = 8  # the name of a variant, or "" for the value of an option
    IS = 9  # the same; the place is True if that case applies


Step = tuple[PathStep, Value]
Route = tuple[Step, ...]

SIZE: Step = (PathStep.SIZE, None)
INNER: Step = (PathStep.CASE, "")
PRESENT: Step = (PathStep.IS, "")


@dataclass(frozen=True)
class AccessPath:
    """A part of the state before a step, or of a choice."""

    route: Route
    type: Type = field(compare=False)
    _hash: int = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "_hash", hash(self.route))

    def __hash__(self) -> int:
        return self._hash

    def at(self, step: Step, kind: Type) -> AccessPath:
        """A part of this place."""
        return AccessPath((*self.route, step), kind)

    @cached_property
    def is_cell(self) -> bool:
        """True if formulas can test the value."""
        kind = self.type
        if isinstance(kind, IntType) and self.route[-1] != SIZE and self.windowed:
            return kind.low <= 0 and kind.high >= WINDOW.stop
        return isinstance(kind, BoolType | IntType | EnumType | NodeType) and not self.windowed

    @property
    def windowed(self) -> bool:
        """True if there are too many values for a class each."""
        return cardinality(self.type) > EXACT

    @cached_property
    def classes(self) -> range:
        """The numbers that stand for a cell's classes. Others count as the nearest of them."""
        if not isinstance(self.type, IntType):
            return range(cardinality(self.type))
        if self.windowed:
            return range(max(self.type.low, WINDOW.start - 1), WINDOW.stop + 1)
        return range(self.type.low, self.type.high + 1)

    def class_of(self, value: Value) -> int:
        """The class of a cell's value, from 0."""
        if isinstance(self.type, EnumType):
            return self.type.members.index(value.name)
        number: int = value.index if isinstance(self.type, NodeType) else int(value)
        classes = self.classes
        return min(max(number, classes[0]), classes[-1]) - classes[0]


def follow(value: Value, route: Route, universe: Universe) -> Value:
    """The part of a value at the end of a route, or MISSING. A state is a dict of variables."""
    for via, which in route:
        match via:
            case PathStep.FIELD:
                value = getattr(value, which)
            case PathStep.MEMBER:
                value = which in value
            case PathStep.COPIES:
                value = value.get(which, 0)
            case PathStep.SIZE:
                value = len(value)
            case PathStep.CASE | PathStep.IS:
                applies = type(value) is universe.records[which] if which else value is not None
                if via is PathStep.IS:
                    value = applies
                elif not applies:
                    return MISSING
            case PathStep.ITEM if which >= len(value):
                return MISSING
            case _:
                value = value[which]
    return value
