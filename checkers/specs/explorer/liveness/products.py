"""The product of the stored edges with an automaton, whose transitions are made on demand."""

from __future__ import annotations

import ctypes
from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise, repeat
from typing import NamedTuple

from quorate.checkers.errors import InternalDisagreement
from quorate.language.ltl.automata import Automaton

from ...automaton_products import Demand, Path, Product, Step
from ..control import NONE
from ..kernels.graph import fields as f
from ..kernels.product import fields as p
from .renamings import Orbits, Renaming, Renamings, followed_by
from .stored_graph import LivenessGraph, path_in, words_at
from .tables import KeyTable, halves_at, mask_at, split, words_for

_AT_ONCE = 1 << 16  # nodes that are expanded between two looks at the limits
_MOST_BANS = 1 << 24
_MOST_WALKED = 1 << 30
_NODE_BYTES = 12  # its item and its rank


class Edge(NamedTuple):
    """A stored edge: the numbers of its target, its label and its renaming."""

    target: int
    label: int
    renaming: int = p.SAME_NAMES


def stored_edges(graph: LivenessGraph, first: int, last: int) -> list[Edge]:
    """The edges between two positions."""
    words = words_at(graph[p.EDGES] + 8 * first, last - first)
    renamings: Iterable[int] = repeat(p.SAME_NAMES)
    if graph[p.WIDTH]:
        renamings = halves_at(graph[p.RENAMING_OF] + 4 * first, last - first)
    return [
        Edge(word & f.HALF, word >> p.LABEL_SHIFT, renaming)
        for word, renaming in zip(words, renamings, strict=False)
    ]


class Placements(NamedTuple):
    """For each placement, the `bits` of the automaton's atoms. Runs begin with the `first` ones."""

    bits: Sequence[Sequence[int]]
    first: Sequence[int] = (0,)


class Symmetry(NamedTuple):
    """The renamings of the edges, and all that they rename."""

    renamings: Renamings
    placements: Orbits
    obligations: Orbits


