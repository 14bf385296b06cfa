"""Steps out of whatever state has all conjuncts: which action breaks one, and what shows it.

The state before the step is any value of the variables' types, and need not be reachable: the
explorer is asked. With k above 1 the step ends a run of k different states that all have the
conjuncts.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from operator import eq

import z3

from quorate.language.base.diagnostics import SpecErrors
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Property
from quorate.language.values.core import State
from quorate.language.values.labels import Trap, Trapped
from quorate.support.limits import Deadline, Limit
from quorate.support.watchdog import allowing_interrupts

from ...result import Verdict, Violation
from ..assertions import TRAP_KINDS, failure
from ..confirmation import ReferenceRun, TraceConfirmer
from . import bits
from .bits import Bit
from .conjuncts import PropertyConjunct
from .crosscheck import explore_within
from .queries import SolverAnswer
from .system import SmtPredicate
from .unrolling import TransitionUnrolling

REACH_STATES = 2_000_000
REACH_SECONDS = 30.0
"""The explorer's time budget for deciding if a state is reachable."""


@dataclass(frozen=True)
class InductionFailure:
    """A conjunct that an action does not keep, with a run that shows it (k + 1 states)."""

    conjunct: PropertyConjunct
    action: str
    run: ReferenceRun


def with_value(predicate: SmtPredicate) -> Bit:
    """The condition that a predicate has a value, and holds."""
    has_value = (bits.negation(condition) for condition, _ in predicate.traps)
    return bits.every((predicate.holds, *has_value))


class InductionQueries:
    """A `solver` with k + 1 states, of which the first k are a run that has the `conditions`.

    `taken` has a literal for each action, which says that it leads on to the last state.
    """

    def __init__(self, formulas: TransitionUnrolling, conditions: Sequence[Bit], k: int) -> None:
        self._formulas = formulas
        self.solver = solver = formulas.solver()
        for level in range(1, k + 2):
            solver.add(formulas.state(level).fits)
        for level in range(1, k + 1):
            for condition in conditions:
                solver.add(formulas.at(condition, level))
        for level in range(1, k):
            solver.add(formulas.at(formulas.transition, level))
            for other in range(1, level + 1):
                solver.add(formulas.differ(level + 1, other))
        self.taken = [solver.literal(formulas.at(taken, k)) for taken in formulas.transitions]

    def simplest(
        self, goals: Sequence[z3.BoolRef], start: State | None, purpose: str
    ) -> z3.ModelRef:
        """A model of the goals that the solver has just reached.

        Its first state is as near to a `start` as could be found: greedily, value by value, what
        can be as it is there is.
        """
        solver = self.solver
        model = solver.model()
        kept = list(goals)
        for likeness in () if start is None else self._likenesses(start):
            alike = solver.literal(likeness)
            if bits.holds(likeness, model):
                kept.append(alike)
                continue
            try:
                answer = solver.ask(purpose, *kept, alike)
            except Limit.TIME.reached():
                break
            if answer is SolverAnswer.SAT:
                model = solver.model()
                kept.append(alike)
        return model

    def _likenesses(self, start: State) -> list[Bit]:
        """Equalities between the parts of the first state and those of another."""
        system = self._formulas.system
        same = system.is_state(system.known(start).variables, self._formulas.state(1))
        return [] if isinstance(same, bool) else bits.parts(same)


