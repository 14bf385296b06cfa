"""Values that name interchangeable nodes, in one form for both languages that is easy to rename.

In a pattern, a node is an int: its position among the nodes of all interchangeable sorts. Any other
plain value is a string. So `Vote(voter=n2, term=3)` becomes `("Vote", 1, "3")`. Two values are
equal exactly if their patterns are.
"""

from __future__ import annotations

import math
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from itertools import permutations, product

from ..ir.types import NodeSort
from ..values.tuples import field_names, has_fields

Pattern = int | str | tuple["Pattern", ...]
Placement = tuple[int, ...]
"""Other nodes for some nodes, in their order: each of the same sort, and no two the same."""

_SET = "{}"


def pattern_of(value: object, positions: Mapping[Hashable, int]) -> Pattern:
    """The pattern of a value of a class or of a module."""
    if isinstance(value, Mapping):
        return "map", set_of(pattern_of(pair, positions) for pair in value.items())
    if isinstance(value, frozenset):
        return set_of(pattern_of(element, positions) for element in value)
    if isinstance(value, tuple):
        parts = value
    elif has_fields(value):
        parts = tuple(getattr(value, name) for name in field_names(value))
    else:
        return positions.get(value, repr(value))
    return type(value).__name__, *(pattern_of(part, positions) for part in parts)


def set_of(parts: Iterable[Pattern]) -> Pattern:
    """The pattern of some parts whose order means nothing."""
    return _SET, *sorted(set(parts), key=repr)


def nodes_in(pattern: Pattern) -> tuple[int, ...]:
    """The nodes that a pattern names, each once."""
    if isinstance(pattern, tuple):
        return tuple(dict.fromkeys(node for part in pattern for node in nodes_in(part)))
    return (pattern,) if isinstance(pattern, int) else ()


def renamed(pattern: Pattern, names: Mapping[int, int]) -> Pattern:
    """A pattern with other nodes."""
    if not isinstance(pattern, tuple):
        return names[pattern] if isinstance(pattern, int) else pattern
    if pattern[:1] == (_SET,):
        return set_of(renamed(part, names) for part in pattern[1:])
    return tuple(renamed(part, names) for part in pattern)


class Interchangeable:
    """The nodes of those sorts that have no order, by position."""

    def __init__(self, sorts: Iterable[NodeSort]) -> None:
        self.sorts = [sort for sort in sorts for _ in range(sort.size) if not sort.ordered]
        """The sort of each node."""
        self.firsts = [self.sorts.index(sort) for sort in self.sorts]
        """For each node, the position of the first of its sort."""
        self._first_of = {sort.name: self.sorts.index(sort) for sort in self.sorts}

    def __len__(self) -> int:
        return len(self.sorts)

    def position(self, sort: NodeSort, index: int) -> int | None:
        """The position of a node, if it is interchangeable."""
        return self._first_of[sort.name] + index if sort.name in self._first_of else None

    def count_of_placements(self, nodes: Sequence[int]) -> int:
        """The number of `placements`."""
        return math.prod(math.perm(len(pool), len(own)) for pool, own in self._by_sort(nodes))

    def placements(self, nodes: Sequence[int]) -> Iterator[Placement]:
        """All that renamings make of some nodes."""
        groups = self._by_sort(nodes)
        sources = [node for _, own in groups for node in own]
        for rows in product(*(permutations(pool, len(own)) for pool, own in groups)):
            images = dict(zip(sources, (image for row in rows for image in row), strict=True))
            yield tuple(images[node] for node in nodes)

    def _by_sort(self, nodes: Sequence[int]) -> list[tuple[range, list[int]]]:
        """All nodes of a sort, and those among some, for each sort that these have."""
        groups: dict[range, list[int]] = {}
        for node in nodes:
            first = self.firsts[node]
            groups.setdefault(range(first, first + self.sorts[node].size), []).append(node)
        return list(groups.items())