class CompiledProduct(Product):
    """See `Product`, and `kernels/product/fields.py`. A step has an `Edge`."""

    def __init__(
        self,
        graph: LivenessGraph,
        labels: KeyTable,
        automaton: Automaton,
        placements: Placements,
        symmetry: Symmetry,
    ) -> None:
        self._graph = graph
        self._labels = labels
        self._placements = placements
        self._symmetry = symmetry
        self._automaton = automaton
        self._words = graph[p.MASK_WORDS] = words_for(automaton.width)
        self._state_bits = graph[p.STATE_BITS] = (graph.states + labels.end).bit_length()
        self._shift = graph[p.SHIFT] = self._state_bits + (len(placements.bits) - 1).bit_length()
        graph[p.ATOM_COUNT] = len(placements.bits[0])
        self._most_states = min(automaton.size, p.MOST_NODES >> self._shift)
        self._states: list[int] = []
        self._numbers: dict[int, int] = {}
        self._lists: dict[tuple[int, ...], ctypes.Array[ctypes.c_uint64]] = {}
        self.is_cut = self.meets_goal = False
        self._reserve()
        most = labels.end * len(placements.bits)
        self._classes = KeyTable(graph, p.CLASSES, words_for(graph[p.ATOM_COUNT]), most)
        self._bans = KeyTable(graph, p.BANS, self._words, _MOST_BANS)

    def _reserve(self) -> None:
        graph = self._graph
        graph.begin()
        nodes = self._most_states << self._shift
        for field in (f.RANKS, f.STACK, p.BAN_OF, p.SEEN, p.NAMES_OF):
            graph.reserve(field, 4 * nodes)
        for field in (f.FRAMES, p.NODES):
            graph.reserve(field, 8 * nodes)
        for field in (p.NODE_COUNT, p.SCAN, p.IS_CUT, p.FAIR_PARTS):
            graph[field] = 0
        graph.reserve(p.KEY, 8 * max(1 + graph[p.LETTER_WORDS], self._words, graph[p.WIDTH]))
        graph.reserve(p.TOTALS, 8 * 3 * self._words)
        graph.reserve(p.HAS_MET_GOAL, 8 * self._most_states)
        graph[p.LABEL_COUNT] = self._labels.end
        graph.reserve(p.CLASS_OF, 4 * self._labels.end * len(self._placements.bits))
        graph.put(p.FIRST_PLACEMENTS, self._placements.first)
        graph[p.FIRST_PLACEMENT_COUNT] = len(self._placements.first)

    @property
    def size(self) -> int:
        """The bytes in use."""
        each = _NODE_BYTES + (4 if self._graph[p.OBLIGATION_ORBITS] else 0)
        classes = self._classes.size + 4 * self._labels.end * len(self._placements.bits)
        return each * self._graph[p.NODE_COUNT] + classes

    def spread(self) -> None:
        """Find all nodes."""
        graph = self._graph
        for placement, bits in enumerate(self._placements.bits):
            table = (ctypes.c_int64 * len(bits))(*bits)
            graph.call("classify", placement, ctypes.addressof(table))
            graph.search.deadline.check()
        classes = graph[p.CLASS_COUNT] = self._classes.end
        graph.reserve(p.TRANSITIONS, 8 * classes * self._most_states)
        known = words_at(graph[p.TRANSITIONS], classes * self._most_states)
        self._number(self._automaton.start)
        while True:
            if graph.call("spread_nodes", _AT_ONCE, 0):
                known[graph[p.MISSING]] = self._transitions(*divmod(graph[p.MISSING], classes))
                graph.search.deadline.check()
            elif graph[p.SCAN] < graph[p.NODE_COUNT]:
                graph.check_limits()
            else:
                break
        self.is_cut = bool(graph[p.IS_CUT])

    def _number(self, state: int) -> int:
        """The number of a state of the automaton that some run reaches."""
        if state not in self._numbers:
            number = self._numbers[state] = len(self._states)
            if number >= self._most_states:
                raise MemoryError
            self._states.append(state)
            if self._automaton.has_met_goal(state):
                words_at(self._graph[p.HAS_MET_GOAL], number + 1)[number] = 1
                self.meets_goal = True
        return self._numbers[state]

    def _transitions(self, number: int, kind: int) -> int:
        """The address of the list for a state of the automaton, and a class of labels."""
        found = self._automaton.transitions(self._states[number], self._classes[kind])
        words = [len(found)]
        for target, requests, grants in found:
            words.append(self._number(target))
            words += split(requests, self._words) + split(grants, self._words)
        packed = (ctypes.c_uint64 * len(words))(*words)
        return ctypes.addressof(self._lists.setdefault(tuple(words), packed))

    def find_fair_parts(self, *, one_is_enough: bool = False) -> bool:
        """See `Product`."""
        return bool(self._graph.run("fair_parts", int(one_is_enough)))

    # Runs

    def path_to_goal(self) -> Path | None:
        """See `Product`."""
        position = self._graph.run("nearest_goal")
        return None if position == NONE else self._path_to(position)

    def path_to_fair_part(self) -> Path:
        """See `Product`."""
        return self._path_to(self._graph.run("nearest_fair"))

    def path_to_cut(self, *, after_start: bool) -> Path | None:
        """A shortest path whose last step leaves the bounds, perhaps not in the first state of the
        automaton.
        """
        position = self._graph.run("nearest_cut", int(after_start))
        return None if position == NONE else self._path_to(position)

    def _path_to(self, position: int) -> Path:
        nodes = path_in(self._graph[p.NODES], position)
        steps = (
            next(step for step, _ in self._steps(source) if step.target == target)
            for source, target in pairwise(nodes)
        )
        return Path(nodes[0], list(steps))

    def walk(self, start: int, demand: Demand) -> list[Step]:
        """See `Product`."""
        graph = self._graph
        graph.put(p.WANTED_GRANTS, split(demand.grants, self._words))
        graph[p.WANTED_OBLIGATION] = demand.obligation or 0
        graph[p.WANTED_NODE] = NONE if demand.node is None else demand.node
        count = graph[p.NODE_COUNT]
        most = min(_MOST_WALKED, count * max(1, len(self._symmetry.obligations.patterns)))
        reached = KeyTable(graph, p.WALK, 1, most, count)
        graph.reserve(p.BEFORE, 4 * (most + 2))
        number = graph.run("route", start)
        if number == NONE:
            raise InternalDisagreement("a fair part of a product has no fair loop")
        owed, node = divmod(reached[number], 1 << 32)
        last = demand._replace(obligation=owed or None)
        steps = [next(step for step in self._steps_in_part(node) if self._meets(step, last))]
        while number := halves_at(graph[p.BEFORE] + 4 * number, 1)[0]:
            later = owed, node
            owed, node = divmod(reached[number], 1 << 32)
            onward = self._steps_in_part(node)
            steps.append(next(it for it in onward if (self._after(it, owed), it.target) == later))
        return steps[::-1]

    def _renaming(self, step: Step) -> Renaming:
        return self._symmetry.renamings[step.edge.renaming if step.edge else p.SAME_NAMES]

    def _after(self, step: Step, obligation: int) -> int:
        """The number that an obligation has at the end of a step."""
        return self._symmetry.obligations.image(obligation, self._renaming(step))

    def _meets(self, step: Step, demand: Demand) -> bool:
        owed = demand.obligation
        if owed is None:
            return bool(step.grants & demand.grants) or step.target == demand.node
        is_enabled = self._after(step, owed) in self._enabled(step.target)
        return not (is_enabled or self._graph.is_strong(owed)) or owed in self._met(step)

    def owed(self, steps: Sequence[Step]) -> set[int]:
        """See `Product`. The obligations have the numbers that they have after the last step."""
        image = self._symmetry.obligations.image
        names = self._symmetry.renamings[p.SAME_NAMES]
        enabled = []
        met: set[int] = set()
        for step in reversed(steps):
            names = followed_by(self._renaming(step), names)
            enabled.append({image(number, names) for number in self._enabled(step.source)})
            met.update(image(number, names) for number in self._met(step))
        owed = set.intersection(*enabled) | set(filter(self._graph.is_strong, set.union(*enabled)))
        return owed - met

    # Reading the kernels' data

    def state_in(self, node: int) -> int:
        """The number of the graph's state in a node."""
        return node % (1 << self._state_bits)

    def _edges(self, node: int) -> list[Edge]:
        graph = self._graph
        state = self.state_in(node)
        if state >= graph.states:
            return [Edge(state, state - graph.states)]
        return stored_edges(graph, *words_at(graph[p.OFFSETS] + 8 * state, 2))

    def _tag(self, edge: Edge) -> int:
        return self._labels[edge.label] % (1 << 64)

    def _enabled(self, node: int) -> set[int]:
        return {self._tag(edge) >> p.OBLIGATION_SHIFT for edge in self._edges(node)} - {0}

    def _met(self, step: Step) -> set[int]:
        """The obligations of all edges for a step. Under a view, they may be several steps."""
        if step.edge is None:
            return set()
        same = [step.edge]
        if self._graph[f.SHOWN_WORDS] == self._graph[f.WORDS]:
            edges = self._edges(step.source)
            same = [edge for edge in edges if edge._replace(label=step.edge.label) == step.edge]
        return {self._tag(edge) >> p.OBLIGATION_SHIFT for edge in same}

    def _steps(self, node: int) -> Iterator[tuple[Step, int]]:
        """Yield each step from a node, with the tag of its edge."""
        graph = self._graph
        row = graph[p.TRANSITIONS] + 8 * (node >> self._shift) * graph[p.CLASS_COUNT]
        placement = node % (1 << self._shift) >> self._state_bits
        count = graph[p.LABEL_COUNT]
        classes = halves_at(graph[p.CLASS_OF] + 4 * placement * count, count)
        size = 8 * self._words
        for edge in self._edges(node):
            if edge.target == f.NOWHERE:
                continue
            tag = self._tag(edge)
            renaming = self._symmetry.renamings[edge.renaming]
            arrival = self._symmetry.placements.image(placement, renaming) << self._state_bits
            (known,) = words_at(row + 8 * classes[edge.label], 1)
            for number in range(words_at(known, 1)[0]):
                transition = known + 8 + number * (8 + 2 * size)
                target = words_at(transition, 1)[0] << self._shift | arrival | edge.target
                requests = mask_at(transition + 8, self._words)
                grants = mask_at(transition + 8 + size, self._words)
                yield Step(node, None if tag & p.STUTTERS else edge, target, requests, grants), tag

    def _steps_in_part(self, node: int) -> Iterator[Step]:
        graph = self._graph
        ranks = halves_at(graph[f.RANKS], self._most_states << self._shift)
        banned = self._bans[halves_at(graph[p.BAN_OF] + 4 * node, 1)[0]]
        for step, tag in self._steps(node):
            if ranks[step.target] == ranks[node] and not (tag & p.FAULT or step.requests & banned):
                yield step
