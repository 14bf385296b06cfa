"""States that differ in the names of nodes only.

Where a spec treats nodes alike, a state from which a log cannot go on stands for all that it can be
renamed to, as long as the rest of the log does not tell the nodes apart. `Blocks` say which nodes
may change places: those of one block, among themselves. Nodes in no block keep their names.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator
from dataclasses import dataclass
from functools import cache, lru_cache
from itertools import compress
from typing import Any

from quorate.language.ir.nodes import Property, SpecIR
from quorate.language.symmetry.order_dependence import SpecUnit, dependences, symmetric_sorts
from quorate.language.values.core import FrozenBag, FrozenMap, Node, State, Value
from quorate.language.values.universe import Universe

from .persistent import LargeBag, LargeMap, LargeSet, LongSeq

Blocks = frozenset[frozenset[Node]]

REMEMBERED = 10_000
"""Answers about states and bindings that are remembered, of each kind."""

_HERE = "(here)"
"""Stands for the node that something is said of."""


@dataclass(frozen=True)
class _ValueSplitByNode:
    """The value of a variable, taken apart.

    `alone` has, for each interchangeable node, the elements that name it and no other, with a gap
    for its name; `rest` the elements that name none, `together` those that name several.
    """

    alone: tuple[frozenset[Hashable], ...]
    rest: frozenset[Hashable]
    together: tuple[Value, ...]


@dataclass(frozen=True)
class _SymmetricNodeGroups:
    """Blocks as the places of their nodes among all that are interchangeable."""

    rows: tuple[tuple[int, ...], ...]
    others: tuple[int, ...]
    block_of: dict[Node, int]


def common(one: Blocks, other: Blocks) -> Blocks:
    """The nodes that may change places in both."""
    if one == other:
        return one
    return _blocks(a & b for a in one for b in other)


def without(blocks: Blocks, nodes: Iterable[Node]) -> Blocks:
    """Remove nodes from the blocks, so that they keep their names."""
    gone = frozenset(nodes)
    return _blocks(block - gone for block in blocks) if gone else blocks


def wider(one: Blocks, other: Blocks) -> Blocks:
    """The other blocks where they allow all that the first ones do, else the first ones.

    Blocks that depend on the state at hand would make each state a case of its own.
    """
    return other if all(any(a <= b for b in other) for a in one) else one


def _blocks(parts: Iterable[frozenset[Node]]) -> Blocks:
    return frozenset(part for part in parts if len(part) > 1)


class NodeSymmetry:
    """The interchangeable nodes of a spec, and its states up to renaming them."""

    def __init__(self, ir: SpecIR, universe: Universe, claims: Iterable[Property] = ()) -> None:
        units = {SpecUnit("property", claim.name) for claim in claims}
        breaks = (one for one in dependences(ir) if one.of_step or one.unit in units)
        fixed = {sort for one in breaks for sort in one.sorts}
        sorts = [s.name for s in ir.sorts if not s.ordered and s.name not in fixed]
        self.all = _blocks(frozenset(universe.nodes[sort]) for sort in sorts)
        self._nodes = [node for sort in sorts for node in universe.nodes[sort]]
        self._places = {node: place for place, node in enumerate(self._nodes)}
        self._kinds = [not symmetric_sorts(one.type).isdisjoint(sorts) for one in ir.variables]
        self._split = cache(self._apart)
        self._element = cache(self._with_gap)
        self._rows = cache(self._rows_of)
        # The same few are asked for at every state on the way.
        self.alike = lru_cache(REMEMBERED)(self._alike)
        self.shape = lru_cache(REMEMBERED)(self._shape)

    def named(self, root: object) -> frozenset[Node]:
        """The interchangeable nodes in a value or a pattern."""
        return frozenset(node for node in _nodes_in(root) if node in self._places)

    def form(self, state: State, blocks: Blocks) -> Hashable:
        """Something that is equal for two states only if one can be renamed to the other."""
        if not blocks:
            return state
        said = self._said(state)
        about = [tuple(one.alone[place] for one in said) for place in range(len(self._nodes))]
        rows = self._rows(blocks)
        marks = [hash(one) for one in about]
        orders = [sorted(row, key=marks.__getitem__) for row in rows.rows]
        together: Hashable = None
        if any(one.together for one in said):
            names = {
                self._nodes[place]: (number, rank)
                for number, order in enumerate(orders)
                for rank, place in enumerate(order)
            }
            together = tuple(frozenset(_renamed(e, names) for e in one.together) for one in said)
        return (
            *(value for value, named in zip(state, self._kinds, strict=True) if not named),
            *(one.rest for one in said),
            *(about[place] for order in orders for place in order),
            *(about[place] for place in rows.others),
            together,
        )

    def _alike(self, state: State) -> Blocks:
        """Nodes that a state does not tell apart: changing their places leaves it as it is."""
        said = self._said(state)
        related = self.named(tuple(one.together for one in said))
        groups: dict[Hashable, list[Node]] = {}
        for node, *about in zip(self._nodes, *(one.alone for one in said), strict=True):
            groups.setdefault((node.sort.name, *about), []).append(node)
        return _blocks(frozenset(group) - related for group in groups.values())

    def _shape(self, binding: tuple[Value, ...], blocks: Blocks) -> Hashable:
        """Something that is equal for two bindings only if one can be renamed to the other."""
        block_of = self._rows(blocks).block_of
        met: dict[Node, Hashable] = {}

        def shaped(value: Value) -> Hashable:
            if isinstance(value, Node):
                if value in block_of:
                    return met.setdefault(value, (block_of[value], len(met)))
                return value
            if hasattr(value, "__dataclass_fields__"):
                names = value.__dataclass_fields__
                return (type(value), *(shaped(getattr(value, name)) for name in names))
            if not self.named(value).isdisjoint(block_of):
                raise _UnorderedNodesError  # a set or a map has no first node
            return value  # type: ignore[no-any-return]

        try:
            return tuple(map(shaped, binding))
        except _UnorderedNodesError:
            return binding

    def _rows_of(self, blocks: Blocks) -> _SymmetricNodeGroups:
        rows = sorted(tuple(sorted(self._places[node] for node in block)) for block in blocks)
        inside = {place: number for number, row in enumerate(rows) for place in row}
        others = tuple(place for place in range(len(self._nodes)) if place not in inside)
        block_of = {self._nodes[place]: number for place, number in inside.items()}
        return _SymmetricNodeGroups(tuple(rows), others, block_of)

    def _said(self, state: State) -> list[_ValueSplitByNode]:
        """Describe each variable that can contain interchangeable nodes."""
        return [self._split(value) for value in compress(state, self._kinds)]

    def _with_gap(self, element: Value) -> tuple[frozenset[Node], Hashable]:
        """The nodes that an element names, and the element without the name if there is one."""
        nodes = self.named(element)
        return nodes, _renamed(element, dict.fromkeys(nodes, _HERE)) if len(nodes) == 1 else element

    def _apart(self, value: Value) -> _ValueSplitByNode:
        alone: list[set[Hashable]] = [set() for _ in self._nodes]
        rest = set()
        together = []
        for element in _elements(value):
            nodes, gap = self._element(element)
            if not nodes:
                rest.add(element)
            elif len(nodes) == 1:
                alone[self._places[next(iter(nodes))]].add(gap)
            else:
                together.append(element)
        return _ValueSplitByNode(tuple(map(frozenset, alone)), frozenset(rest), tuple(together))


class _UnorderedNodesError(Exception):
    """A binding in which nodes have no order."""


def _elements(value: Value) -> Iterable[Value]:
    """The parts of a value, each with its place if that matters."""
    match value:
        case FrozenMap() | LargeMap():
            return value.items()
        case tuple() | LongSeq():
            return enumerate(value)
        case frozenset() | LargeSet():
            return value
    return [value]


def _nodes_in(root: Any) -> Iterator[Node]:
    """The nodes in a value or a pattern. Types are not searched."""
    match root:
        case Node():
            yield root
        case FrozenMap() | LargeMap():
            for item in root.items():
                yield from _nodes_in(item)
        case tuple() | LongSeq() | frozenset() | LargeSet():
            for one in root:
                yield from _nodes_in(one)
        case _ if hasattr(root, "__dataclass_fields__") and not isinstance(root, type):
            for name in root.__dataclass_fields__:
                yield from _nodes_in(getattr(root, name))


def _renamed(value: Value, names: dict[Node, Any]) -> Hashable:
    """A value with other names in it, in a form that only equality needs."""
    match value:
        case Node():
            return names.get(value, value)  # type: ignore[no-any-return]
        case FrozenBag() | LargeBag() | FrozenMap() | LargeMap():
            return frozenset((_renamed(k, names), _renamed(v, names)) for k, v in value.items())
        case tuple() | LongSeq():
            return tuple(_renamed(one, names) for one in value)
        case frozenset() | LargeSet():
            return frozenset(_renamed(one, names) for one in value)
        case _ if hasattr(value, "__dataclass_fields__"):
            inner = (_renamed(getattr(value, name), names) for name in value.__dataclass_fields__)
            return (type(value), *inner)
    return value  # type: ignore[no-any-return]
