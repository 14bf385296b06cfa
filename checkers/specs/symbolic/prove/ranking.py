"""Proves a claim of progress for any size by a ranking: values that cannot fall for ever.

The claim *waits* in a state in which its goal is false, and `when` is true if it has one. A step
*advances* if it meets the goal or lowers the ranking. Where the invariants hold:

1. `when` stays true until the goal is met.
2. While the claim waits, a step advances or leaves the ranking as it is.
3. While the claim waits, some helpful obligation is enabled. An obligation is one WF or SF of the
   claim's fairness. It is *helpful* if each of its steps advances and, if it is weak, only a step
   that advances disables it.
4. Of `eventually_always`: no step makes the goal false again.

Take a fair run of any instance that waits for ever (1). The ranking has finitely many values there,
so from some state on no step advances (2). If a weak helpful obligation is enabled after that, it
stays enabled. Otherwise one of the finitely many strong ones is enabled again and again (3). Either
is taken, and advances: there is no such run. Only its end matters for 2 to 4, so these may assume
`once` and `faults_stop`. Such a run never takes a *decisive* obligation either: a strong one of
which each step meets the goal. So 2 and 3 may also assume that none is enabled.

Each part of a ranking is a method that returns a set, a bool, or an int that a parameter bounds.
The parts are compared in order, so when one falls, the later ones may grow. In
`ranking=("deciding", "undecided")`, a step that ends `deciding` may add to `undecided`.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

import z3

from quorate.checkers.result import ProofObligation
from quorate.language.ir.nodes import Action, Expr, Fairness, Parameter, Property, PropertyKind
from quorate.language.ir.types import BoolType, IntType, SetType
from quorate.language.ir.walk import types_of

from .. import bits
from ..bits import Bit
from ..conjuncts import PropertyConjunct, place_of
from ..operators import as_bit
from ..queries import SolverAnswer
from ..terms import applications
from .expressions import LogicExpressionEncoder, LogicScope
from .generalizing import OrderedIntType
from .logic import exists
from .obligations import ProofGoal, ProofGoals
from .queries import PATIENT, QUICK, AskSolver, ProofQuery
from .theory import LogicState, LogicTransition
from .values import LogicSet, Meaning, NotFirstOrder, describe

PERSISTS = "`when` stays true until the goal is met"
NEVER_GROWS = "no step lets the ranking grow while the claim waits"
SHRINKS = "a fair step that lowers the ranking is enabled while the claim waits"
STAYS = "the goal stays true"
REMEDIES = {
    PERSISTS: "a wider `when`",
    NEVER_GROWS: "a first part of the ranking that the step lowers; for a fault, faults_stop=True",
    SHRINKS: "more fairness, a further part of the ranking, or an invariant",
    STAYS: "a further invariant, or a stronger goal",
}
"""The change that helps where a condition fails."""
_IDLE = "a state that the invariants allow"


@dataclass(frozen=True)
class _FairnessObligations:
    """The obligations of a fairness over some actions: one for each value of the parameters `keys`.

    `tied` gives some of the keys the values of the claim's parameters, by name.
    """

    fairness: Fairness
    actions: tuple[Action, ...]
    keys: tuple[Parameter, ...]
    tied: Mapping[str, str]

    def __str__(self) -> str:
        tied = "".join(f", {key}={name}" for key, name in self.tied.items())
        return f"{self.fairness.name} ({' or '.join(one.name for one in self.actions)}{tied})"


class RankingProof:
    """The proof of one claim, from the invariants of `claims`. Raises `NotFirstOrder`.

    `notes` says which obligations are helpful and, if these are not enough, why the others are not.
    `failed` has the conditions that something goes against.
    """

    def __init__(self, claims: ProofGoals, item: Property, ask: AskSolver) -> None:
        self.item = item
        self.notes: list[str] = []
        self.failed: dict[ProofGoal, str] = {}
        self._claims = claims
        self._ask = ask
        self._theory = claims.theory
        self._meanings = claims.theory.meanings
        self._copies = itertools.count()
        self._decisive: list[_FairnessObligations] = []
        self._now = now = claims.before
        for part in item.ranking:
            self._require_finite(part.type, "a ranking over", part)
        self._arguments, fits = self._any(item.parameters)
        invariants = [self._theory.holds(one.expr, now) for one in claims.items]
        self._given = [*invariants, *now.fits, fits]
        self._waits = bits.both(self._true(item.when, now), bits.negation(self._met(now)))
        self._late = [
            move
            for move in claims.moves
            if not (item.faults_stop and move.action and move.action.kind.is_fault)
        ]

    def obligations(self) -> Iterator[ProofObligation]:
        """Put the conditions to Z3, one after the other. Raises LimitReached."""
        item = self.item
        for move in self._claims.moves if item.when is not None else ():
            kept = bits.either(self._true(item.when, move.after), self._met(move.after))
            yield self._never(PERSISTS, move.name, self._waits, move.enabled, bits.negation(kept))
        # Before decisive obligations are known: they say nothing of runs that meet the goal.
        for move in self._late if item.kind is PropertyKind.EVENTUALLY_ALWAYS else ():
            yield self._never(STAYS, move.name, self._met(self._now), self._misses(move))
        self._decisive = [one for some in self._candidates() for one in some if self._decides(one)]
        self.notes += [f"the goal is met by each step of {one}" for one in self._decisive]
        for move in self._late:
            grows = bits.negation(self._lower(move.after, or_equal=True))
            yield self._never(NEVER_GROWS, move.name, self._waits, self._misses(move), grows)
        yield self._some_obligation_helps()

    # --- Obligations ---

    def _some_obligation_helps(self) -> ProofObligation:
        helpful: list[_FairnessObligations] = []
        refused = []
        for narrowing in self._candidates():
            for fair in (one for one in narrowing if one not in self._decisive):
                if why := self._why_unhelpful(fair):
                    refused.append(f"{fair} does not help: {why}")
                    continue
                helpful.append(fair)
                if not fair.tied:  # the others are among these
                    break
        idle = self._disabled(helpful, self._now)
        found = self._never(SHRINKS, _IDLE, self._waits, self._settled(self._now), idle)
        if helpful:
            self.notes.append(f"the ranking is lowered by {', '.join(map(str, helpful))}")
        self.notes += refused if found.answer != "proved" else ()
        return found

    def _candidates(self) -> Iterator[Iterator[_FairnessObligations]]:
        ir = self._theory.lifted.ir
        for fairness in ir.fairness:
            actions = tuple(one for one in ir.actions if one.name in fairness.actions)
            if fairness.name not in self.item.fairness or not actions:
                continue
            if fairness.per is None:
                for one in actions:
                    yield self._narrowed(_FairnessObligations(fairness, (one,), one.parameters, {}))
            else:
                keys = tuple(one for one in actions[0].parameters if one.name in fairness.per)
                yield self._narrowed(_FairnessObligations(fairness, actions, keys, {}))

    def _narrowed(self, fair: _FairnessObligations) -> Iterator[_FairnessObligations]:
        """All obligations, then those about the claim's arguments, such as a waiting client."""
        options = [
            ["", *(one.name for one in self.item.parameters if one.type == key.type)]
            for key in fair.keys
        ]
        for names in itertools.product(*options):
            pairs = zip(fair.keys, names, strict=True)
            yield replace(fair, tied={key.name: name for key, name in pairs if name})

    def _tied(self, fair: _FairnessObligations) -> dict[str, Meaning]:
        return {key: self._arguments[name] for key, name in fair.tied.items()}

    def _one_of(self, fair: _FairnessObligations) -> tuple[dict[str, Meaning], Bit]:
        """The keys of any one obligation, and that it is enabled now. Raises `NotFirstOrder`."""
        values = self._any(fair.keys)[0] | self._tied(fair)
        return values, self._enabled(fair, values, self._now)

    def _decides(self, fair: _FairnessObligations) -> bool:
        if not fair.fairness.strong:
            return False
        try:
            values, _ = self._one_of(fair)
            moves = {one.name: self._step(one, values, self._now) for one in fair.actions}
        except NotFirstOrder:
            return False
        what = f"{fair} meets the goal"
        return not any(self._may(what, n, self._waits, self._misses(moves[n])) for n in moves)

    def _why_unhelpful(self, fair: _FairnessObligations) -> str:
        """The reason that one of the obligations may not be helpful; empty if all are."""
        try:
            values, enabled = self._one_of(fair)
            needed = self._waits, self._settled(self._now)
            if not self._may(f"{fair} is enabled", _IDLE, *needed, enabled):
                return "it is disabled while the claim waits"
            for action in fair.actions:
                move = self._step(action, values, self._now)
                if self._may(f"{fair} lowers the ranking", action.name, self._in_vain(move)):
                    return f"{action.name} may not lower the ranking"
            for move in () if fair.fairness.strong else self._late:
                lost = bits.negation(self._enabled(fair, values, move.after))
                what = f"{fair} stays enabled"
                if self._may(what, move.name, enabled, self._in_vain(move), lost):
                    return f"the fairness is weak, and {move.name} may disable it"
        except NotFirstOrder as outside:
            return f"first-order logic cannot express {outside}"
        return ""

    def _step(
        self, action: Action, values: Mapping[str, Meaning], world: LogicState
    ) -> LogicTransition:
        """A step with these arguments that changes the state. Its unknowns are its own."""
        move = self._theory.move(replace(action, name=self._fresh(action.name)), world)
        for left in move.left_out:  # It would be enabled in more states than the spec's step.
            raise NotFirstOrder(left.what, left.span)
        equal = self._meanings.equal
        own = move.parameters
        given = [equal(own[name], value) for name, value in values.items()]
        given += [self._meanings.fits(own[p.name], p.type, exactly=True) for p in action.parameters]
        same = bits.every(
            equal(old, move.after.variables[name])
            for name, old in world.variables.items()
            if old is not move.after.variables[name]
        )
        return replace(move, enabled=bits.every((*given, move.enabled, bits.negation(same))))

    def _enabled(
        self, fair: _FairnessObligations, values: Mapping[str, Meaning], world: LogicState
    ) -> Bit:
        found = []
        for action in fair.actions:
            move = self._step(action, values, world)
            symbols = applications([bits.term(move.enabled)], z3.Z3_OP_UNINTERPRETED)
            own = [one.decl() for one in symbols if one.decl().name().startswith(f"{move.name}.")]
            # A set of bools is made of constants, but its `at_most` is lost in lifting.
            sets = any(isinstance(one, SetType) for one in types_of(action.parameters))
            if sets or any(one.arity() for one in own):
                raise NotFirstOrder(f"that there is a set or map that enables {action.name}")
            found.append(exists([one() for one in own], move.enabled))
        return bits.some(found)

    def _disabled(self, some: Iterable[_FairnessObligations], world: LogicState) -> Bit:
        return bits.negation(bits.some(self._enabled(one, self._tied(one), world) for one in some))

    # --- Formulas ---

    def _fresh(self, name: str) -> str:
        return f"{name}#{next(self._copies)}"

    def _any(self, parameters: Sequence[Parameter]) -> tuple[dict[str, Meaning], Bit]:
        """Any values of parameters, and that they are of their types."""
        for one in parameters:
            self._require_finite(one.type, f"that {one.name} is any of", self.item.predicate)
        values = {p.name: self._meanings.unknown(p.type, self._fresh(p.name)) for p in parameters}
        return values, bits.every(self._meanings.fits(values[p.name], p.type) for p in parameters)

    def _require_finite(self, kind: Any, what: str, where: Expr) -> None:
        """Refuse a type unless its values are within sorts that are finite in each instance."""
        for one in types_of(kind):
            if isinstance(one, IntType):
                raise NotFirstOrder(f"{what} {describe(one)}", where.span)
            if isinstance(one, OrderedIntType):
                extent = self._meanings.extents.get(one.parameter)
                if extent is None or one.low < extent.low or one.above > extent.above:
                    more = f"{what} more {describe(one)} than the state has"
                    raise NotFirstOrder(more, where.span)

    def _value(self, expr: Expr, world: LogicState) -> Meaning:
        frame = LogicScope(world.variables, None, self._arguments)
        return LogicExpressionEncoder(self._meanings).value(expr, frame)

    def _true(self, expr: Expr | None, world: LogicState) -> Bit:
        return True if expr is None else as_bit(self._value(expr, world))

    def _met(self, world: LogicState) -> Bit:
        return self._true(self.item.predicate, world)

    def _settled(self, world: LogicState) -> Bit:
        """That a run which waits for ever may end in such states."""
        return bits.both(self._true(self.item.once, world), self._disabled(self._decisive, world))

    def _misses(self, move: LogicTransition) -> Bit:
        """That a step is taken late in a run, and the goal is false after it."""
        settled = map(self._settled, (self._now, move.after))
        return bits.every((*settled, move.enabled, bits.negation(self._met(move.after))))

    def _in_vain(self, move: LogicTransition) -> Bit:
        """That the claim waits, and a step does not advance."""
        lower = self._lower(move.after, or_equal=False)
        return bits.every((self._waits, self._misses(move), bits.negation(lower)))

    def _lower(self, after: LogicState, *, or_equal: bool) -> Bit:
        """That the ranking is lower than now: in its first part that differs."""
        found: Bit = or_equal
        for part in reversed(self.item.ranking):
            old = self._value(part, self._now)
            new = self._value(part, after)
            falls = bits.negation(self._at_most(part, old, new))
            found = bits.both(self._at_most(part, new, old), bits.either(falls, found))
        return found

    def _at_most(self, part: Expr, first: Meaning, second: Meaning) -> Bit:
        if isinstance(part.type, BoolType):
            return bits.implies(as_bit(first), as_bit(second))
        if isinstance(part.type, SetType):
            assert isinstance(first, LogicSet)
            assert isinstance(second, LogicSet)
            return self._meanings.for_all(
                part.type.element, lambda x: bits.implies(first.contains(x), second.contains(x))
            )
        return bits.negation(self._meanings.less(second, first))

    # --- Asking ---

    def _never(self, what: str, action: str, *bad: Bit) -> ProofObligation:
        question = self._question(what, action, bad)
        answer = self._ask(question, (*QUICK, *PATIENT))
        if answer is SolverAnswer.SAT:
            self.failed[question.claim] = f"it is not proved that {what}"
        place = place_of(self.item.predicate.span)
        return ProofObligation(self.item.name, what, place, action, answer.of_a_proof)

    def _may(self, what: str, action: str, *bad: Bit) -> bool:
        return self._ask(self._question(what, action, bad), QUICK) is not SolverAnswer.UNSAT

    def _question(self, what: str, action: str, bad: Sequence[Bit]) -> ProofQuery:
        about = PropertyConjunct(self.item, self.item.predicate, None)
        claim = self._claims.claim(about, action, [*bad], self._given)
        return ProofQuery(claim, f"{action}: {what}")
