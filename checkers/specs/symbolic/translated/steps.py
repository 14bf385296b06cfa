"""The inductive step for a translation: the solver finds a failure, and the machine judges it.

The types of a translation are guesses, and it traps on whatever they have not foreseen. So the step
is proved only if nothing traps. A trap that the machine does not have asks for wider types.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from functools import cached_property
from itertools import pairwise

import z3

from quorate.checkers.errors import InternalDisagreement
from quorate.checkers.result import ProofObligation, SolverQuery, Violation
from quorate.language.ir.nodes import Property
from quorate.language.machine import MachineState
from quorate.language.translated import TranslatedInstance, is_wide
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap, Trapped
from quorate.support.limits import Deadline
from quorate.traces.formatting import step_text

from .. import bits
from ..bits import Bit
from ..conjuncts import place_of
from ..queries import SmtSolver, SolverAnswer, SolverGaveUp
from ..steps import InductionQueries, any_trap, with_value
from ..unrolling import TransitionUnrolling, unknowns

DEADLOCK = "deadlock"
TYPES = "types"
"""The name under which a step that traps is reported."""
_ANY_STATE = "a state that need not be reachable"
_AFTER_FAILURE = 1.0  # seconds for a query
_MOST_WAYS = 2000  # to take a step, which are tried to rule out a deadlock


class Cause(Enum):
    """The reason why a step is not proved."""

    BROKEN = auto()  # a claim is false, or has no value
    FAILS = auto()  # the machine cannot take the step
    OUTGROWN = auto()  # only the translation traps
    STUCK = auto()  # there is no step


@dataclass(frozen=True)
class StepFailure:
    """A failure as the machine has confirmed it. Wider types have to admit the `states`."""

    cause: Cause
    unproved: Violation
    states: Sequence[MachineState]


class TranslatedSteps:
    """The steps out of all states of the present types in which the invariants hold."""

    def __init__(
        self,
        instance: TranslatedInstance,
        claims: Sequence[Property],
        deadline: Deadline,
        queries: list[SolverQuery],
        k: int,
    ) -> None:
        self._instance = instance
        self._machine = instance.machine
        self._claims = claims
        self._k = k
        self._terms = instance.proof_terms()
        self._formulas = formulas = TransitionUnrolling(instance, deadline, queries)
        self._judged = {claim.name: formulas.judged(claim) for claim in claims}
        self._invariants = [claim.name for claim in claims if not claim.kind.of_steps]
        self._hold = bits.every(with_value(self._judged[name]) for name in self._invariants)
        self._is_valid = formulas.predicate(self._terms.is_valid()).holds
        self._is_broken = False
        self._chosen: set[int] = set()  # the numbers that the solver has chosen in its last run
        self.obligations: list[ProofObligation] = []

    def _solver(self, *facts: Bit) -> SmtSolver:
        at_first = (self._formulas.at(fact, 1) for fact in facts)
        return self._formulas.solver(self._formulas.state(1).fits, *at_first)

    @cached_property
    def _steps(self) -> InductionQueries:
        return InductionQueries(self._formulas, [self._is_valid, self._hold], self._k)

    @cached_property
    def _start(self) -> State | None:
        solver = self._solver(self._formulas.initial())
        return self._formulas.read(1, solver.model()) if solver.finds("an initial state") else None

    def starts_well(self) -> bool:
        """True if there are initial states, and all fit the types and have the invariants."""
        formulas = self._formulas
        if self._solver(any_trap(formulas.start.endings)).finds("the start: a trap"):
            return False
        solver = self._solver(formulas.initial(), bits.negation(self._hold))
        if self._start is None or solver.finds("the start: an invariant"):
            return False
        for claim in self._claims:
            self._note(claim, "", SolverAnswer.UNSAT)
        return True

    def have_values(self) -> bool:
        """True if in each state of the types, the invariants all hold or one of them is false."""
        judged = [self._judged[name] for name in self._invariants]
        open_ = (bits.either(predicate.holds, any_trap(predicate.traps)) for predicate in judged)
        solver = self._solver(self._is_valid, *open_, bits.negation(self._hold))
        return not solver.finds("an invariant without a value")

    def failures(self) -> Iterator[StepFailure]:
        """A failure for each claim that a step breaks, or else for each action that traps."""
        for claim in self._claims:
            yield from self._breaking(claim)
        if not self._is_broken:
            yield from self._traps()

    # Claims

    def _breaking(self, claim: Property) -> Iterator[StepFailure]:
        """The first step that breaks a claim. Once the proof has failed, queries get less time."""
        steps = self._steps
        fails = bits.negation(with_value(self._judged[claim.name]))
        level = self._k if claim.kind.of_steps else self._k + 1
        goal = steps.solver.literal(self._formulas.at(fails, level))
        is_shown = False
        for action, taken in zip(self._instance.ir.actions, steps.taken, strict=True):
            seconds = _AFTER_FAILURE if self._is_broken else None
            answer = steps.solver.ask(f"{action.name}: {claim.name}", taken, goal, seconds=seconds)
            self._note(claim, action.name, answer)
            if answer is SolverAnswer.UNKNOWN and not self._is_broken:
                raise SolverGaveUp(steps.solver.why_unknown())
            if answer is SolverAnswer.SAT and not is_shown:
                is_shown = True
                run = self._simplest([taken, goal], self._k + 1)
                failure = self._broken(claim, run, action.name)
                self._is_broken |= failure is not None
                yield failure or self._unforeseen(run, claim.name, claim)

    def _note(self, claim: Property, action: str, answer: SolverAnswer) -> None:
        place = place_of(claim.span)
        self.obligations.append(
            ProofObligation(claim.name, claim.name, place, action, answer.of_a_proof)
        )

    def _simplest(self, goals: list[z3.BoolRef], length: int) -> list[MachineState]:
        """The run that the solver has just found, from a state near an initial one."""
        model = self._steps.simplest(goals, self._start, "a simpler step")
        states = (self._formulas.read(level, model) for level in range(1, length + 1))
        run = list(map(self._instance.decoded, states))
        if self._instance.has_wide_choice:
            chosen = (self._formulas.chosen_numbers(level, model) for level in range(1, length))
            self._chosen = set().union(*chosen)
        for state in run[: self._k]:
            for name in self._invariants:
                if self._objection(name, [state]) is not None:
                    raise self._disagreement(f"{name} is true", state)
        return run

    def _objection(self, name: str, states: Sequence[MachineState]) -> str | None:
        """The machine's reason why a claim does not hold, if it does not."""
        try:
            if self._machine.is_true(self._machine.rules.claims[name].function, states):
                return None
        except Trapped as trapped:
            return f"has no value: {trapped.trap.message}"
        part = self._terms.false_part(name, states)
        return f"is false: {part}" if part else "is false"

    def _broken(self, claim: Property, run: list[MachineState], action: str) -> StepFailure | None:
        objection = self._objection(claim.name, run[-2:] if claim.kind.of_steps else run[-1:])
        if objection is None:
            return None
        labels = self._labels(run, action)
        where = "on that step" if claim.kind.of_steps else "after it"
        first = f"{step_text(labels[-1])} breaks {claim.name}, from {_ANY_STATE}"
        lines = [first, *self._table(run, labels), f"{where}, {claim.name} {objection}"]
        return _failure(Cause.BROKEN, claim.name, lines, run)

    def _labels(self, run: Sequence[MachineState], last_action: str = "") -> list[Label]:
        labels = []
        for before, after in pairwise(run):
            action = last_action if after is run[-1] else ""
            label = self._instance.step_between(before, after, action, self._chosen)
            if label is None:
                raise self._disagreement("there is a step", before)
            labels.append(label)
        return labels

    def _table(self, run: Sequence[MachineState], labels: Sequence[Label]) -> list[str]:
        headings = ["before" if labels else "", *(f"after {step_text(it)}" for it in labels)]
        return [f"  {line}" for line in self._terms.table(run, headings) if line]

    # Traps

    def _traps(self) -> Iterator[StepFailure]:
        formulas = self._formulas
        solver = self._steps.solver
        traps = {"": any_trap(formulas.constraint.traps)}
        for action, step in zip(self._instance.ir.actions, formulas.steps, strict=True):
            traps[action.name] = bits.both(formulas.constraint.holds, any_trap(step.endings))
        for name, condition in traps.items():
            goal = solver.literal(formulas.at(condition, self._k))
            if condition is not False and solver.finds(f"{name or 'the constraint'}: a trap", goal):
                yield self._trap(name, self._simplest([goal], self._k))

    def _trap(self, action: str, run: list[MachineState]) -> StepFailure:
        """The failure of an action, or else of the constraint, in the last state of a run."""
        machine = self._machine
        state = run[-1]
        if any(own.name == action and is_wide(own) for own in self._instance.ir.actions):
            first = f"{action} fails or leaves the types for some value of a wide choice"
            return self._outgrown(run, f"{first}, from {_ANY_STATE}")
        outside = []
        try:
            machine.allowed(state)
            steps = machine.steps(state, [machine.rules.actions[action]]) if action else []
            for label, end in steps:
                if isinstance(end, Trap):
                    return self._error(run, step_text(label), end)
                machine.is_true(machine.action_constraint, (state, end))
                if not self._instance.admits(end):
                    outside.append(end)
        except Trapped as trapped:
            return self._error(run, "the constraint", trapped.trap)
        for end in outside:
            for claim in self._claims:
                if failure := self._broken(claim, [*run, end], action):
                    return failure
        if not outside:
            return self._unforeseen(run, action or "the constraint")
        run = [*run, outside[0]]
        labels = self._labels(run, action)
        first = f"{step_text(labels[-1])} leaves the types, from {_ANY_STATE}"
        return _failure(Cause.OUTGROWN, TYPES, [first, *self._table(run, labels)], outside)

    def _error(self, run: list[MachineState], subject: str, trap: Trap) -> StepFailure:
        first = f"{subject} fails in {_ANY_STATE}: {trap.message}"
        return _failure(Cause.FAILS, TYPES, [first, *self._table(run, self._labels(run))], run)

    def _unforeseen(
        self, run: list[MachineState], subject: str, claim: Property | None = None
    ) -> StepFailure:
        """A trap of the translation alone, on states that fit. The `claim` holds on them."""
        if claim is not None and not self._judged[claim.name].traps:
            raise self._disagreement(f"{claim.name} is false", run[-1])
        return self._outgrown(run, f"a value or a recursion within {subject} outgrows the types")

    def _outgrown(self, run: list[MachineState], first: str) -> StepFailure:
        return _failure(Cause.OUTGROWN, TYPES, [first, *self._table(run, self._labels(run))], run)

    # Deadlock

    def deadlock(self) -> StepFailure | None:
        """A state with the invariants that has no step. Raises SolverGaveUp.

        It is proved already that no reachable state traps, although with k above 1 others may.
        Each state that turns out to have a step rules out all in which the same choices make one.
        """
        formulas = self._formulas
        is_inside = with_value(formulas.constraint)
        has_no_trap = bits.negation(any_trap(formulas.endings))
        stuck = self._solver(self._is_valid, self._hold, is_inside, has_no_trap)
        ways = [formulas.at(step.enabled, 1) for step in formulas.steps]
        moving = self._solver()
        moving.add(bits.some(ways))
        for _ in range(_MOST_WAYS):
            if not stuck.finds("a state without a step"):
                return None
            state = formulas.read(1, stuck.model())
            known = formulas.system.known(state).variables
            is_there = moving.literal(formulas.system.is_state(known, formulas.state(1)))
            if not moving.finds("a step", is_there):
                return self._stuck(self._instance.decoded(state))
            for way in ways:
                stuck.add(bits.negation(_with_choices(way, moving.model())))
        raise SolverGaveUp(f"no deadlock is among {_MOST_WAYS:,} states, but there are more")

    def _stuck(self, state: MachineState) -> StepFailure:
        narrow = (action.name for action in self._instance.ir.actions if not is_wide(action))
        if self._machine.steps(state, [self._machine.rules.actions[name] for name in narrow]):
            raise self._disagreement("there is no step", state)
        first = "the invariants allow a state without a step, which need not be reachable"
        return _failure(Cause.STUCK, DEADLOCK, [first, *self._table([state], [])], [state])

    def _disagreement(self, claim: str, state: MachineState) -> InternalDisagreement:
        shown = "; ".join(" ".join(line.split()) for line in self._table([state], []))
        return InternalDisagreement(f"only the solver finds that {claim} in this state: {shown}")


def _failure(
    cause: Cause, name: str, lines: Sequence[str], states: Sequence[MachineState]
) -> StepFailure:
    return StepFailure(cause, Violation(name, "inductive", None, "\n  ".join(lines)), states)


def _with_choices(enabled: Bit, model: z3.ModelRef) -> Bit:
    """The condition that a step is enabled with the choices of a model."""
    if isinstance(enabled, bool):
        return enabled
    choices = (it for name, it in unknowns([enabled]).items() if not name.startswith("s1."))
    values = [(choice, model.eval(choice, model_completion=True)) for choice in choices]
    found: z3.BoolRef = z3.substitute(enabled, *values)
    return found
