"""Numbered renamings of nodes, and the tables by which kernels apply them to numbered things."""

from __future__ import annotations

import ctypes
from collections.abc import Iterable
from functools import reduce

from quorate.language.symmetry.patterns import (
    Interchangeable,
    Pattern,
    Placement,
    nodes_in,
    renamed,
)

from ..calls import call
from ..compiled import CompiledCheck
from ..kernels.graph import fields as f
from ..kernels.product import fields as p
from ..threads.workers import Words
from .stored_graph import LivenessGraph
from .tables import KeyTable

Renaming = tuple[int, ...]
"""For each interchangeable node, the position that it gets."""

_MOST_RENAMINGS = 1 << 28
_MOST_IMAGES = 100_000  # of the patterns in some orbits: Python makes so many in a second or two
_MOST_ENTRIES = 1 << 26  # of their tables


class OrbitsTooLarge(Exception):
    """The renamings of a pattern are too many to list."""

    def __init__(self, pattern: Pattern) -> None:
        super().__init__()
        self.pattern = pattern


def inverse(renaming: Renaming) -> Renaming:
    """The renaming that undoes one."""
    return tuple(sorted(range(len(renaming)), key=renaming.__getitem__))


def followed_by(first: Renaming, second: Renaming) -> Renaming:
    """The renaming that does what two do."""
    return tuple(second[image] for image in first)


class Renamings:
    """The renamings that the kernels have met. Without symmetry there is one, of no nodes."""

    def __init__(self, graph: LivenessGraph, compiled: CompiledCheck) -> None:
        self._compiled = compiled
        self.nodes = Interchangeable(compiled.native.spec.sorts if compiled.symmetric else ())
        width = graph[p.WIDTH] = len(self.nodes)
        graph[p.PLACEMENTS] = graph[p.OBLIGATION_ORBITS] = graph[p.GENERATOR_COUNT] = 0
        graph.put(p.FIRSTS, self.nodes.firsts)
        graph.reserve(p.RENAMED_BY, 8 * graph[f.RAW_LIMIT])
        graph.reserve(p.SLOTS, 8 * (1 + width) * width * width)
        graph.reserve(p.GENERATORS, 8 * width * width)
        self._table = KeyTable(graph, p.RENAMINGS, width, _MOST_RENAMINGS if width else 1)
        graph.call("number_same_names", 0, 0)

    def __getitem__(self, number: int) -> Renaming:
        return self._table.words(number)

    @property
    def size(self) -> int:
        """The bytes in use."""
        return self._table.size

    def applied(self, renaming: Renaming, state: Words) -> Words:
        """A state whose nodes have other names."""
        indices = tuple(image - self.nodes.firsts[image] for image in renaming)
        image = (ctypes.c_uint64 * len(state))()
        call(self._compiled.native.addresses["permute"], tuple(state), indices, image)
        return tuple(image)


class Orbits:
    """Some patterns, numbered from 0, and after them all that renamings make of them.

    Raises OrbitsTooLarge.
    """

    def __init__(self, nodes: Interchangeable, patterns: Iterable[Pattern] = ()) -> None:
        self._nodes = nodes
        self.patterns = list(patterns)
        self._numbers = {pattern: number for number, pattern in enumerate(self.patterns)}
        self._rows: dict[int, tuple[ctypes.Array[ctypes.c_uint32], Placement]] = {}
        self._images = self._entries = 0
        for number, pattern in enumerate(tuple(self.patterns)):
            if number not in self._rows and nodes_in(pattern):
                self._add_orbit(pattern)
        self._packed = {
            number: (ctypes.c_int64 * (p.ROW_NODES + len(own)))(
                ctypes.addressof(table), len(own), *own
            )
            for number, (table, own) in self._rows.items()
        }

    def _add_orbit(self, pattern: Pattern) -> None:
        named = nodes_in(pattern)
        entries = len(self._nodes) ** len(named)
        self._images += self._nodes.count_of_placements(named)
        self._entries += entries
        if self._images > _MOST_IMAGES or self._entries > _MOST_ENTRIES:
            raise OrbitsTooLarge(pattern)
        table = (ctypes.c_uint32 * entries)()
        for placement in self._nodes.placements(named):
            image = renamed(pattern, dict(zip(named, placement, strict=True)))
            number = self._numbers.setdefault(image, len(self.patterns))
            if number == len(self.patterns):
                self.patterns.append(image)
            table[self._index(placement)] = number
            self._rows.setdefault(number, (table, placement))

    def _index(self, nodes: Iterable[int]) -> int:
        return reduce(lambda index, node: index * len(self._nodes) + node, nodes, 0)

    def image(self, number: int, renaming: Renaming) -> int:
        """The number of a pattern after a renaming."""
        if number not in self._rows:
            return number
        table, own = self._rows[number]
        return int(table[self._index(renaming[node] for node in own)])

    def put(self, graph: LivenessGraph, field: int) -> None:
        """Point a field at the rows, which last as long as this object. It is 0 without any."""
        rows = map(self._packed.get, range(len(self.patterns)))
        graph.put(field, [ctypes.addressof(row) if row else 0 for row in rows])
        if not self._rows:
            graph[field] = 0
