"""The questions of a proof, as they are put to Z3: in several forms, with short attempts first."""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

import z3

from quorate.checkers.result import SolverQuery
from quorate.support.limits import Deadline

from ..queries import SEED, SmtSolver, SolverAnswer
from .fragment import SortDependency, obstacle
from .obligations import ProofGoal

Form = tuple[z3.BoolRef, ...]

SECONDS = (0.5, 1.0, 2.0, 4.0, 8.0, 30.0)
"""For each form of a question, round after round, until one has an answer. What Z3 finds quickly in
one form, or from one seed, it may not find at all in another: so it begins anew often.
"""
QUICK = range(2)
PATIENT = range(2, len(SECONDS))
"""The rounds before and after it is looked for what goes wrong."""


class ProofQuery:
    """A satisfiability query for one claim.

    `form` is built once; None where certainly nothing can. `circle` is what keeps it out of the
    decidable fragment.

    `weaker` has forms without some premises, or without dependences that are the obstacle: if one
    contradicts itself, so does the question; if not, that says nothing. They are built when asked
    for.
    """

    def __init__(self, claim: ProofGoal, what: str) -> None:
        self.claim = claim
        self.name = f"{what}: {claim.item.item.name}"
        self.purpose = f"{what}: {claim.item.text}"
        self.form: Form | None = None if claim.bad is None else claim.formulas()
        self.circle: list[SortDependency] = [] if self.form is None else obstacle(self.form)
        cuts = [frozenset({(step.source, step.target)}) for step in self.circle]
        choices = [(cut, few) for few in (True, False) for cut in cuts]
        self.weaker = [
            functools.cache(functools.partial(claim.formulas, cut, few=few))
            for cut, few in (*choices, (frozenset[tuple[str, str]](), True))
        ]


AskSolver = Callable[[ProofQuery, Iterable[int]], SolverAnswer]
"""Asks a question in some of the rounds."""


@dataclass
class ProofQueryRunner:
    """Asks Z3, and notes each query."""

    deadline: Deadline
    queries: list[SolverQuery] = field(default_factory=list)

    def ask(self, question: ProofQuery, rounds: Iterable[int]) -> SolverAnswer:
        """Ask in some of the rounds; raises LimitReached."""
        if question.form is None:
            return SolverAnswer.UNSAT
        for number in rounds:
            answer = self._put(question.purpose, question.form, number)
            if answer is not SolverAnswer.UNKNOWN:
                return answer
            for build in tuple(question.weaker):
                told = self._put(question.purpose, build(), number)
                if told is SolverAnswer.UNSAT:
                    return told
                if told is SolverAnswer.SAT:
                    question.weaker.remove(build)
        return SolverAnswer.UNKNOWN

    def holds_with_functions(self, question: ProofQuery) -> bool:
        """True if Z3 quickly proves a claim as it is, without the encoding by relations.

        That encoding is decidable, but forgets that a map has a value at every key.
        """
        claim = question.claim
        assert claim.bad is not None
        form = (*claim.axioms, *claim.given, claim.bad)
        return self._put(question.purpose, form, 0) is SolverAnswer.UNSAT

    def _put(self, purpose: str, form: Form, number: int) -> SolverAnswer:
        # What Z3 does depends on the numbers of its terms: in a context of its own, a question has
        # the same each time, whatever came before.
        context = z3.Context()
        solver = SmtSolver(self.deadline, self.queries, z3.Solver(ctx=context), seed=SEED + number)
        for formula in form:
            solver.add(formula.translate(context))
        return solver.ask(purpose, seconds=SECONDS[number])