@dataclass(eq=False)
class InductionStepChecker:
    """The last steps of runs of k + 1 states, of which the first k have all conjuncts."""

    formulas: TransitionUnrolling
    parts: Sequence[PropertyConjunct]
    confirmed: TraceConfirmer
    k: int = 1

    def __post_init__(self) -> None:
        self.conditions = [with_value(self.formulas.predicate(it.expr)) for it in self.parts]
        self._queries = InductionQueries(self.formulas, self.conditions, self.k)
        self._solver = self._queries.solver
        self._fails = [
            self._solver.literal(bits.negation(self.formulas.at(condition, self.k + 1)))
            for condition in self.conditions
        ]

    def _action(self, place: int) -> str:
        return self.confirmed.instance.ir.actions[place].name

    def breaks(self, action: int, part: int) -> SolverAnswer:
        """Check if an action can break a conjunct. Both are given by index."""
        name = self._action(action)
        purpose = f"{name}: {self.parts[part].text}"
        return self._solver.ask(purpose, self._queries.taken[action], self._fails[part])

    def shown(self, action: int, part: int) -> InductionFailure:
        """A step that shows what `breaks` has just found, out of a state near an initial one."""
        conjunct = self.parts[part]
        starts = (s for s in self.confirmed.evaluator.initial_states() if not isinstance(s, Trap))
        goals = self._queries.taken[action], self._fails[part]
        purpose = f"a simpler step: {conjunct.text}"
        model = self._queries.simplest(goals, next(starts, None), purpose)
        states = [self.formulas.read(level, model) for level in range(1, self.k + 2)]
        return InductionFailure(conjunct, self._action(action), self._run(states, conjunct))

    def _run(self, states: Sequence[State], part: PropertyConjunct) -> ReferenceRun:
        """The run through these states, as the reference takes it; the first is any state."""
        confirmed = self.confirmed
        run = ReferenceRun((states[0],))
        for state in states[1:]:
            for item in confirmed.properties:
                if not confirmed.holds(item.name, run.last):
                    raise confirmed.disagreement(f"{item.name} is True in a state", run.last)
            run = run.then(*confirmed.step_to(run.last, partial(eq, state)))
        if self._kept(part.item.name, run.last):
            raise confirmed.disagreement(f"{part.item.name} is False in a state", run.last)
        return run

    def _kept(self, name: str, state: State) -> bool:
        try:
            return self.confirmed.reference.holds(name, state)
        except Trapped:
            return False

    def out_of_bounds(self) -> Iterator[tuple[str, State | None]]:
        """The actions that the conjuncts do not keep inside the bounds of types, or from raising.

        The constraint is among them, where it may have no value. Each comes with a state in which
        it fails, unless the solver gave no answer.
        """
        constraint = self.formulas.constraint
        endings = [
            (self._action(number), bits.both(constraint.holds, any_trap(step.endings)))
            for number, step in enumerate(self.formulas.steps)
        ]
        for name, failing in [*endings, ("the constraint", any_trap(constraint.traps))]:
            if failing is False:
                continue
            literal = self._solver.literal(self.formulas.at(failing, self.k))
            answer = self._solver.ask(f"{name}: a value outside its bound", literal)
            if answer is SolverAnswer.SAT:
                yield name, self.formulas.read(self.k, self._solver.model())
            elif answer is SolverAnswer.UNKNOWN:
                yield name, None


def any_trap(traps: Sequence[tuple[Bit, Trap]]) -> Bit:
    """That one of the traps is run into."""
    return bits.some(condition for condition, _ in traps)


def left_bounds(instance: Instance, deadline: Deadline) -> list[Violation] | None:
    """Look for a run that leaves a declared bound. None means unknown."""
    try:
        found = explore_within(instance, (), _seconds(deadline), REACH_STATES)
    except SpecErrors:  # too large for the explorer
        return None
    violations = [violation for violation in found.violations if violation.kind in TRAP_KINDS]
    return violations if violations or found.verdict is Verdict.HOLDS else None


def _seconds(deadline: Deadline) -> float:
    left = deadline.check()
    return REACH_SECONDS if left is None else min(left, REACH_SECONDS)


def judged(
    found: Sequence[InductionFailure], confirmed: TraceConfirmer, deadline: Deadline
) -> list[Violation]:
    """Turn counterexamples to induction into results.

    Out of a reachable state one is a violation, with the run that leads there. Others say only that
    a proof fails: they are of the kind `inductive`.
    """
    if not found:
        return []
    from ..explorer.queries.reached import find_reachable

    firsts = [one.run.states[0] for one in found]
    try:
        limit = _seconds(deadline)
        with allowing_interrupts():
            answers = find_reachable(
                confirmed.instance, firsts, max_states=REACH_STATES, time_limit=limit
            )
    except Limit.TIME.reached():
        return [unproved(one, confirmed, unreachable=False) for one in found]
    except SpecErrors:  # too large for the explorer
        return [unproved(one, confirmed, unreachable=False) for one in found]
    return [
        unproved(one, confirmed, unreachable=answer.unreachable)
        if answer.run is None
        else _violation(one, confirmed, answer.run)
        for one, answer in zip(found, answers, strict=True)
    ]


def _violation(found: InductionFailure, confirmed: TraceConfirmer, run: ReferenceRun) -> Violation:
    """A step that breaks a property, out of a state that a run leads to."""
    for label, state in zip(found.run.labels, found.run.states[1:], strict=True):
        run = run.then(label, state)
    item: Property = found.conjunct.item
    try:
        confirmed.reference.holds(item.name, run.last)
    except Trapped:
        return failure(replace(confirmed, properties=(item,)).property_trap(run)[0])
    trace = confirmed.state(run, item, holds=False)
    return Violation(item.name, item.kind.value, trace, trace.claim)


def unproved(found: InductionFailure, confirmed: TraceConfirmer, *, unreachable: bool) -> Violation:
    """The result for a counterexample to induction that is not known to be reachable."""
    name = found.conjunct.item.name
    known = "the first state is not reachable in this instance"
    if not unreachable:
        known = "the reachability of the first state is not known"
    note = f"{found.action} breaks {found.conjunct.text} ({found.conjunct.place}); {known}"
    trace = confirmed.trace(found.run, name, "inductive")
    trace = replace(trace, meta=replace(trace.meta, note=note))
    return Violation(name, "inductive", trace, note)
