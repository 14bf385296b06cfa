"""The graph for any temporal formula: its edges are stored, with the truth of the atoms."""

from __future__ import annotations

import ctypes

from quorate.language.ir.nodes import Property
from quorate.language.ltl.automata import Automata, Automaton
from quorate.support.system import machine_memory
from quorate.traces.claims.verification import trapping_property

from ...automaton_products import LabelledGraph
from ..bfs.search import HitKind, SearchHit
from ..calls import call_with_trap
from ..compiled import CompiledCheck, TooNarrow
from ..control import NONE
from ..kernels.graph import fields as f
from ..kernels.product import fields as p
from ..lowering.claims import OF_SIMPLE_CLAIMS, OF_STATES, OF_STEPS, AtomBits, roles
from ..threads.memory import affordable
from ..threads.workers import Words
from .products import CompiledProduct, Edge, Placements, Symmetry, stored_edges
from .progress import role_words
from .renamings import Orbits, Renamings
from .stored_graph import LivenessGraph, UndefinedConditionError, words_at
from .tables import KeyTable, halves_at, words_for

_MOST_LABELS = 1 << 28


class CompiledGraph(LabelledGraph[Words]):
    """The graph for the claims with the same fairness as one. An atom is the number of its bit.

    Raises UndefinedConditionError, TooNarrow, and all that a `LivenessGraph` does.
    """

    def __init__(
        self, graph: LivenessGraph, compiled: CompiledCheck, bits: AtomBits, claim: Property
    ) -> None:
        super().__init__()
        self._graph = graph
        self._compiled = compiled
        self.claim = claim
        """The claim that is being judged."""
        self._state = ctypes.c_uint64 * graph[f.WORDS]
        spec = compiled.native.spec
        every = roles(spec)
        graph.load("product")
        is_simple = all(own.name != claim.name for own in AtomBits(spec).claims)
        graph.atoms = (OF_SIMPLE_CLAIMS, None) if is_simple else (OF_STATES, OF_STEPS)
        graph.further_bytes = lambda: 0
        graph.put(f.ROLES, [it for role in every for it in role_words(spec, every, role, [claim])])
        graph.forget_edges()
        graph.begin()
        self._product: CompiledProduct | None = None
        self._labels = self._reserve(words_for(bits.count))
        self._renamings = Renamings(graph, compiled)
        self._placements = self._obligations = Orbits(self._renamings.nodes)
        graph.further_bytes = self._bytes
        self._store_edges()
        self._starts = self._numbered_starts()
        if graph[p.UNDEFINED]:
            self._confirm_undefined()

    def _reserve(self, words: int) -> KeyTable:
        graph = self._graph
        graph[p.LETTER_WORDS] = words
        nodes = sum(sort.size for sort in self._compiled.native.spec.sorts)
        graph.reserve(p.KEY, 8 * max(1 + words, nodes))
        for field in (p.EDGE_COUNT, p.UNDEFINED, f.TRAP):
            graph[field] = 0
        graph[p.EDGE_LIMIT] = affordable(machine_memory() // 8, 8)
        edges = graph[p.EDGE_LIMIT] + 2 * (1 + graph.entries)
        graph.reserve(p.EDGES, 8 * edges)
        graph.reserve(p.RENAMING_OF, 4 * edges if self._compiled.symmetric else 0)
        graph.reserve(p.OFFSETS, 8 * (graph.states + 1), whole=True)
        graph.reserve(p.RECENT, 8 * p.RECENT_SLOTS)
        graph.reserve(p.FIRST, 8 * graph[f.RAW_LIMIT])
        graph.reserve(p.LATEST, 8 * graph[f.RAW_LIMIT])
        graph.reserve(p.PLACES, 8 * (1 + graph.entries))
        graph.reserve(p.UNDEFINED_STEP, 2 * ctypes.sizeof(self._state))
        return KeyTable(graph, p.LABELS, 1 + words, _MOST_LABELS)

    def _bytes(self) -> int:
        graph = self._graph
        edges = (12 if self._compiled.symmetric else 8) * graph[p.EDGE_COUNT]
        own = edges + 8 * graph.states + self._labels.size + self._renamings.size
        return own + (self._product.size if self._product else 0)

    def _store_edges(self) -> None:
        graph = self._graph
        failed = graph.run("label_all", 0, graph.states)
        if failed == NONE:
            return
        state = graph.state(failed)
        level = graph.level_of(failed)
        site = graph[f.TRAP]
        if graph[p.FAILED_PLACE] < 0:
            raise UndefinedConditionError(SearchHit(HitKind.STATE_TRAP, site, level, state, state))
        after = self._state_at(graph[f.RAW], graph[p.FAILED_PLACE])
        raise UndefinedConditionError(SearchHit(HitKind.STEP_TRAP, site, level + 1, state, after))

    def _numbered_starts(self) -> int:
        """The address of the initial states, in the spec's order. Their numbers are in STARTS."""
        graph = self._graph
        limit = 2 * graph[f.INITIAL_END] + 256
        count = NONE
        while count < 0:
            states = graph.region("initial states", limit * ctypes.sizeof(self._state))
            count, _ = call_with_trap(graph.search.functions.initial, states, limit)
            limit *= 4
        graph.reserve(p.STARTS, 4 * count)
        graph.reserve(p.START_RENAMINGS, 4 * count)
        graph.run("number_starts", states, count)
        if graph[f.TRAP]:
            raise TooNarrow
        return states

    def _confirm_undefined(self) -> None:
        """Raise OutOfCapacity if only the types of a translation keep an atom from its value."""
        self.is_undefined_beyond = True
        compiled = self._compiled
        instance = compiled.instance
        if instance.is_translation:
            step = self._graph[p.UNDEFINED_STEP]
            state, after = (compiled.unpack(self._state_at(step, at)) for at in range(2))
            for states in ((after, None), (state, after)):
                evaluator = instance.evaluator()
                trapping_property(evaluator, instance.universe, compiled.properties, (), *states)

    def _state_at(self, address: int, position: int) -> Words:
        return tuple(self._state.from_address(address + ctypes.sizeof(self._state) * position))

    def product(self, automata: Automata, automaton: Automaton) -> CompiledProduct:
        """See `LabelledGraph`."""
        placed = self._placed(automata)
        symmetry = Symmetry(self._renamings, self._placements, self._obligations)
        self._product = CompiledProduct(self._graph, self._labels, automaton, placed, symmetry)
        self._product.spread()
        return self._product

    def _placed(self, automata: Automata) -> Placements:
        return Placements([list(automata.atoms)])

    def is_true(self, atom: int, state: Words, after: Words | None) -> bool:
        """See `LabelledGraph`."""
        graph = self._graph
        letter = (ctypes.c_uint64 * graph[p.LETTER_WORDS])()
        atoms = graph[p.PREDICATES if after is None else p.ACTIONS]
        call_with_trap(atoms, state, after or state, letter)
        return bool(letter[atom // 64] >> atom % 64 & 1)

    def initial_state(self, node: int) -> Words:
        """See `LabelledGraph`. The automaton starts in state 0, so the node is a state."""
        graph = self._graph
        if node < graph.states:
            return graph.state(node)
        numbers = halves_at(graph[p.STARTS], graph[p.START_COUNT])
        return self._state_at(self._starts, list(numbers).index(node))

    def successor(self, state: Words, edge: Edge) -> Words | None:
        """See `LabelledGraph`."""
        return next((after for own, after in self._steps(state) if own == edge), None)

    def view_of(self, state: Words) -> Words:
        """See `LabelledGraph`."""
        return state[: self._graph[f.SHOWN_WORDS]]

    def _steps(self, state: Words) -> list[tuple[Edge, Words]]:
        """The edges of any state that do not stutter, each with the state that it leads to."""
        graph = self._graph
        given = self._state(*state)
        count = max(graph.call("labelled", ctypes.addressof(given), 0), 0)
        is_too_narrow = graph[f.TRAP] < 0  # The search has only expanded another with this view.
        graph[f.TRAP] = 0
        if is_too_narrow:
            raise TooNarrow
        edges = stored_edges(graph, graph[p.EDGE_COUNT], graph[p.EDGE_COUNT] + count)
        return [
            (edge, self._state_at(graph[f.RAW], place))
            for edge, place in zip(edges, words_at(graph[p.PLACES], count), strict=True)
            if not self._labels[edge.label] & p.STUTTERS
        ]
