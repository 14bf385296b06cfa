"""The effect of a write on cells, on reads and on other writes."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Generic, TypeVar

from .effects import StateWrite
from .formulas import bits
from .places import SIZE, AccessPath, PathStep, Route
from .terms import NO, YES, ConstantTerm, Shape, TermBuilder, UpdateTerm

T = TypeVar("T")


class WriteConflictIndex(Generic[T]):
    """Finds the items whose places a write can change."""

    def __init__(self, items: Iterable[tuple[Route, T]]) -> None:
        self._at: dict[Route, list[T]] = {}
        self._below: dict[Route, list[T]] = {}
        for route, item in items:
            self._at.setdefault(route, []).append(item)
            for length in range(1, len(route)):
                self._below.setdefault(route[:length], []).append(item)

    def __call__(self, write: StateWrite) -> Iterator[T]:
        """The items at, above and below the written place, and at the size of its set."""
        route = write.place.route
        for length in range(len(route)):
            yield from self._at.get(route[: length + 1], ())
        yield from self._below.get(route, ())
        if route[-1][0] is PathStep.MEMBER:
            yield from self._at.get((*route[:-1], SIZE), ())


def commute(one: StateWrite, other: StateWrite) -> bool:
    """True if two overlapping writes give the same in either order."""
    if one.place != other.place:
        return False
    if (a := one.shift) and (b := other.shift):
        return not (a.dropped or b.items) or not (b.dropped or a.items)
    return isinstance(one.value, ConstantTerm) and one.value == other.value


def spares(write: StateWrite, route: Route) -> bool:
    """True if a write only appends to a queue, and the route leads into an item of that queue."""
    depth = len(write.place.route)
    shift = write.shift
    return bool(shift and not shift.dropped and route[depth:] and route[depth][0] is PathStep.ITEM)


def growth(write: StateWrite, cell: AccessPath) -> tuple[int, ...] | None:
    """The amounts that a write may add to a size; None if the cell is not changed in that way."""
    route = write.place.route
    if write.shift and cell.route == (*route, SIZE):
        return (len(write.shift.items) - write.shift.dropped,)
    if route[-1][0] is PathStep.MEMBER and cell.route[-1] == SIZE:
        return (1,) if write.value == YES else (-1,) if write.value == NO else (1, -1)
    return None


def outcomes(terms: TermBuilder, write: StateWrite, cell: AccessPath) -> int:
    """The classes that a write may give to a cell. The bit above them: it may remove the cell."""
    route = cell.route[len(write.place.route) :]
    shapes: list[Shape] = [write.value]
    gone = 1 << len(cell.classes)
    if write.shift:
        if write.shift.dropped:
            return 2 * gone - 1
        shapes = [shape for item in write.shift.items for shape in item]
        route = route[1:]
    mask = 0
    for step in route:
        if step == SIZE and any(isinstance(shape, UpdateTerm) for shape in shapes):
            return 2 * gone - 1
        parts = [terms.part_of(shape, step) for shape in shapes]
        sure = all(parts) and all(isinstance(shape, ConstantTerm) for shape in shapes)
        mask |= gone if step[0] in (PathStep.ITEM, PathStep.CASE) and not sure else 0
        shapes = [shape for part in parts for shape in part]
    for shape in shapes:
        mask |= 1 << cell.class_of(shape.value) if isinstance(shape, ConstantTerm) else gone - 1
    return mask


def breaks(
    terms: TermBuilder, write: StateWrite, cell: AccessPath, masks: Iterable[int]
) -> list[int]:
    """The tests of a cell that may be true before a write and not after it."""
    if spares(write, cell.route):
        return []
    amounts = growth(write, cell)
    if amounts is None:
        given = outcomes(terms, write, cell)
        return [mask for mask in masks if given & ~mask]

    def leaves(mask: int) -> bool:
        sizes = (size + more for size in bits(mask) for more in amounts)
        return any(size in cell.classes and not mask >> size & 1 for size in sizes)

    return list(filter(leaves, masks))
