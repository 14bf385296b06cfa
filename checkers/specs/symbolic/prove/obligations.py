"""Proof obligations: a conjunct holds initially, is implied, or is preserved by an action."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

import z3

from quorate.language.evaluation.traps import ASSERTIONS
from quorate.language.ir.nodes import Const, Expr, Property, PropertyKind, SourceSpan
from quorate.language.ir.types import BOOL

from .. import bits
from ..bits import Bit
from ..conjuncts import PropertyConjunct
from ..terms import applications
from .clauses import clauses
from .relational import RelationalEncoder
from .theory import LogicTransition, LogicTransitionSystem


@dataclass(frozen=True, eq=False)
class ProofGoal:
    """An obligation, which fails if `bad` and `given` are satisfiable together.

    `action` is empty for the start. `bad` is None where it certainly cannot be.
    """

    item: PropertyConjunct
    action: str
    bad: z3.BoolRef | None
    given: tuple[z3.BoolRef, ...]
    axioms: tuple[z3.BoolRef, ...]
    orders: Mapping[str, z3.FuncDeclRef]

    def formulas(
        self, cut: frozenset[tuple[str, str]] = frozenset(), *, few: bool = False
    ) -> tuple[z3.BoolRef, ...]:
        """The query for Z3, as clauses. See `RelationalEncoder` for `cut`.

        With `few`, a premise is kept only if all its symbols occur in `bad`. This is sound,
        because a proof from fewer premises is also a proof from all of them.
        """
        assert self.bad is not None, "nothing is to be asked"
        known = symbols(self.bad) if few else frozenset()
        given = [one for one in self.given if not few or symbols(one) <= known]
        formula = z3.And(self.bad, *given)
        return clauses(RelationalEncoder(self.orders, cut).rewritten(self.axioms, formula))


def symbols(formula: z3.ExprRef) -> frozenset[str]:
    """The relations and functions in a formula."""
    return frozenset(one.decl().name() for one in applications([formula], z3.Z3_OP_UNINTERPRETED))


class ProofGoals:
    """The claims of one proof, whose conjuncts are `items`."""

    def __init__(self, theory: LogicTransitionSystem, items: tuple[PropertyConjunct, ...]) -> None:
        self.theory = theory
        self.items = items
        self.before = theory.world()
        self.start = theory.start()
        self.moves = tuple(theory.moves(self.before))
        self._now = [theory.holds(item.expr, self.before) for item in items]

    def _before(self, item: PropertyConjunct) -> Bit:
        """A conjunct of the state before a step."""
        return next(bit for one, bit in zip(self.items, self._now, strict=True) if one is item)

    def assume(self, invariant: Expr) -> None:
        """Add a premise to later obligations. It must be inductive together with the conjuncts."""
        known = self.theory.holds(invariant, self.before)
        self.before = replace(self.before, fits=(*self.before.fits, known))

    def following(self, item: PropertyConjunct, used: Sequence[PropertyConjunct]) -> ProofGoal:
        """That a conjunct follows from others."""
        given = [self._before(other) for other in used]
        broken = bits.negation(self._before(item))
        return self.claim(item, "", [broken], [*given, *self.before.fits])

    def initial(self, item: PropertyConjunct) -> ProofGoal:
        """That a conjunct holds at the start."""
        after = self.theory.holds(item.expr, self.start.after)
        bad = bits.negation(after)
        return self.claim(item, "", [self.start.enabled, self.start.returns, bad], [])

    def kept(self, item: PropertyConjunct, used: Sequence[PropertyConjunct]) -> Iterator[ProofGoal]:
        """That each action keeps a conjunct, in states in which all that are `used` hold."""
        for move in self.moves:
            after = self.theory.holds(item.expr, move.after)
            if _alike(after, self._before(item)):
                yield self.claim(item, move.name, [False], [])
                continue
            given = [self._before(other) for other in used]
            bad = [move.enabled, move.returns, bits.negation(after)]
            yield self.claim(item, move.name, bad, [*given, *self.before.fits])

    def asserted(self) -> Iterator[ProofGoal]:
        """That no assertion fails at the start, or in a step from a state with all conjuncts."""
        for move in (self.start, *self.moves):
            for span, bad in move.failures:
                yield self._without(ASSERTIONS, move, bad, span)

    def returning(self) -> Iterator[ProofGoal]:
        """That no other exception is raised there."""
        for move in (self.start, *self.moves):
            yield self._without("no exception", move, move.raises, None)

    def _without(
        self, what: str, move: LogicTransition, bad: Bit, span: SourceSpan | None
    ) -> ProofGoal:
        item = Property(what, PropertyKind.STEP, Const(BOOL, True))
        name, given = (move.name, [*self._now, *self.before.fits]) if move.action else ("", [])
        return self.claim(PropertyConjunct(item, item.predicate, span), name, [bad], given)

    def claim(
        self, item: PropertyConjunct, action: str, bad: list[Bit], given: list[Bit]
    ) -> ProofGoal:
        """That `bad` cannot be where `given` holds."""
        axioms = tuple(axiom.formula for axiom in self.theory.logic.axioms())
        together = bits.every((*bad, *given))
        found = None if together is False else bits.term(bits.every(bad))
        terms = tuple(bits.term(one) for one in given)
        return ProofGoal(item, action, found, terms, axioms, self.theory.logic.orders)


def _alike(one: Bit, other: Bit) -> bool:
    """True if two formulas are syntactically equal, so the step cannot have affected them."""
    if isinstance(one, bool) or isinstance(other, bool):
        return one is True or (isinstance(other, bool) and one is other)
    return bool(one.eq(other))
