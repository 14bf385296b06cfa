"""Bounded model checking: runs up to a length, as one formula that grows step by step.

A round for each level, the initial states being level 1. What the explorer finds when it expands a
level (a step that breaks a property, a value outside its bound) and in the states of the next, the
solver looks for in the same round, so that both report the same at the same depth. Where no run of
states that are all different goes on to the next level, every reachable state has been covered.

Each round also looks for `lassos` of its length. Without one, a claim of progress is inconclusive.

So this engine is for finding bugs, and seldom says "holds". It leaves out `@refines`,
`@always_possible`, `@temporal` formulas and deadlocks. A module, or a class with a `@process`,
therefore passes only with `--no-deadlock`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import nullcontext
from dataclasses import dataclass

import z3

from quorate.language.instance import Instance
from quorate.language.ir.nodes import Property, PropertyKind
from quorate.language.semantics import SAFETY, WITNESSES
from quorate.language.translated import TranslatedInstance
from quorate.language.values.core import State
from quorate.language.values.labels import Transition
from quorate.support.limits import INTERRUPTED, Deadline, Limit, Stop, search_deadline
from quorate.support.plurals import counted
from quorate.support.system import peak_memory
from quorate.support.watchdog import allowing_interrupts, deferring_interrupts
from quorate.traces.trace import Trace

from ...result import (
    NO_START,
    NOT_EXPANDED,
    NOTHING_CLAIMED,
    CheckResult,
    ClaimDetails,
    ProofDetails,
    PropertyVerdict,
    SolverQuery,
    Verdict,
    Violation,
    conclusion,
    remark_lines,
    unreached,
)
from .. import assertions
from ..capacity import retries_with_capacity
from ..confirmation import ReferenceRun, TraceConfirmer
from ..second_opinion.entry_points import engine_alone, entry_point
from ..string_coverage import untried_strings
from ..translated.results import machine_run
from . import bits
from .bits import Bit
from .crosscheck import cross_checked
from .lassos import LassoSearch
from .queries import SolverGaveUp, timed, without_flattening
from .selection import PropertySelection, select
from .steps import any_trap, with_value
from .system import SmtPredicate
from .unrolling import TransitionUnrolling

ENGINE = "bmc"
SECONDS = 60.0
"""The time limit where neither a depth nor a time is given."""

_KINDS = (
    *SAFETY,
    *WITNESSES,
    *(kind for kind in PropertyKind if kind.of_runs and kind is not PropertyKind.TEMPORAL),
)


@entry_point
@retries_with_capacity(ENGINE)
@deferring_interrupts()
def search(
    instance: Instance,
    *,
    properties: Sequence[str] | None = None,
    named: Sequence[str] = (),
    max_depth: int | None = None,
    time_limit: float | None = None,
    progress: Callable[[str], None] | None = None,
    cross_check: bool = True,
) -> CheckResult:
    """Look for the shortest runs that break properties, or are witnesses.

    `properties` are names (None: all), of which this engine checks what a single run can show;
    `named` are those that it may not leave out. Without `max_depth` (in levels) and `time_limit`
    (in seconds) there is a time limit of `SECONDS`. With `cross_check`, what holds is put to the
    explorer too.

    All that is violated at the least depth is reported, each with a shortest run that the reference
    has confirmed. Raises UsageError for properties that this engine cannot check and for types too
    large for formulas, InternalDisagreement where the reference does not confirm a run.
    """
    selection = select(instance.ir, properties, named, _KINDS, ENGINE)
    if max_depth is None and time_limit is None:
        time_limit = SECONDS
    deadline = search_deadline(time_limit)
    with without_flattening() if instance.is_translation else nullcontext():
        result = _BoundedModelChecker(instance, selection, max_depth, deadline, progress).run()
    return cross_checked(instance, result, deadline) if cross_check else result


def search_levels(
    instance: Instance, names: Sequence[str], levels: int, seconds: float | None
) -> CheckResult:
    """Search the first levels as a part of a proof, which asks for second opinions itself."""
    return engine_alone(search)(
        instance, properties=names, max_depth=levels, time_limit=seconds, cross_check=False
    )


@dataclass(frozen=True)
class _BmcGoal:
    """Something to be found in a round, at a level: in a state, on a step, or out of a state.

    `item` is None for the constraint and for steps without a next state; `valueless` says that it
    is about the property not having a value.
    """

    item: Property | None
    valueless: bool
    level: int
    literal: z3.BoolRef
    shown: Bit

    @property
    def length(self) -> int:
        """The length of the run that reaches it, in states."""
        return self.level + 1 if self.item is not None and self.item.kind.of_steps else self.level

    @property
    def is_witness(self) -> bool:
        return self.item is not None and self.item.kind in WITNESSES and not self.valueless


@dataclass
class _BoundedModelChecker:
    instance: Instance
    selection: PropertySelection
    max_depth: int | None
    deadline: Deadline
    progress: Callable[[str], None] | None

    def __post_init__(self) -> None:
        self.properties = self.selection.chosen
        self.queries: list[SolverQuery] = []
        self._say = timed(self.progress, self.deadline)
        self.confirmed = TraceConfirmer(self.instance, ENGINE, self.properties)
        self.depth = 0  # levels whose states have all been looked at
        self.violations: list[Violation] = []
        self.found: dict[str, PropertyVerdict] = {}
        self.lengths: dict[str, int] = {}
        self.trapped = False
        self.covered = False
        self.claims = [item.name for item in self.properties if item.kind.of_runs]
        self.looped = 0  # the length up to which lassos were looked for

    def run(self) -> CheckResult:
        """Search until something is found, all is covered, or a limit is reached."""
        try:
            reason = self._rounds()
        except Limit.TIME.reached():
            reason = self.deadline.stop
        except SolverGaveUp as why:
            reason = f"the solver gave up ({why})"
        except KeyboardInterrupt:
            reason = INTERRUPTED
        return self._result(reason)

    # -- the search --------------------------------------------------------------------------------

    def _rounds(self) -> str:
        """Level by level. Why the search ended before all was covered, or nothing."""
        self._say("encoding")
        self.formulas = TransitionUnrolling(self.instance, self.deadline, self.queries)
        lassos = LassoSearch(self.formulas, self.confirmed)
        self.judged = [(p, self.formulas.judged(p)) for p in self.properties if not p.kind.of_runs]
        self.judged += [(claim.item, claim.of_a_state) for claim in lassos.claims]
        self._begin()
        self._loops(lassos)
        while not (self.violations or (self.covered and lassos.exhausted)):
            length = max(self.depth, self.looped)
            if length == self.max_depth:
                return Stop.at(Limit.DEPTH, self.max_depth)
            self._say(f"runs of {counted(length + 1, 'state')}")
            if not self.covered:
                self._round()
            self._loops(lassos)
        return ""

    def _loops(self, lassos: LassoSearch) -> None:
        """Look for lassos with one more state."""
        for violation in () if self.trapped else lassos.longer():
            self.found[violation.property] = PropertyVerdict.VIOLATED
            self.violations.append(violation)
        self.looped = lassos.searched

    def _begin(self) -> None:
        """The initial states, and the properties of states in them."""
        formulas = self.formulas
        self.solver = formulas.solver(formulas.initial(), formulas.state(1).fits)
        for condition, trap in formulas.start.endings:
            if formulas.solver(condition).finds(f"the start: {trap.message}"):
                if isinstance(self.instance, TranslatedInstance):
                    self.instance.require_listable_start()
                self.violations.append(assertions.start_failure(self.instance, trap))
                self.trapped = True
                break
        if self._goes_on("an initial state", ()):
            self._find(list(self._goals_of_states(1, True)))
            self.depth = 1
        else:
            self.covered = True

    def _round(self) -> None:
        """From one level to the next."""
        formulas = self.formulas
        level = self.depth
        arrives = bits.both(formulas.at(formulas.transition, level), formulas.state(level + 1).fits)
        steps = self.solver.literal(arrives)
        moves = self.solver.literal(bits.both(steps, formulas.differ(level + 1, level)))
        goals = [*self._goals_of_steps(level, steps), *self._goals_of_states(level + 1, moves)]
        self._find(goals)
        if self.violations:
            self.depth += 1
            return
        self.solver.add(moves)
        if self._goes_on(f"a run of {counted(level + 1, 'state')}", (moves,)):
            self.depth += 1
        else:
            self.covered = True

    def _goes_on(self, what: str, assumptions: tuple[z3.BoolRef, ...]) -> bool:
        """Ask if a loop-free run of the asserted length exists.

        That two are different is asserted where a run had them the same.
        """
        while self.solver.finds(what, *assumptions):
            model = self.solver.model()
            states: dict[State, int] = {}
            last = self.depth + 1
            again = False
            for level in range(1, last + 1):
                before = states.setdefault(self.formulas.read(level, model), level)
                if before != level:
                    self.solver.add(self.formulas.differ(level, before))
                    again = True
            if not again:
                return True
        return False

    # -- goals -------------------------------------------------------------------------------------

    def _goals_of_states(self, level: int, given: Bit) -> Iterator[_BmcGoal]:
        """The violations and witnesses to look for in a level's state, assuming `given`."""
        yield from self._goals_of_properties(level, given, of_steps=False)
        yield from self._goal(None, True, level, any_trap(self.formulas.constraint.traps), given)

    def _goals_of_steps(self, level: int, steps: Bit) -> Iterator[_BmcGoal]:
        """The violations and witnesses to look for in a step out of a level."""
        yield from self._goal(None, False, level, any_trap(self.formulas.endings), True)
        yield from self._goals_of_properties(level, steps, of_steps=True)

    def _goals_of_properties(self, level: int, given: Bit, *, of_steps: bool) -> Iterator[_BmcGoal]:
        for item, predicate in self.judged:
            if item.kind.of_steps != of_steps:
                continue
            if item.name not in self.lengths:
                wanted = bits.same(predicate.holds, item.kind in WITNESSES)
                shown = with_value(SmtPredicate(wanted, predicate.traps))
                yield from self._goal(item, False, level, shown, given)
            yield from self._goal(item, True, level, any_trap(predicate.traps), given)

    def _goal(
        self, item: Property | None, valueless: bool, level: int, bit: Bit, given: Bit
    ) -> Iterator[_BmcGoal]:
        moved = self.formulas.at(bit, level)
        if moved is not False:
            literal = self.solver.literal(bits.both(moved, given))
            yield _BmcGoal(item, valueless, level, literal, moved)

    def _find(self, goals: Sequence[_BmcGoal]) -> None:
        """Find what there is of the goals of a round."""
        bad = [g for g in goals if not g.is_witness]
        good = [g for g in goals if g.is_witness]
        for goal in self._reached(bad, "a violation"):
            self._violated(goal)
        for goal in self._reached(good, "a witness"):
            assert goal.item is not None
            self.found[goal.item.name] = PropertyVerdict.REACHED
            self.lengths[goal.item.name] = goal.length
            self._trace(goal)
        for goal in good:
            self.solver.add(z3.Not(goal.literal))
        for goal in bad if not self.violations else ():
            # What cannot be wrong here helps to show that nothing is wrong later. It is so of the
            # runs that go on, whose steps and states are asserted next.
            self.solver.add(bits.negation(goal.shown))

    def _reached(self, goals: Sequence[_BmcGoal], what: str) -> Iterator[_BmcGoal]:
        """Those of the goals that are reached; while one is looked at, the model shows it."""
        left = list(goals)
        length = max((goal.length for goal in goals), default=0)
        while left:
            some = self.solver.literal(bits.some(goal.literal for goal in left))
            if not self.solver.finds(f"{what} in {counted(length, 'state')}", some):
                return
            model = self.solver.model()
            shown = [g for g in left if bits.holds(g.literal, model)]
            for goal in shown:
                left.remove(goal)
                yield goal

    # -- what was found ----------------------------------------------------------------------------

    def _run(self, length: int) -> ReferenceRun:
        """The run that the last model has, as the reference takes it."""
        model = self.solver.model()
        states = [self.formulas.read(level, model) for level in range(1, length + 1)]
        if isinstance(self.instance, TranslatedInstance) and self.instance.has_wide_choice:
            chosen = self.formulas.system.chosen_numbers(self.formulas.start, model)
            for level in range(1, length):
                chosen |= self.formulas.chosen_numbers(level, model)
            return machine_run(self.instance, states, chosen)
        with allowing_interrupts():  # The reference tries each value of a choice.
            return self.confirmed.run(states)

    def _trace(self, goal: _BmcGoal) -> Trace:
        """The run to a goal that the last model has, confirmed by the reference."""
        assert goal.item is not None
        run = self._run(goal.length)
        holds = goal.item.kind in WITNESSES
        if goal.item.kind.of_steps:
            return self.confirmed.step(run, goal.item, holds=holds)
        return self.confirmed.state(run, goal.item, holds=holds)

    def _violated(self, goal: _BmcGoal) -> None:
        if goal.item is not None and not goal.valueless:
            trace = self._trace(goal)
            self.found[goal.item.name] = PropertyVerdict.VIOLATED
            violation = Violation(goal.item.name, goal.item.kind.value, trace, trace.claim)
            self.violations.append(violation)
            return
        if any(violation.kind in assertions.TRAP_KINDS for violation in self.violations):
            return
        self.trapped = True
        run = self._run(goal.level)
        if goal.item is None and not goal.valueless:
            if isinstance(self.instance, TranslatedInstance):
                self.instance.require_listable_steps(run.last)
            trace = self.confirmed.trap(run)[0]
        else:
            trace = self.confirmed.property_trap(run, self._steps_to(goal))[0]
        self.violations.append(assertions.failure(trace))

    def _steps_to(self, goal: _BmcGoal) -> list[Transition]:
        """The last model's step for a goal about steps, if the others may be too many to list."""
        is_wide = isinstance(self.instance, TranslatedInstance) and self.instance.has_wide_choice
        if not is_wide or goal.length == goal.level:
            return []
        run = self._run(goal.length)
        return [Transition(run.labels[-1], run.last)]

    # -- the answer --------------------------------------------------------------------------------

    def _result(self, reason: str) -> CheckResult:
        self._decide()
        if self.covered and not (self.depth or self.violations):
            reason = NO_START
        undecided = [n for n, v in self.found.items() if v is PropertyVerdict.INCONCLUSIVE]
        verdict, why = self._verdict(reason, undecided)
        what = "different states"
        if self.instance.ir.constraint is not None:
            what += " inside the constraint"
        covered = f"runs of up to {counted(self.depth, 'step')} were checked"
        if self.covered:
            covered = f"no run of {what} is longer than {self.depth}: all are covered"
        answers = {p.name: self.found[p.name] for p in self.properties}
        complete = self.covered and self.depth > 0 and not self.trapped
        answers |= assertions.answers(self.instance.ir, self.violations, complete=complete)
        return CheckResult(
            engine=ENGINE,
            verdict=verdict,
            reason=why,
            stopped_by=reason if why else "",
            depth=max(self.depth, self.looped),
            seconds=self.deadline.elapsed,
            peak_memory_bytes=peak_memory(),
            properties=answers,
            violations=tuple(self.violations),
            omissions=(*self.selection.omissions(), *untried_strings(self.instance)),
            covered=covered if answers else f"{NOTHING_CLAIMED}: {covered}",
            claims=ClaimDetails(
                undecided=tuple(undecided) if self.covered and not self.violations else (),
                witnesses=self.lengths,
                fair_runs={v.property: True for v in self.violations if v.property in self.claims},
            ),
            proof=ProofDetails(queries=tuple(self.queries)),
        )

    def _decide(self) -> None:
        """Verdicts of the properties that were not found broken, or shown."""
        for item in self.properties:
            if item.name in self.found:
                continue
            verdict = PropertyVerdict.INCONCLUSIVE
            if not self.depth or item.kind.of_runs:
                pass  # anything holds of no state, and a claim of progress may be empty or cut
            elif self.covered and item.kind not in WITNESSES:
                verdict = PropertyVerdict.HOLDS
            elif self.trapped:
                pass  # the state after a trap is unknown
            elif self.covered and self.instance.ir.constraint is None:
                verdict = PropertyVerdict.UNREACHED
                self.violations.append(unreached(item.name, of_steps=item.kind.of_steps))
            self.found[item.name] = verdict

    def _verdict(self, reason: str, undecided: Sequence[str]) -> tuple[Verdict, str]:
        if self.violations:
            verdict, why = conclusion(self.violations)
            return verdict, why or reason
        if not self.covered:
            steps = counted(self.depth - 1, "step")
            none = f"{reason}: no counterexample of up to {steps}" if self.depth else reason
            return Verdict.INCONCLUSIVE, "; ".join((none, *self._no_lasso()))
        if not self.depth:
            return Verdict.INCONCLUSIVE, reason
        if not undecided:
            return Verdict.HOLDS, ""
        witnesses = remark_lines((n, NOT_EXPANDED) for n in undecided if n not in self.claims)
        return conclusion((), reason, *witnesses, *self._no_lasso())

    def _no_lasso(self) -> Iterator[str]:
        if self.claims:
            steps = counted(max(self.looped - 1, 0), "step")
            yield (
                f"{', '.join(self.claims)}: no fair lasso of up to {steps},"
                " which is no proof (--engine explore decides)"
            )
