"""Induction: is a property true at the start, and kept by every step out of whatever state has it?

What is proved needs no search: the state before the step is any in which all conjuncts hold. Where
an action breaks a conjunct, a step shows it (a counterexample to induction, see `steps`). With k
above 1 (k-induction), the step ends a run of k different states in which all conjuncts hold, and
the first k levels are searched.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace

from quorate.language.evaluation.traps import ASSERTIONS
from quorate.language.instance import Instance
from quorate.language.ir.nodes import PropertyKind
from quorate.language.translated import TranslatedInstance
from quorate.language.values.core import State
from quorate.support.errors import UsageError
from quorate.support.limits import INTERRUPTED, Deadline, Limit, search_deadline
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.plurals import counted
from quorate.support.system import peak_memory
from quorate.support.watchdog import deferring_interrupts
from quorate.traces.formatting import show

from ...result import (
    CheckResult,
    ProofDetails,
    ProofObligation,
    PropertyVerdict,
    SolverQuery,
    Verdict,
    Violation,
    conclusion,
)
from .. import assertions
from ..capacity import retries_with_capacity
from ..confirmation import TraceConfirmer
from ..second_opinion.entry_points import entry_point
from ..string_coverage import untried_strings
from . import bits, bmc, reach
from .conjuncts import PropertyConjunct, conjuncts
from .crosscheck import cross_checked
from .queries import SolverAnswer, timed
from .selection import PropertySelection, select
from .steps import InductionFailure, InductionStepChecker, judged, left_bounds
from .translated.proof import TranslatedProof
from .unrolling import TransitionUnrolling

ENGINE = "induction"
SECONDS = 300.0
"""The time limit where none is given."""


@entry_point
@retries_with_capacity(ENGINE)
@deferring_interrupts()
def prove(
    instance: Instance,
    *,
    properties: Sequence[str] | None = None,
    named: Sequence[str] = (),
    k: int = 1,
    deadlock: bool = False,
    time_limit: float | None = None,
    progress: Callable[[str], None] | None = None,
) -> CheckResult:
    """Prove that invariants of an instance are kept, together, by every action.

    `properties` are names (None: all), of which this engine takes the invariants; `named` are those
    that it may not leave out. The verdict is `holds` where all conjuncts are proved, `violated`
    where a run breaks one (at the start, or out of a reachable state), else inconclusive. What
    holds is put to the explorer too. Of a translation it also proves claims about steps and, with
    `deadlock`, that there is none.

    Raises UsageError for properties that are no invariants and for types too large for formulas,
    InternalDisagreement where the reference does not confirm a step.
    """
    if isinstance(instance, TranslatedInstance):
        return TranslatedProof(
            engine=ENGINE,
            instance=instance,
            properties=properties,
            named=named,
            k=k,
            deadlock=deadlock,
            time_limit=time_limit,
            seconds=SECONDS,
            progress=progress,
        ).result()
    kinds = (PropertyKind.ALWAYS,)
    selection = select(instance.ir, properties, named, kinds, ENGINE)
    if not selection.chosen and not assertions.asserts(instance.ir):
        raise UsageError(f"{instance.name}: there is no invariant to prove among what is checked")
    deadline = search_deadline(time_limit or SECONDS)
    result = _InductionProof(instance, selection, k, deadline, progress).run()
    return cross_checked(instance, result, deadline)


@dataclass
class _InductionProof:
    instance: Instance
    selection: PropertySelection
    k: int
    deadline: Deadline
    progress: Callable[[str], None] | None

    def __post_init__(self) -> None:
        self._say = timed(self.progress, self.deadline)
        self.parts = tuple(part for item in self.selection.chosen for part in conjuncts(item))
        self.queries: list[SolverQuery] = []
        self.obligations: list[ProofObligation] = []
        self.confirmed = TraceConfirmer(self.instance, ENGINE, self.selection.chosen)
        self.violations: list[Violation] = []
        self.unproved: list[Violation] = []
        self.depth = 0  # levels that were searched: none where there is no initial state
        self.open_bounds: dict[str, State | None] = {}  # actions that may trap, and where

    def run(self) -> CheckResult:
        """Base, then steps, then what the steps that fail come to."""
        try:
            reason = self._base()
            if not (self.violations or reason):
                self._steps()
                if self.open_bounds and not (self.violations or self.unproved):
                    reason = self._explored()
        except Limit.TIME.reached():
            reason = self.deadline.stop
            return replace(self._result(reason), would_help=reach.after_time_limit(self.instance))
        except KeyboardInterrupt:
            reason = INTERRUPTED
        return self._result(reason)

    # -- obligations -------------------------------------------------------------------------------

    def _base(self) -> str:
        """The first k levels. Why it was not decided, or nothing."""
        self._say("the start")
        formulas = TransitionUnrolling(self.instance, self.deadline, self.queries)
        self.steps = InductionStepChecker(formulas, self.parts, self.confirmed, self.k)
        solver = formulas.solver(formulas.initial(), formulas.state(1).fits)
        for number, part in enumerate(self.parts):
            fails = bits.negation(formulas.at(self.steps.conditions[number], 1))
            broken = solver.literal(fails)
            self._note("", part, solver.ask(f"the start: {part.text}", broken))
        names = [item.name for item in self.selection.chosen]
        found = bmc.search_levels(self.instance, names, self.k, self.deadline.check())
        self.queries += found.proof.queries
        self.depth = found.depth
        self.violations += found.violations
        whole = found.verdict is Verdict.HOLDS or found.depth == self.k
        return "" if whole or found.violations else found.reason

    def _steps(self) -> None:
        """Each action and each conjunct: can the one break the other? A step for each property."""
        broken: dict[str, InductionFailure] = {}
        try:
            for number, action in enumerate(self.instance.ir.actions):
                self._say(action.name)
                for place, part in enumerate(self.parts):
                    answer = self.steps.breaks(number, place)
                    self._note(action.name, part, answer)
                    if answer is SolverAnswer.SAT and part.item.name not in broken:
                        broken[part.item.name] = self.steps.shown(number, place)
            self.open_bounds |= self.steps.out_of_bounds()
        except Limit.TIME.reached():
            self._judge(list(broken.values()))
            raise
        self._judge(list(broken.values()))

    def _note(self, action: str, part: PropertyConjunct, answer: SolverAnswer) -> None:
        self.obligations.append(
            ProofObligation(part.item.name, part.text, part.place, action, answer.of_a_proof)
        )

    def _judge(self, broken: Sequence[InductionFailure]) -> None:
        """Find the counterexamples to induction that start in reachable states."""
        if broken:
            self._say("asking the explorer")
        for found in judged(broken, self.confirmed, self.deadline):
            (self.unproved if found.kind == "inductive" else self.violations).append(found)

    def _explored(self) -> str:
        """Find out whether a run leaves a bound. Why that is not known, or nothing.

        Such a step has no next state in which a conjunct could fail, so nothing is proved of it.
        """
        self._say("asking the explorer")
        found = left_bounds(self.instance, self.deadline)
        if found is None:
            names = ", ".join(self.open_bounds)
            what = "fail" if assertions.asserts(self.instance.ir) else "leave a bound"
            self.unproved += [
                self._trapping(name, what, state)
                for name, state in self.open_bounds.items()
                if state is not None
            ][:1]
            return f"the conjuncts allow {names} to {what}; whether a run does is not known"
        self.open_bounds.clear()
        self.violations += found
        return ""

    def _trapping(self, action: str, what: str, state: State) -> Violation:
        """The result for a state out of which an action traps."""
        pairs = zip(self.instance.ir.variables, state, strict=True)
        lines = [f"  {variable.name} = {show(value)}" for variable, value in pairs]
        first = f"{action} can {what} in a state that need not be reachable:"
        name = ASSERTIONS if assertions.asserts(self.instance.ir) else "bounds"
        return Violation(name, "inductive", None, "\n".join([first, *lines]))

    # -- the answer --------------------------------------------------------------------------------

    def _result(self, reason: str) -> CheckResult:
        failed = [one for one in self.obligations if one.answer != "proved"]
        stop = "" if self.violations else reason
        if failed and not (reason or self.violations):
            reason = self._why_not(failed)
        verdict, reason = conclusion(self.violations, reason)
        several = "" if self.k == 1 else f", {self.k} steps at a time"
        if self.instance.ir.constraint is not None:
            several += ", inside the constraint"
        parts = len(self.parts)
        actions = len(self.instance.ir.actions)
        return CheckResult(
            engine=ENGINE,
            verdict=verdict,
            reason=reason,
            stopped_by=stop,
            depth=self.depth,
            seconds=self.deadline.elapsed,
            peak_memory_bytes=peak_memory(),
            properties=self._properties(verdict),
            violations=tuple(self.violations),
            omissions=tuple(self._omissions()),
            covered=f"{counted(parts, 'conjunct')}, true at the start and kept by "
            f"{counted(actions, 'action')}{several}",
            proof=ProofDetails(
                queries=tuple(self.queries),
                obligations=tuple(self.obligations),
                counterexamples=tuple(self.unproved),
            ),
        )

    def _why_not(self, failed: Sequence[ProofObligation]) -> str:
        """The reason that the conjuncts are unproved, when no run violates them."""
        broken = [one for one in failed if one.answer == "failed"]
        names = ", ".join(dict.fromkeys(one.property for one in broken or failed))
        if not broken:
            return f"the solver gave no answer about {names}"
        return f"not inductive: {names}" if self.k == 1 else f"not {self.k}-inductive: {names}"

    def _properties(self, verdict: Verdict) -> dict[str, PropertyVerdict]:
        """Together or not at all: each conjunct was proved from all of them."""
        broken = {violation.property for violation in self.violations}
        usual = PropertyVerdict.HOLDS if verdict is Verdict.HOLDS else PropertyVerdict.INCONCLUSIVE
        return {
            item.name: PropertyVerdict.VIOLATED if item.name in broken else usual
            for item in self.selection.chosen
        } | assertions.answers(self.instance.ir, self.violations, complete=verdict is Verdict.HOLDS)

    def _omissions(self) -> Iterator[Omission]:
        yield from self.selection.omissions()
        yield from untried_strings(self.instance)
        if names := ", ".join(self.open_bounds):
            told = "it is not proved that all values stay in their bounds"
            yield OmissionKind.UNPROVED_SAFETY.of(told, f"the conjuncts allow {names} not to")
