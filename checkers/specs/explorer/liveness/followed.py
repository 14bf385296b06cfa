"""Judges a simple claim of progress on the annotated quotient, as `progress.py` does without one.

The automaton of such a claim has at most two states. It is in the last one while the case waits.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from quorate.language.ir.nodes import Property, PropertyKind
from quorate.language.ltl.automata import Automata
from quorate.language.ltl.formulas import FALSE, Formula, Operator, always, atoms_of

from ..compiled import CompiledCheck
from ..lowering.claims import AtomBits
from .lassos import LassoBuilder
from .products import CompiledProduct
from .progress import WAITING_KINDS, LivenessFinding, cut_text, every_run_can_be_fair
from .quotient import QuotientGraph
from .stored_graph import LivenessGraph


class FollowedClaim:
    """One of `simple_claims_as_formulas`. Raises all that a `QuotientGraph` does."""

    def __init__(
        self,
        graph: LivenessGraph,
        quotient: QuotientGraph,
        compiled: CompiledCheck,
        bits: AtomBits,
        claim: Property,
    ) -> None:
        self._graph = graph
        self._quotient = quotient
        self._compiled = compiled
        self._bits = bits
        self._claim = claim
        self._assumed = bits.assumed(claim)

    def _products(self, formulas: Iterable[Formula]) -> Iterator[tuple[Formula, CompiledProduct]]:
        for formula in self._quotient.distinct(formulas, self._assumed):
            automata = Automata(formula, self._assumed)
            (automaton,) = automata.refuting
            yield formula, self._quotient.product(automata, automaton)

    def find_lasso(self, found: LivenessFinding) -> None:
        """Add a counterexample to the facts, or else a cut at which a case is waiting."""
        claim = self._claim
        for formula, product in self._products(self._bits.formulas(claim)):
            if lasso := self._quotient.counterexample(product, formula, needs_lasso=True):
                assert lasso.loop is not None
                found.lasso = list(map(tuple, lasso.states)), lasso.loop
                return
            if claim.kind in WAITING_KINDS and not found.cut:
                found.cut = self._cut(product)

    def _cut(self, product: CompiledProduct) -> str:
        path = product.path_to_cut(after_start=self._claim.kind is PropertyKind.LEADS_TO)
        if path is None:
            return ""
        *before, last = path.steps
        exits = LassoBuilder(self._graph, self._compiled, {}, 1).exits(
            product.state_in(last.source)
        )
        return cut_text(self._compiled, exits, 1 + sum(step.edge is not None for step in before))

    def find_fair_run(self, found: LivenessFinding) -> None:
        """Add to the facts if a run satisfies the assumptions, and if a case is asked on one."""
        claim = self._claim
        found.asked = False
        if every_run_can_be_fair(self._compiled.native.spec, claim):
            found.asked = found.arises
            found.fair_run = self._graph.states > 0
            return
        if claim.when is not None and found.arises:
            never = (_never_asked(formula) for formula in self._bits.formulas(claim))
            found.asked = self._is_refuted(never, after_start=True)
        found.fair_run = found.asked or self._is_refuted([FALSE], after_start=False)
        found.asked |= found.fair_run and claim.when is None

    def _is_refuted(self, formulas: Iterable[Formula], *, after_start: bool) -> bool:
        """True if a run refutes one of some formulas, and is fair or leaves the bounds."""
        return any(
            product.path_to_cut(after_start=after_start) is not None
            or product.find_fair_parts(one_is_enough=True)
            for _, product in self._products(formulas)
        )


def _never_asked(leads_to: Formula) -> Formula:
    """`[]~P` for `P ~> Q`."""
    when, *_ = atoms_of(leads_to)
    return always(Formula(Operator.PREDICATE, atom=when, is_negated=True))
