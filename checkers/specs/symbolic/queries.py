"""Questions to Z3: with a deadline, a fixed seed, and a record of each.

Z3 is asked from a thread of its own, so that the time limit and an interrupt are heard while it
works. Where it stops without an answer, that is `UNKNOWN`, and nothing may be concluded.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager, suppress
from enum import Enum

import z3

from quorate.support.limits import Deadline, Limit
from quorate.support.memory import without_collector

from ...result import SolverQuery
from . import bits
from .bits import Bit

SEED = 20240229
_FLATTENING = "rewriter.flat_and_or"
_LET_GO = 0.1
"""Seconds to wait for Z3 to stop before interrupting it again.

That does it no harm: it was interrupted some thousand times in a row.
"""


class SolverAnswer(Enum):
    """The solver's answer for its assertions together with the assumptions."""

    SAT = "sat"
    UNSAT = "unsat"
    UNKNOWN = "unknown"

    @property
    def of_a_proof(self) -> str:
        """The answer in terms of a proof, when the query asked for a counterexample."""
        return {"sat": "failed", "unsat": "proved"}.get(self.value, self.value)


class SolverGaveUp(Exception):
    """Z3 gave up before the deadline. The message has its reason."""


def timed(progress: Callable[[str], None] | None, deadline: Deadline) -> Callable[[str], None]:
    """A function that reports an activity with the seconds spent so far, if anyone listens."""
    if progress is None:
        return lambda _: None
    return lambda activity: progress(f"{activity}, {deadline.elapsed:.0f} s")


@contextmanager
def without_flattening() -> Iterator[None]:
    """Keep Z3 from flattening nested conjunctions, which is quadratic for a loop over a range.

    A single solver has no such setting.
    """
    before = z3.get_param(_FLATTENING)
    z3.set_param(_FLATTENING, False)
    try:
        yield
    finally:
        z3.set_param(_FLATTENING, before)


class SmtSolver:
    """Assertions of which questions are asked, each under some assumptions.

    `solver` is one of Z3's; that for finite domains where none is given.
    """

    def __init__(
        self,
        deadline: Deadline,
        log: list[SolverQuery],
        solver: z3.Solver | None = None,
        seed: int = SEED,
    ) -> None:
        self._solver = z3.SolverFor("QF_FD") if solver is None else solver
        self._solver.set("random_seed", seed)
        self._solver.set("ctrl_c", False)  # Python hears it, and says so
        self._deadline = deadline
        self._log = log
        self._literals = 0

    def literal(self, bit: Bit) -> z3.BoolRef:
        """A new literal that something follows from, to be assumed in a question."""
        self._literals += 1
        literal = z3.Bool(f"literal {self._literals}")
        self.add(bits.implies(literal, bit))
        return literal

    def add(self, bit: Bit) -> None:
        """Assert something for all questions to come."""
        if bit is not True:
            self._solver.add(bits.term(bit))

    def ask(
        self, purpose: str, *assumptions: z3.BoolRef, seconds: float | None = None
    ) -> SolverAnswer:
        """Check satisfiability of the assertions together with some literals.

        `seconds` is how much work this question may take, at most; None: as long as there is time.
        Raises LimitReached, and KeyboardInterrupt once Z3 has let go.
        """
        self._deadline.check()
        begun = time.perf_counter()
        answer = SolverAnswer.UNKNOWN
        try:
            answer = SolverAnswer(repr(self._checked(assumptions, seconds)))
        except z3.Z3Exception as error:
            if "cancel" not in str(error):
                raise
        finally:
            took = round(time.perf_counter() - begun, 6)
            self._log.append(SolverQuery(purpose, answer.value, took))
        if answer is SolverAnswer.UNKNOWN:
            self._deadline.check()
        return answer

    def finds(self, purpose: str, *assumptions: z3.BoolRef) -> bool:
        """`ask`, where only a clear answer will do. Raises SolverGaveUp too."""
        answer = self.ask(purpose, *assumptions)
        if answer is SolverAnswer.UNKNOWN:
            raise SolverGaveUp(self.why_unknown())
        return answer is SolverAnswer.SAT

    def _checked(self, assumptions: Sequence[z3.BoolRef], seconds: float | None) -> object:
        # Terms that Python frees are counted without a lock: not while Z3 works.
        with without_collector(), ThreadPoolExecutor(1) as pool:
            query = pool.submit(self._solver.check, *assumptions)
            try:
                self._wait(query, seconds)
            finally:
                while not query.done():
                    self._solver.interrupt()  # one that comes before Z3 has begun is lost
                    with suppress(TimeoutError):
                        query.exception(_LET_GO)
        return query.result()

    def _wait(self, query: Future[object], seconds: float | None) -> None:
        """Wait for an answer, until the time is up or the processor has worked for so long.

        What is answered must not depend on what else the machine does. Each wait is short, since
        an interrupt is deferred, and would end no wait on Windows anyway.
        """
        deadline = self._deadline if seconds is None else self._deadline.within_work(seconds)
        with Limit.TIME.suppressed():
            while not query.done():
                with suppress(TimeoutError):
                    query.exception(min(deadline.check() or _LET_GO, _LET_GO))

    def model(self) -> z3.ModelRef:
        """The model of the last satisfiable query."""
        return self._solver.model()

    def core(self) -> list[z3.BoolRef]:
        """Some assumptions of the last unsatisfiable query that are enough for its answer."""
        return list(self._solver.unsat_core())

    def why_unknown(self) -> str:
        """The solver's reason for its last answer UNKNOWN."""
        return str(self._solver.reason_unknown())
