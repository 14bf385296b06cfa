"""Selects a small set of candidates that is inductive together with the property.

In one instance, where formulas are exact and answers quick. What is dropped, and why, is as in
Houdini (Flanagan and Leino, 'Houdini, an Annotation Assistant for ESC/Java', FME 2001): a candidate
that a step breaks although all others hold where the step starts. But only those that help are
ever made into formulas; the others are judged on the states that the solver finds.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field, replace

import z3

from quorate.checkers.result import SolverQuery
from quorate.language.ir.nodes import Property
from quorate.language.values.core import State
from quorate.language.values.labels import Trapped
from quorate.support.limits import Deadline
from quorate.support.plurals import counted

from .. import bits
from ..bits import Bit
from ..conjuncts import conjuncts
from ..expressions import ExpressionEncoder, SmtScope
from ..queries import SmtSolver, SolverAnswer
from ..unrolling import TransitionUnrolling
from .clauses import CandidateClause, ClauseTemplate, failing, weaker
from .patterns import Filling, InvariantGrammar, hole
from .truth import ClauseLiteral, TruthTable


@dataclass(frozen=True)
class InductionCounterexample:
    """A step out of what was assumed: it starts in `before`, and breaks something in `after`."""

    before: State
    after: State


@dataclass(frozen=True)
class InductiveClauseSet:
    """Clauses that are kept as long as the goals are.

    `open` is a step that breaks a goal all the same; without one, the goals are inductive with
    them. `left` are the candidates that have not been dropped.
    """

    clauses: tuple[CandidateClause, ...]
    left: tuple[CandidateClause, ...]
    open: InductionCounterexample | None = None


@dataclass
class InductiveClauseFilter:
    """Questions about the steps of a grammar's instance, out of states in which the goals hold."""

    grammar: InvariantGrammar
    template: ClauseTemplate
    goals: Sequence[Property]
    deadline: Deadline
    queries: list[SolverQuery] = field(default_factory=list)
    progress: Callable[[str], None] | None = None
    best: tuple[CandidateClause, ...] = ()
    """The clauses chosen so far, as a partial result."""

    def __post_init__(self) -> None:
        self._semantics = self.grammar.instance.evaluator()
        self._formulas = formulas = TransitionUnrolling(self.grammar.instance)
        self._solver = SmtSolver(self.deadline, self.queries)
        for level in (1, 2):
            self._solver.add(formulas.state(level).fits)
        self._solver.add(formulas.at(formulas.transition, 1))
        goal = bits.every(self._condition(item) for item in self.goals)
        self._solver.add(formulas.at(goal, 1))
        self._breaks_goal = z3.Bool("breaks goal")
        self._solver.add(bits.implies(self._breaks_goal, bits.negation(formulas.at(goal, 2))))
        self._literals: dict[tuple[int, Filling, int], Bit] = {}
        self._names: dict[tuple[CandidateClause, int], z3.BoolRef] = {}
        self._asked = 0

    def _condition(self, item: Property) -> Bit:
        found: list[Bit] = []
        for part in conjuncts(item):
            predicate = self._formulas.predicate(part.expr, steps=False)
            found += [predicate.holds, *(bits.negation(c) for c, _ in predicate.traps)]
        return bits.every(found)

    # --- Questions ---

    def escape(
        self, clauses: Sequence[CandidateClause], *, goals: bool = True
    ) -> InductionCounterexample | None:
        """A step out of a state with the goals and the clauses that breaks one of them, if any.

        Without `goals`, one that breaks a clause. Raises LimitReached.
        """
        self._asked += 1
        wanted = z3.Bool(f"asked{self._asked}")
        broken = [self._name(clause, 2) for clause in clauses]
        if goals:
            broken.append(self._breaks_goal)
        self._solver.add(bits.implies(wanted, bits.some(broken)))
        premises = [self._name(clause, 1) for clause in clauses]
        what = f"a step that breaks the goals or one of {len(clauses)} clauses"
        if self._solver.ask(what, wanted, *premises) is not SolverAnswer.SAT:
            return None
        model = self._solver.model()
        return InductionCounterexample(self._formulas.read(1, model), self._formulas.read(2, model))

    def needed(
        self,
        candidates: Sequence[CandidateClause],
        first: Sequence[CandidateClause] = (),
        *,
        whole: bool = True,
    ) -> InductiveClauseSet:
        """A few clauses with which the goals are inductive, `first` among them where they help.

        A step that breaks the goals or a chosen clause is ruled out by the simplest candidate that
        is false where it starts. Where all candidates hold there, what the step breaks cannot be
        proved from them. It is dropped, and (where the candidates are the `whole` of what is true)
        what says less takes its place; if it is a goal, the goals are open.
        """
        left = list(candidates)
        chosen = list(first)
        open_: InductionCounterexample | None = None
        while True:
            found = self.escape(chosen, goals=open_ is None)
            if found is None:
                least = chosen if open_ else self._least(chosen)
                return InductiveClauseSet(tuple(least), tuple(left), open_)
            self.best = tuple(chosen)
            self._say(len(left), len(chosen))
            helpful = self._false(found.before, left)
            if helpful:
                chosen.append(min(helpful, key=lambda clause: clause.cost))
                continue
            if not self._has_goals(found.after):
                open_ = open_ or found
            broken = dict.fromkeys(self._false(found.after, left))
            left = [clause for clause in left if clause not in broken]
            if whole:
                less = self._weaker(found.after, broken)
                left += [clause for clause in less if clause not in left]
            chosen = [clause for clause in chosen if clause not in broken]

    def _weaker(self, state: State, clauses: Iterable[CandidateClause]) -> list[CandidateClause]:
        """Weaken the clauses that are false in a state."""
        return weaker(TruthTable(self.grammar, (state,)), clauses, self.template, self.deadline)

    def _false(self, state: State, clauses: Sequence[CandidateClause]) -> list[CandidateClause]:
        """The clauses that are false in a state."""
        fails = failing(TruthTable(self.grammar, (state,)), clauses)
        return [clause for clause, is_false in zip(clauses, fails, strict=True) if is_false]

    def _has_goals(self, state: State) -> bool:
        try:
            return all(self._semantics.holds(item.name, state) for item in self.goals)
        except Trapped:
            return False

    def _say(self, left: int, chosen: int) -> None:
        if self.progress is not None:
            text = f"{counted(left, 'candidate')}, {chosen} chosen"
            self.progress(f"{text}, {self.deadline.elapsed:.0f} s")

    def simpler(self, choice: InductiveClauseSet) -> InductiveClauseSet:
        """With the clauses that say most replaced by shorter ones, where those are enough."""
        chosen = choice.clauses
        for clause in sorted(chosen, key=lambda clause: clause.cost, reverse=True):
            if clause in chosen:
                rest = [other for other in chosen if other is not clause]
                cheaper = [c for c in choice.left if c in rest or c.cost < clause.cost]
                found = self.needed(cheaper, rest, whole=False)
                chosen = chosen if found.open else found.clauses
        return replace(choice, clauses=chosen)

    def _least(self, chosen: list[CandidateClause]) -> list[CandidateClause]:
        """Without those that the others can do without, the longest first."""
        for clause in sorted(chosen, key=lambda clause: clause.cost, reverse=True):
            rest = [other for other in chosen if other is not clause]
            if self.escape(rest) is None:
                chosen = rest
        return chosen

    # --- Formulas ---

    def _name(self, clause: CandidateClause, level: int) -> z3.BoolRef:
        """On level 1 a literal from which a clause follows, on level 2 one from which it fails."""
        if (clause, level) not in self._names:
            name = z3.Bool(f"clause{len(self._names)}")
            holds = self._holds(clause, level)
            self._solver.add(bits.implies(name, holds if level == 1 else bits.negation(holds)))
            self._names[clause, level] = name
        return self._names[clause, level]

    def _holds(self, clause: CandidateClause, level: int) -> Bit:
        def literal(one: ClauseLiteral, binding: Filling) -> Bit:
            bit = self._literal(one.pattern, tuple(binding[at] for at in one.at), level)
            return bit if one.positive else bits.negation(bit)

        return bits.every(
            bits.some(literal(one, binding) for one in clause.literals)
            for binding in self.grammar.fillings(clause.variables)
        )

    def _literal(self, number: int, filling: Filling, level: int) -> Bit:
        """A name for a filled pattern on a level, so that clauses stay small."""
        key = number, filling, level
        if key not in self._literals:
            pattern = self.grammar.patterns[number]
            types = self._formulas.system.types
            kinds = [self.grammar.ranges[name].type for name in pattern.holes]
            bound = {
                hole(place): types.constant(value, kind)
                for place, (value, kind) in enumerate(zip(filling, kinds, strict=True))
            }
            frame = SmtScope(dict(self._formulas.before.variables), None, bound)
            meaning = self._formulas.at(ExpressionEncoder(types).bit(pattern.expr, frame), level)
            if not isinstance(meaning, bool):
                name = z3.Bool(f"literal{len(self._literals)}")
                self._solver.add(bits.same(name, meaning))
                meaning = name
            self._literals[key] = meaning
        return self._literals[key]
