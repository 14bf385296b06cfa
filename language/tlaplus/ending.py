"""Shows a search's figures to a module, and ends the search if the module asks for that.

`TLCSet("exit", TRUE)` makes a search inconclusive, but often later than TLC would stop. Unless the
spec has read the clock, the search first gets `STATES_AFTER_EXIT` more states in which to finish,
or any number if the spec has read a file. Compiled code does not evaluate `_PERIODIC`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping

from quorate.support.limits import Deadline, Limit, LimitReached
from quorate.support.omissions import Omission, OmissionKind, SourceLine

from ..machine import SearchFigures
from .core.specification import ConfiguredModule
from .core.terms import Builtin, Call, Term
from .core.uses import Level, UseTable
from .core.values import FALSE, Value
from .evaluation.errors import EvaluationError
from .evaluation.evaluator import Evaluator
from .evaluation.runtime.registers import BEFORE_SEARCH
from .formulas.primitives import FIGURES, figure_of
from .formulas.registers import search_bounds
from .formulas.rewriting import call_of
from .formulas.tlc import objection_to

PERIOD_SECONDS = 60
STATES_AFTER_EXIT = 10_000
"""A search that ends by itself within so many further states keeps its verdict."""


def figures_by_name(figures: SearchFigures) -> Mapping[Value, Value]:
    """The figures under the names that `TLCGet` has for them."""
    return {
        "diameter": figures.depth,
        "distinct": figures.distinct,
        "generated": figures.generated,
        "queue": figures.waiting,
        **({} if figures.runs is None else {"traces": figures.runs}),
    }


class SearchEnding:
    """Heeds `TLCSet("exit")` and `_PERIODIC` in one search at a time.

    `bound` is the first read of a figure by a constraint, if there is one.
    """

    def __init__(self, module: ConfiguredModule, evaluator: Evaluator) -> None:
        self._module = module
        self._evaluator = evaluator
        self.bound = next(iter(search_bounds(module)), None)
        self.restart()

    def restart(self) -> None:
        """Begin another search."""
        self._period = Deadline(PERIOD_SECONDS)
        self._is_periodic_evaluated = False
        self._states_at_exit: int | None = None
        self._cut_at: Mapping[Value, Value] | None = None
        self.has_ended = False
        self._excused: EvaluationError | None = None

    def expanded(self, figures: SearchFigures) -> None:
        """Take note of the expansion of a state. Raises LimitReached."""
        self._evaluator.registers.figures = figures_by_name(figures)
        if not figures.waiting:
            self.lift_bounds()
            return
        if self._module.periodic and self._period.is_over:
            self._period = Deadline(PERIOD_SECONDS)
            self._evaluate_periodic(call_of(self._module.periodic), self._module.periodic.name)
        if self._is_exit_due(figures.distinct):
            self.has_ended = True
            raise LimitReached('the spec has ended the search with TLCSet("exit")', Limit.STATES)

    def lift_bounds(self) -> None:
        """Keep the figures of a search that is over from bounding a run, as in a replay."""
        if self.bound:
            self._evaluator.registers.figures = BEFORE_SEARCH

    def note_cut(self, is_allowed: Callable[[], object]) -> None:
        """Take note of a constraint that is false, if only the figures make it so."""
        registers = self._evaluator.registers
        figures = registers.figures
        if self._cut_at is None:
            with registers.showing(BEFORE_SEARCH):
                self._cut_at = figures if is_allowed() else None

    def _is_exit_due(self, states: int) -> bool:
        registers = self._evaluator.registers
        if not registers.has_exited:
            return False
        if registers.has_read_clock:
            return True
        if self._evaluator.inputs.has_files:  # The search along a log ends by itself.
            return False
        if self._states_at_exit is None:
            self._states_at_exit = states
        return states > self._states_at_exit + STATES_AFTER_EXIT

    def excuses(self, error: EvaluationError) -> bool:
        """True if a failed step is left out. A log's spec exits so as not to read past the end."""
        is_past_log = self._evaluator.registers.has_exited and self._evaluator.inputs.has_files
        if not is_past_log or error.is_assertion:
            return False
        self._excused = self._excused or error
        return True

    def _evaluate_periodic(self, formula: Term, name: str) -> None:
        """Evaluate the conjuncts that have a value outside any state."""
        self._is_periodic_evaluated = True
        for conjunct in _conjuncts(formula):
            value = self._value_of(conjunct)
            if value is FALSE:
                raise LimitReached(f"_PERIODIC {name} is false", Limit.STATES)
            self._is_periodic_evaluated &= value is not None

    def _value_of(self, conjunct: Term) -> Value | None:
        uses = UseTable().of(conjunct)
        has_state = uses.variables or uses.level > Level.STATE
        if has_state or objection_to(conjunct, self._module, FIGURES):
            return None
        return self._evaluator.constant_or_none(conjunct)

    def omissions(self) -> Iterator[Omission]:
        """Yield the requests of the module that were not followed."""
        periodic = self._module.periodic
        if periodic and not self._is_periodic_evaluated:
            place = SourceLine(periodic.span.file, periodic.span.line)
            yield OmissionKind.UNUSED_PERIODIC.of(periodic.name, place=place)
        if self.bound and (cut := self._cut_at):
            where = f"depth {cut['diameter']}, {cut['distinct']:,} distinct states"
            where += f" and {cut['generated']:,} generated"
            why = f'a constraint has ended the search there, by TLCGet("{figure_of(self.bound)}")'
            place = SourceLine(self.bound.span.file, self.bound.span.line)
            yield OmissionKind.SEARCH_BOUND.of(where, why, place=place)
        if self._excused:
            place = SourceLine(self._excused.span.file, self._excused.span.line)
            yield OmissionKind.FAILED_AFTER_EXIT.of(place=place)
        if self._evaluator.registers.has_exited and not self.has_ended:
            yield OmissionKind.UNUSED_EXIT.of()


def _conjuncts(term: Term) -> list[Term]:
    match term:
        case Builtin("/\\", parts):
            return [conjunct for part in parts for conjunct in _conjuncts(part)]
        case Call(definition, ()) if not (definition.is_recursive or definition.is_local):
            return _conjuncts(definition.body)
    return [term]
