"""The product of the stored edges with an automaton, whose transitions are made on demand."""

from __future__ import annotations

import ctypes
from collections.abc import Iterator, Sequence
from itertools import pairwise

from quorate.checkers.errors import InternalDisagreement
from quorate.language.ltl.automata import Automata, Automaton

from ...automaton_products import Demand, Path, Product, Step
from ..control import NONE
from ..kernels.graph import fields as f
from ..kernels.product import fields as p
from ..threads.memory import affordable
from .stored_graph import LivenessGraph, path_in, words_at

_AT_ONCE = 1 << 16  # nodes that are expanded between two looks at the limits
_MOST_BANS = 1 << 24
_LEAST_CHAINS = 1 << 10
_NODE_BYTES = 12  # its item and its rank


def halves_at(address: int, count: int) -> ctypes.Array[ctypes.c_uint32]:
    """A view of memory."""
    return (ctypes.c_uint32 * count).from_address(address)


def words_for(bits: int) -> int:
    """The words of a mask."""
    return max(1, -(-bits // 64))


def _split(mask: int, words: int) -> list[int]:
    return [mask >> 64 * word & (1 << 64) - 1 for word in range(words)]


def _mask_at(address: int, words: int) -> int:
    return int.from_bytes(ctypes.string_at(address, 8 * words), "little")


class KeyTable:
    """A table in which the kernels number keys of some words. A field points at it."""

    def __init__(self, graph: LivenessGraph, field: int, words: int, most: int) -> None:
        self._entry = 8 * (1 + words)
        limit = affordable(most + 2, self._entry)
        chains = max(_LEAST_CHAINS, 1 << min(most, graph.states // 4).bit_length())
        head = [0] * p.TABLE_FIELDS
        head[p.TABLE_WORDS] = words
        head[p.TABLE_LIMIT] = limit
        head[p.TABLE_ENTRIES] = graph.region((field, "entries"), self._entry * limit)
        head[p.TABLE_CHAINS] = graph.region((field, "chains"), 4 * chains)
        head[p.TABLE_CHAIN_MASK] = chains - 1
        graph.put(field, head)
        self._head = words_at(graph[field], p.TABLE_FIELDS)

    @property
    def end(self) -> int:
        """The number behind the last key."""
        return int(self._head[p.TABLE_COUNT]) + 1

    @property
    def size(self) -> int:
        """The bytes in use."""
        return (self._entry + 4) * self.end

    def __getitem__(self, number: int) -> int:
        """A key, whose first word is the lowest."""
        key = self._head[p.TABLE_ENTRIES] + self._entry * number + 8
        return _mask_at(key, self._head[p.TABLE_WORDS])


class CompiledProduct(Product):
    """See `Product`, and `kernels/product/fields.py`. An edge is its word in EDGES."""

    def __init__(
        self, graph: LivenessGraph, labels: KeyTable, automata: Automata, automaton: Automaton
    ) -> None:
        self._graph = graph
        self._labels = labels
        self._bits = automata.bits
        self._automaton = automaton
        self._words = graph[p.MASK_WORDS] = words_for(automaton.width)
        self._shift = graph[p.SHIFT] = (graph.states + labels.end).bit_length()
        self._most_states = min(automaton.size, p.MOST_NODES >> self._shift)
        self._states: list[int] = []
        self._numbers: dict[int, int] = {}
        self._lists: dict[tuple[int, ...], ctypes.Array[ctypes.c_uint64]] = {}
        self.is_cut = self.meets_goal = False
        self._reserve()
        self._classes = KeyTable(graph, p.CLASSES, graph[p.LETTER_WORDS], labels.end)
        self._bans = KeyTable(graph, p.BANS, self._words, _MOST_BANS)

    def _reserve(self) -> None:
        graph = self._graph
        graph.begin()
        nodes = self._most_states << self._shift
        for field in (f.RANKS, f.STACK, p.BAN_OF, p.SEEN):
            graph.reserve(field, 4 * nodes)
        for field in (f.FRAMES, p.NODES):
            graph.reserve(field, 8 * nodes)
        for field in (p.NODE_COUNT, p.SCAN, p.IS_CUT, p.FAIR_PARTS):
            graph[field] = 0
        graph.reserve(p.KEY, 8 * max(1 + graph[p.LETTER_WORDS], self._words))
        graph.reserve(p.TOTALS, 8 * 3 * self._words)
        graph.reserve(p.HAS_MET_GOAL, 8 * self._most_states)
        graph.reserve(p.CLASS_OF, 4 * self._labels.end)
        graph.put(p.MASK, _split(sum(1 << bit for bit in self._bits), graph[p.LETTER_WORDS]))

    @property
    def size(self) -> int:
        """The bytes in use."""
        return _NODE_BYTES * self._graph[p.NODE_COUNT] + self._classes.size

    def spread(self) -> None:
        """Find all nodes."""
        graph = self._graph
        graph.run("classify", 1, self._labels.end)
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
        truths = self._classes[kind]
        letter = sum(bit for atom, bit in self._bits.items() if truths >> atom & 1)
        found = self._automaton.transitions(self._states[number], letter)
        words = [len(found)]
        for target, requests, grants in found:
            words.append(self._number(target))
            words += _split(requests, self._words) + _split(grants, self._words)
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
        graph.put(p.WANTED_GRANTS, _split(demand.grants, self._words))
        graph[p.WANTED_OBLIGATION] = demand.obligation or 0
        graph[p.WANTED_NODE] = NONE if demand.node is None else demand.node
        nodes = path_in(graph[f.FRAMES], graph.run("route", start))
        if not nodes:
            raise InternalDisagreement("a fair part of a product has no fair loop")
        demands = [*(Demand(node=node) for node in nodes[1:]), demand]
        return [
            next(step for step in self._steps_in_part(node) if self._meets(step, wanted))
            for node, wanted in zip(nodes, demands, strict=True)
        ]

    def _meets(self, step: Step, demand: Demand) -> bool:
        owed = demand.obligation
        if owed is None:
            return bool(step.grants & demand.grants) or step.target == demand.node
        pauses = not self._graph.is_strong(owed) and owed not in self._enabled(step.target)
        return pauses or owed in self._met(step)

    def owed(self, steps: Sequence[Step]) -> set[int]:
        """See `Product`."""
        enabled = [self._enabled(node) for node in {step.source for step in steps}]
        owed = set.intersection(*enabled) | set(filter(self._graph.is_strong, set.union(*enabled)))
        return owed.difference(*map(self._met, steps))

    # Reading the kernels' data

    def _edges(self, node: int) -> list[int]:
        graph = self._graph
        state = node % (1 << self._shift)
        if state >= graph.states:
            return [state | state - graph.states << p.LABEL_SHIFT]
        first, last = words_at(graph[p.OFFSETS] + 8 * state, 2)
        return list(words_at(graph[p.EDGES] + 8 * first, last - first))

    def _tag(self, edge: int) -> int:
        return self._labels[edge >> p.LABEL_SHIFT] % (1 << 64)

    def _enabled(self, node: int) -> set[int]:
        return {self._tag(edge) >> p.OBLIGATION_SHIFT for edge in self._edges(node)} - {0}

    def _met(self, step: Step) -> set[int]:
        """The obligations of all edges for a step. Under a view, they may be several steps."""
        if step.edge is None:
            return set()
        same = [step.edge]
        if self._graph[f.SHOWN_WORDS] == self._graph[f.WORDS]:
            same = [edge for edge in self._edges(step.source) if (edge ^ step.edge) & f.HALF == 0]
        return {self._tag(edge) >> p.OBLIGATION_SHIFT for edge in same}

    def _steps(self, node: int) -> Iterator[tuple[Step, int]]:
        """Yield each step from a node, with the tag of its edge."""
        graph = self._graph
        row = graph[p.TRANSITIONS] + 8 * (node >> self._shift) * graph[p.CLASS_COUNT]
        size = 8 * self._words
        for edge in self._edges(node):
            if edge & f.HALF == f.NOWHERE:
                continue
            tag = self._tag(edge)
            (kind,) = halves_at(graph[p.CLASS_OF] + 4 * (edge >> p.LABEL_SHIFT), 1)
            (known,) = words_at(row + 8 * kind, 1)
            for number in range(words_at(known, 1)[0]):
                transition = known + 8 + number * (8 + 2 * size)
                target = words_at(transition, 1)[0] << self._shift | edge & f.HALF
                requests = _mask_at(transition + 8, self._words)
                grants = _mask_at(transition + 8 + size, self._words)
                yield Step(node, None if tag & p.STUTTERS else edge, target, requests, grants), tag

    def _steps_in_part(self, node: int) -> Iterator[Step]:
        graph = self._graph
        ranks = halves_at(graph[f.RANKS], self._most_states << self._shift)
        banned = self._bans[halves_at(graph[p.BAN_OF] + 4 * node, 1)[0]]
        for step, tag in self._steps(node):
            if ranks[step.target] == ranks[node] and not (tag & p.FAULT or step.requests & banned):
                yield step
