"""Liveness on the classes of symmetric states: the annotated quotient of Emerson and Sistla (1997).

The graph of classes alone errs both ways. If client 1 starves while client 2 is served, each class
on that loop may have its representative call the starving client by another name, and the loop
looks as if all were served. And a step from a state to one of its renamings looks like a loop,
although no client is waiting for ever on it. So each edge keeps the renaming that leads from the
real successor to its representative, and two things are renamed along the edges.

The nodes that a formula names. A node of the product has their *placement*: the names that they
have in the representative. "Client 1 is served" thus takes n times the classes, and the same
product decides it for each other client, whose runs only begin with another placement.

The obligations of fairness, as in the checker SMC (Sistla, Gyuris and Emerson 2000). In a
component, each node gets the names that its nodes have on a way from the first one, and the
obligations are tallied under those names. An edge that arrives with other names closes a loop that
renames. A real run can repeat that loop, so whatever it does for one obligation it does for all
that these renamings make of it.

A counterexample follows the edges from a real initial state, and repeats its loop until the real
state comes again.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import cache

from quorate.language.ir.nodes import Property
from quorate.language.ltl.automata import Automata
from quorate.language.ltl.formulas import Formula, Operator, operands
from quorate.language.symmetry.atoms import family_of, patterns_of, positions_in
from quorate.language.symmetry.patterns import (
    Pattern,
    nodes_in,
    pattern_of,
    renamed,
    set_of,
)
from quorate.language.values.core import Value

from ..compiled import CompiledCheck
from ..kernels.graph import fields as f
from ..kernels.product import fields as p
from ..lowering.claims import AtomBits, FairActionRole, roles
from ..states.codec import ValuePacker
from ..states.layout import layout_of
from ..symmetry_reduction import SymmetryUnsound, Unfollowed
from ..threads.workers import Words
from .labelled_graph import CompiledGraph
from .products import Edge, Placements
from .renamings import Orbits, OrbitsTooLarge, Renaming, followed_by, inverse
from .stored_graph import LivenessGraph, words_at
from .tables import halves_at

MOST_NAMED = 4
"""The nodes that one formula may name. With more, the product is seldom smaller than without
symmetry, since it tells placements apart that lead to the same state.
"""


class _RealState(tuple[int, ...]):
    """The words of a state. `names` renames the representative of its class to it."""

    names: Renaming

    @classmethod
    def of(cls, words: Words, names: Renaming) -> _RealState:
        state = cls(words)
        state.names = names
        return state


class QuotientGraph(CompiledGraph):
    """See `CompiledGraph`. Raises SymmetryUnsound for what it cannot follow."""

    def __init__(
        self, graph: LivenessGraph, compiled: CompiledCheck, bits: AtomBits, claim: Property
    ) -> None:
        super().__init__(graph, compiled, bits, claim)
        self._nodes = self._renamings.nodes
        self._atoms: list[Pattern] = []
        families: dict[object, int] = {}
        for atom in bits.first:
            family = families.setdefault(family_of(atom, self._nodes), len(families))
            bindings = patterns_of(atom, self._nodes, compiled.instance.universe)
            self._atoms += [(str(family), binding) for binding in bindings]
        self._bits = {pattern: bit for bit, pattern in enumerate(self._atoms)}
        self._named: tuple[int, ...] = ()
        self._first: list[int] = []
        self._real: Pattern = ()
        self._number_obligations()

    def _refusal(self, pattern: Pattern, why: str) -> SymmetryUnsound:
        sorts = frozenset(self._nodes.sorts[node].name for node in nodes_in(pattern))
        return SymmetryUnsound(Unfollowed(f"{self.claim.name} {why}", sorts, self.claim.span))

    # Obligations

    def _number_obligations(self) -> None:
        """Give the kernels the images of all obligations, also those that no stored state has."""
        graph = self._graph
        every = roles(self._compiled.native.spec)
        universe = self._compiled.instance.universe
        positions = positions_in(universe, self._nodes)
        packer = ValuePacker(universe)
        patterns: list[Pattern] = [""]
        role_of: dict[Pattern, int] = {}
        for number in range(1, graph[f.OBLIGATION_COUNT] + 1):
            words = graph.obligation(number)
            address = words[f.OBLIGATION_ROLE]
            group = str(words_at(address, f.ROLE_WORDS)[f.ROLE_GROUP])
            role_of[group] = address
            role = every[(address - graph[f.ROLES]) // (8 * f.ROLE_WORDS)]
            key = tuple(_key_of(role, words[f.OBLIGATION_KEY :], packer))
            cases = role.fairness.patterns if role.fairness and key else ()
            patterns.append((group, cases[key[0]] if cases else pattern_of(key, positions)))
        try:
            self._obligations = Orbits(self._nodes, patterns)
        except OrbitsTooLarge as large:
            why = "assumes a fairness whose arguments name too many nodes"
            raise self._refusal(large.pattern, why) from None
        for pattern in self._obligations.patterns[len(patterns) :]:
            assert isinstance(pattern, tuple)
            graph.add_obligation(role_of[pattern[0]])
        self._obligations.put(graph, p.OBLIGATION_ORBITS)

    # Formulas

    def distinct(self, formulas: Iterable[Formula], assumed: Formula) -> Iterator[Formula]:
        """See `LabelledGraph`. One conjunct stands for all that renamings make of it."""
        pattern = cache(self._pattern)
        conjuncts = (part for it in formulas for part in operands(Operator.AND, it) or (it,))
        left = {(pattern(conjunct), pattern(assumed)): conjunct for conjunct in conjuncts}
        while left:
            whole, conjunct = next(iter(left.items()))
            self._place(whole)
            self._first = []
            for number, placement in enumerate(self._placements.patterns):
                image = renamed(whole, self._names(placement))
                if image in left:
                    self._first.append(number)
                    del left[image]
            yield conjunct

    def _pattern(self, formula: Formula) -> Pattern:
        if formula.is_literal:
            return str(formula.is_negated), self._atoms[formula.atom]
        return formula.operator.value, set_of(map(self._pattern, formula.parts))

    def _place(self, pattern: Pattern) -> None:
        """Follow the nodes of a pattern in the products from now on."""
        self._named = nodes_in(pattern)
        why = f"has a formula that names {len(self._named)} nodes at once"
        if len(self._named) > MOST_NAMED:
            raise self._refusal(pattern, why)
        try:
            self._placements = Orbits(self._nodes, [self._named])
        except OrbitsTooLarge:
            raise self._refusal(pattern, why) from None
        self._placements.put(self._graph, p.PLACEMENTS)

    def _names(self, placement: Pattern) -> dict[int, int]:
        return dict(zip(self._named, nodes_in(placement), strict=True))

    def _bit(self, atom: int, placement: Pattern) -> int:
        """The bit of an atom about other nodes."""
        image = renamed(self._atoms[atom], self._names(placement))
        if image not in self._bits:
            raise self._refusal(image, "has a formula with too many renamings to compile")
        return self._bits[image]

    def _placed(self, automata: Automata) -> Placements:
        bits = [
            [self._bit(atom, placement) for atom in automata.atoms]
            for placement in self._placements.patterns
        ]
        return Placements(bits, self._first)

    # Real runs

    def is_true(self, atom: int, state: Words, after: Words | None) -> bool:
        """See `LabelledGraph`. The atom is about the nodes of the latest run."""
        return super().is_true(self._bit(atom, self._real), tuple(state), after and tuple(after))

    def initial_state(self, node: int) -> Words:
        """See `LabelledGraph`."""
        graph = self._graph
        placed, state = divmod(node, 1 << graph[p.STATE_BITS])
        numbers = halves_at(graph[p.STARTS], graph[p.START_COUNT])
        renamings = halves_at(graph[p.START_RENAMINGS], graph[p.START_COUNT])
        at, first = next(
            (at, first)
            for at, number in enumerate(numbers)
            if number == state
            for first in self._first
            if self._placements.image(first, self._renamings[renamings[at]]) == placed
        )
        self._real = self._placements.patterns[first]
        names = inverse(self._renamings[renamings[at]])
        return _RealState.of(self._state_at(self._starts, at), names)

    def successor(self, state: Words, edge: Edge) -> Words | None:
        """See `LabelledGraph`."""
        assert isinstance(state, _RealState)
        graph = self._graph
        applied = self._renamings.applied
        renaming = self._renamings[edge.renaming]
        shown = graph[f.SHOWN_WORDS]
        # Under a view, hidden variables may choose another renaming for the same step.
        for own, after in self._steps(applied(inverse(state.names), state)):
            if (own.target, own.label) == (edge.target, edge.label) and (
                edge.target >= graph.states
                or applied(renaming, after)[:shown] == graph.state(edge.target)[:shown]
            ):
                names = followed_by(inverse(renaming), state.names)
                return _RealState.of(applied(state.names, after), names)
        return None


def _key_of(role: FairActionRole, words: Sequence[int], packer: ValuePacker) -> Iterator[Value]:
    """The arguments that tell an obligation from the others of its role."""
    unsigned = [word % (1 << 64) for word in words]
    for parameter in role.key:
        layout = layout_of(parameter.type)
        yield packer.of_words(layout, unsigned[: layout.size])
        del unsigned[: layout.size]
