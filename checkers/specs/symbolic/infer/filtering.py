"""Asks the solver if the steps of one instance keep the goals and some clauses."""

from __future__ import annotations

import bisect
from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum

import z3

from quorate.language.ir.nodes import Property
from quorate.language.values.core import State
from quorate.support.limits import Deadline

from .. import bits
from ..bits import Bit
from ..conjuncts import conjuncts
from ..queries import SolverAnswer, SolverGaveUp
from ..steps import with_value
from ..unrolling import TransitionUnrolling
from .atoms import AtomGrammar, ClauseLiteral, NoValue, Positions
from .clauses import CandidateClause


class Goal(Enum):
    """The things that every step must keep, besides the clauses."""

    TYPES = "the types"
    INVARIANTS = "the goals"


Obligation = Goal | CandidateClause


@dataclass(frozen=True)
class InductionCounterexample:
    """A step out of what was assumed: it starts in `before`, and breaks something in `after`.

    One that leaves the types has no `after`. The states are those of the IR.
    """

    before: State
    after: State | None
    breaks_goal: bool = False


@dataclass(frozen=True)
class InductiveClauseSet:
    """Clauses that are kept as long as the goals are.

    `open` is a step that breaks a goal all the same; without one, the goals are inductive with
    them.
    """

    clauses: tuple[CandidateClause, ...]
    open: InductionCounterexample | None = None


class InductiveClauseFilter:
    """Questions about the steps of a grammar's instance, out of states in which the goals hold.

    `valid` is assumed of such a state, and `leaves_types` says that it has a step which must be
    ruled out. Both are about `x`. Questions raise LimitReached and SolverGaveUp.
    """

    def __init__(
        self,
        grammar: AtomGrammar,
        formulas: TransitionUnrolling,
        goals: Sequence[Property],
        *,
        valid: Bit = True,
        leaves_types: Bit = False,
    ) -> None:
        self.grammar = grammar
        self._formulas = formulas
        self._states = formulas.solver(bits.both(formulas.before.fits, valid))
        self._solver = solver = formulas.solver()
        parts = (part.expr for item in goals for part in conjuncts(item))
        goal = bits.every(with_value(formulas.predicate(part)) for part in parts)
        solver.add(formulas.at(bits.every((formulas.before.fits, valid, goal)), 1))
        solver.add(formulas.state(2).fits)
        self._goal_after = formulas.at(goal, 2)
        self._step = solver.literal(formulas.at(formulas.transition, 1))
        self._start = solver.literal(formulas.initial(2))
        self._breaks_goal = solver.literal(bits.negation(self._goal_after))
        self._leaves_types = solver.literal(formulas.at(leaves_types, 1))
        self._meanings: dict[int, list[Bit]] = {}
        self._atoms: dict[tuple[int, int], Bit] = {}
        self._names: dict[tuple[CandidateClause, int], z3.BoolRef] = {}

    # --- Questions ---

    def escape(
        self, obligation: Obligation, clauses: Sequence[CandidateClause], deadline: Deadline
    ) -> InductionCounterexample | list[CandidateClause]:
        """A step that breaks an obligation although the clauses hold, or some that rule all out."""
        if isinstance(obligation, CandidateClause):
            wanted = [self._step, self._name(obligation, 2)]
        elif obligation is Goal.TYPES:
            wanted = [self._leaves_types]
        else:
            wanted = [self._step, self._breaks_goal]
        premises = [self._name(clause, 1) for clause in clauses]
        subject = obligation.value if isinstance(obligation, Goal) else "a clause"
        purpose = f"a step that breaks {subject}"
        answer = self._solver.ask(purpose, *wanted, *premises, seconds=deadline.check())
        if answer is SolverAnswer.UNKNOWN:
            deadline.check()
            raise SolverGaveUp(self._solver.why_unknown())
        if answer is SolverAnswer.UNSAT:
            core = {name.get_id() for name in self._solver.core()}
            return [
                one for one, name in zip(clauses, premises, strict=True) if name.get_id() in core
            ]
        model = self._solver.model()
        before = self._formulas.read(1, model)
        if obligation is Goal.TYPES:
            return InductionCounterexample(before, None, True)
        after = self._formulas.read(2, model)
        return InductionCounterexample(before, after, not bits.holds(self._goal_after, model))

    def false_start(self, clause: CandidateClause) -> State | None:
        """An initial state in which a clause is false."""
        if not self._solver.finds("a start without a clause", self._start, self._name(clause, 2)):
            return None
        return self._formulas.read(2, self._solver.model())

    def is_defined(self, clause: CandidateClause) -> bool:
        """True if all atoms of a clause have a value in every state. Others become `undefined`."""
        grammar = self.grammar
        for literal in clause.literals:
            for number in grammar.parts_of(literal.pattern):
                try:
                    self._meaning(number)
                except NoValue:
                    grammar.undefined.add(number)
                    return False
        return True

    # --- Formulas ---

    def _meaning(self, number: int) -> list[Bit]:
        """The formula of a pattern for each filling. Raises NoValue."""
        if number not in self._meanings:
            fillings = self.grammar.fillings(self.grammar.patterns[number].holes)
            encoded = [self.grammar.encoded(number, one, self._formulas) for one in fillings]
            fails = bits.some(condition for one in encoded for condition, _ in one.traps)
            if fails is not False and self._states.finds(
                "a failing atom", self._states.literal(fails)
            ):
                raise NoValue
            self._meanings[number] = [one.holds for one in encoded]
        return self._meanings[number]

    def _name(self, clause: CandidateClause, level: int) -> z3.BoolRef:
        """On level 1 a literal from which a clause follows, on level 2 one from which it fails."""
        if (clause, level) not in self._names:
            true = bits.every(
                bits.some(self._literal(literal, binding, level) for literal in clause.literals)
                for binding in self.grammar.bindings(clause.variables)
            )
            self._names[clause, level] = self._solver.literal(
                true if level == 1 else bits.negation(true)
            )
        return self._names[clause, level]

    def _literal(self, literal: ClauseLiteral, binding: Positions, level: int) -> Bit:
        atom = self.grammar.ground(literal, binding)
        return self._atom(atom if literal.positive else ~atom, level)

    def _atom(self, atom: int, level: int) -> Bit:
        """A name for a ground atom on a level, so that clauses stay small. `~atom` negates it."""
        if (atom, level) not in self._atoms:
            self._atoms[atom, level] = self._defined(atom, level)
        return self._atoms[atom, level]

    def _defined(self, atom: int, level: int) -> Bit:
        if atom < 0:
            return bits.negation(self._atom(~atom, level))
        grammar = self.grammar
        number = bisect.bisect_right(grammar.offsets, atom) - 1
        place = atom - grammar.offsets[number]
        if grammar.patterns[number].exists is None:
            meaning = self._formulas.at(self._meaning(number)[place], level)
        else:
            cases = grammar.cases(number)[place]
            meaning = bits.some(bits.every(self._atom(it, level) for it in case) for case in cases)
        if isinstance(meaning, bool):
            return meaning
        name = z3.Bool(f"atom {atom} {level}")
        self._solver.add(bits.same(name, meaning))
        return name
