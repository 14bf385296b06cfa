"""Compares a translation with its machine, state by state."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Collection, Hashable, Sequence
from contextlib import suppress
from functools import cache, partial
from itertools import islice
from typing import Any

from quorate.language.evaluation.evaluator import IREvaluator
from quorate.language.machine import MachineState, Predicate, PropertyRule, StepFormula
from quorate.language.semantics import SAFETY
from quorate.language.translated import MANY_STARTS, TranslatedInstance, machine_atoms
from quorate.language.values.core import State
from quorate.language.values.domains import values_of
from quorate.language.values.labels import Label, Trap, Trapped
from quorate.support.limits import LimitReached, allow_interruption, interrupting_after
from quorate.traces.formatting import step_text

from ...result import SecondOpinion
from ..second_opinion.compiled import MemoizedEvaluator, Numbers
from ..second_opinion.sampling import (
    CrossCheck,
    CrossCheckUnavailable,
    SemanticsMismatch,
    StatePair,
    difference_between,
)

allow_interruption(__file__)


class _InitialStates:
    """The machine's initial states. Beyond the `first`, they are listed only on demand."""

    def __init__(self, instance: TranslatedInstance, first: int | None) -> None:
        self.has_error = False
        self._instance = instance
        self._rest = iter(instance.machine.initial_states())
        self._listed: dict[Any, None] = {}
        self._is_whole = False
        self._list(first)

    def __contains__(self, state: MachineState) -> bool:
        if state in self._listed:
            return True
        if not self._is_whole and self._instance.is_surely_initial(state):
            return True
        return state in self.all()

    def all(self) -> Collection[MachineState]:
        self._list(None)
        return self._listed

    def _list(self, most: int | None) -> None:
        states = list(islice(self._rest, most))
        self._is_whole = len(states) != most
        self._listed |= dict.fromkeys(states)
        self.has_error |= any(isinstance(state, Trap) for state in states)


class TranslationCrossCheck(CrossCheck):
    """Holds a translation against its machine. `seconds` limit the work on initial states.

    A trap that only the translation has is no difference: a search that meets it widens the types.
    """

    def __init__(self, instance: TranslatedInstance, seconds: float) -> None:
        ir = instance.ir
        self._evaluator = IREvaluator(ir, instance.universe)
        super().__init__(MemoizedEvaluator(ir, lambda work: work(self._evaluator)))
        self._instance = instance
        self._seconds = seconds
        self._machine = instance.machine
        self._side = f"under {instance.interpreter}"
        simple = (claim for claim in ir.properties if not claim.formulas)
        self._claims = [self._machine.rules.claims[claim.name] for claim in simple]
        claims = (self._machine.rules.claims[claim.name] for claim in ir.properties)
        self._of_start = [claim.initially for claim in claims if claim.initially]
        self._atoms = machine_atoms(self._evaluator, self._machine)
        self._decoded = cache(lambda numbers: instance.decoded(self._compiled.state(numbers)))
        self._visible = [
            at for at, name in enumerate(self._compiled.names) if name not in ir.hidden
        ]
        self._view = self._machine.reduction(symmetry=False) if ir.hidden else None
        self._allowed: dict[Numbers, bool] = {}
        self._view_of: dict[Numbers, Hashable] = {}
        self._encoding_of: dict[Hashable, Numbers] = {}
        self._has_gaps = False
        self._lacks_starts = False

    def _opinion(self, work: Callable[[], object]) -> SecondOpinion:
        difference = obstacle = ""
        with self._machine.entered():
            try:
                work()
            except SemanticsMismatch as differs:
                difference = str(differs)
            except CrossCheckUnavailable as error:
                obstacle = str(error)
        return SecondOpinion(
            states=len(self._states),
            whole=self._whole and not self._has_gaps,
            depth=self._depth,
            runs=self._runs,
            failed=self._failed,
            difference=difference,
            obstacle=obstacle,
            lacks_starts=self._lacks_starts,
        )

    # Steps

    def _starts(self) -> list[StatePair]:
        is_slow = self._instance.has_slow_start and self._seconds < math.inf
        most = None if self._seconds == math.inf else MANY_STARTS
        own = _InitialStates(self._instance, 0 if is_slow else most)
        found: list[StatePair] = []
        with suppress(LimitReached), interrupting_after(self._seconds if is_slow else None):
            if self._compare_starts(own, found):
                return found
        self._has_gaps = True
        self._lacks_starts = True
        self._failed |= own.has_error
        return found

    def _compare_starts(self, own: _InitialStates, found: list[StatePair]) -> bool:
        """Add those that a search follows to a list. True if there was time for all."""
        end = time.thread_time() + self._seconds
        theirs: list[MachineState] = []
        for state in self._evaluator.each_initial_state():
            if isinstance(state, Trap) or time.thread_time() > end:
                return False
            numbers = self._compiled.numbered(state)
            visit = StatePair(self._decoded(numbers), numbers)
            theirs.append(visit.snapshot)
            if own.has_error:
                continue
            if visit.snapshot not in own:
                break
            self._failed |= self._fails_at_start(visit.snapshot)
            if self._judge(visit) and self._is_new(visit):
                found.append(visit)
        listed = own.all()
        if own.has_error:
            raise SemanticsMismatch(f"at the start, the step fails only {self._side}")
        self._require_same(listed, theirs, "at the start")
        return True

    def _fails_at_start(self, state: MachineState) -> bool:
        """Among many initial states, only compiled code has judged what claims say of the start."""
        try:
            return not all(self._machine.is_true(part, [state]) for part in self._of_start)
        except Trapped:
            return True

    def _starts_of(self, wanted: Sequence[State]) -> list[StatePair]:
        numbered = map(self._compiled.numbered, wanted)
        return [StatePair(self._decoded(numbers), numbers) for numbers in numbered]

    def _expand(self, visit: StatePair, only: str = "", *, new: bool = False) -> list[StatePair]:
        followed = []
        for name in [only] if only else self._machine.rules.actions:
            followed += self._successors(visit, name)
        for fairness in () if only else self._instance.ir.fairness:
            formula = self._machine.rules.fairness[fairness.name].formula
            if formula is not None and fairness.step is not None:
                self._compare_fairness(fairness.name, formula, visit, followed)
        if self._atoms and not only:
            self._compare_atoms(visit, followed)
        self._states.add(visit.state)
        return [after for after in followed if self._is_new(after) or not new]

    def _successors(self, visit: StatePair, action: str) -> list[StatePair]:
        """Compare the steps of an action, and return those that a search follows."""
        machine = self._machine
        own = machine.steps(visit.snapshot, [machine.rules.actions[action]])
        ends: list[Any] = [end for _, end in self._compiled.successors(action, visit.state).steps]
        if not (own or ends):
            return []
        failure = next((step for step in own if isinstance(step.target, Trap)), None)
        if any(isinstance(end, Trap) for end in ends):
            self._has_gaps = True
            self._failed |= failure is not None
            return []
        if failure is not None:
            assert isinstance(failure.target, Trap)
            told = f"the step fails only {self._side} ({failure.target.message})"
            raise SemanticsMismatch(f"after {step_text(failure.label)}, {told}")
        labels: dict[Any, Label] = {step.target: step.label for step in own}
        self._require_same(labels, list(map(self._decoded, ends)), f"after {action}")
        pairs = ((self._decoded(end), end) for end in dict.fromkeys(ends))
        found = [StatePair(state, end, visit, labels[state]) for state, end in pairs]
        for after in found:
            for claim in (claim for claim in self._claims if claim.kind.of_steps):
                self._compare_claim(claim, (visit, after))
        return list(filter(self._judge, found))

    def _require_same(
        self, own: Collection[MachineState], theirs: Collection[MachineState], where: str
    ) -> None:
        if set(own) != set(theirs):
            machine = self._machine
            ours, others = (list(map(machine.shown, side)) for side in (own, theirs))
            told = difference_between(machine.variables, ours, others, self._instance.interpreter)
            raise SemanticsMismatch(f"{where}, {told}")

    def _is_new(self, visit: StatePair) -> bool:
        """True for the first state with a view. Both sides have to tell the same states apart."""
        encoding = tuple([visit.state[at] for at in self._visible])
        view = self._view.key(visit.snapshot) if self._view else visit.snapshot
        is_new = encoding not in self._view_of
        if self._view_of.setdefault(encoding, view) != view:
            raise SemanticsMismatch(f"{_place(visit)}, two states count as one only when compiled")
        if self._encoding_of.setdefault(view, encoding) != encoding:
            raise SemanticsMismatch(f"{_place(visit)}, a state counts twice when compiled")
        return is_new

    # Conditions

    def _judge(self, visit: StatePair) -> bool:
        """Compare all that is said about a state. True if it is inside the constraints."""
        is_new = visit.state not in self._allowed
        if is_new or self._machine.action_constraint is not None:
            theirs = self._compiled.value("allowed", "", [visit.state])
            own = partial(self._is_followed, visit)
            self._allowed[visit.state] = self._agreed("the constraint", own, theirs, visit) is True
        is_inside = self._allowed[visit.state]
        for claim in self._claims if is_new else ():
            if not claim.kind.of_steps and (is_inside or not claim.kind.of_runs):
                self._compare_claim(claim, (visit,))
        return is_inside

    def _is_followed(self, visit: StatePair) -> bool:
        machine = self._machine
        if not machine.allowed(visit.snapshot):
            return False
        if visit.before is None:
            return True
        return machine.is_true(machine.action_constraint, (visit.before.snapshot, visit.snapshot))

    def _compare_claim(self, claim: PropertyRule, at: Sequence[StatePair]) -> None:
        parts: dict[str, Predicate | None] = {"holds": claim.function, "demands": claim.when}
        snapshots = [visit.snapshot for visit in at]
        states = [visit.state for visit in at]
        for case, number in zip(claim.cases, self._numbers_of(claim.name), strict=False):
            for method in filter(parts.get, parts):
                own = partial(self._machine.is_true, parts[method], snapshots, case)
                theirs = self._compiled.value(method, claim.name, states, number)
                is_true = self._agreed(claim.name, own, theirs, at[-1])
                self._failed |= is_true is False and claim.kind in SAFETY

    def _compare_atoms(self, visit: StatePair, followed: Sequence[StatePair]) -> None:
        moves = {after.state: after for after in followed if after.snapshot != visit.snapshot}
        steps = [[visit, after] for after in moves.values()]
        for atom, (predicate, arguments) in self._atoms.items():
            for at in steps if self._evaluator.atom(atom).of_steps else [[visit]]:
                snapshots = [pair.snapshot for pair in at]
                theirs = self._compiled.atom(atom, [pair.state for pair in at])
                own = partial(self._machine.is_true, predicate, snapshots, arguments)
                self._agreed(f"a part of {atom.claim}", own, theirs, at[-1])

    def _numbers_of(self, name: str) -> list[tuple[int, ...]]:
        """The arguments that stand for the cases of a claim or a fairness."""
        ir = self._instance.ir
        parameters = {claim.name: claim.parameters for claim in ir.properties}
        parameters |= {own.name: own.step.parameters for own in ir.fairness if own.step}
        if not parameters[name]:
            return [()]
        return [(n,) for n in values_of(parameters[name][0].type, self._instance.universe)]

    def _compare_fairness(
        self, name: str, formula: StepFormula, visit: StatePair, followed: Sequence[StatePair]
    ) -> None:
        try:
            targets = self._evaluator.fair_targets(name, self._compiled.state(visit.state))
        except Trapped:
            self._has_gaps = True
            return
        is_true = self._machine.is_true
        for case, number in zip(formula.cases, self._numbers_of(name), strict=False):
            ends = set(map(self._compiled.numbered, targets.get(number, ())))
            enabled = partial(is_true, formula.enabled, [visit.snapshot], case)
            self._agreed(f"ENABLED {name}", enabled, bool(ends), visit)
            for after in followed if ends else ():
                taken = partial(is_true, formula.taken, [visit.snapshot, after.snapshot], case)
                self._agreed(f"the step of {name}", taken, after.state in ends, after)

    def _agreed(
        self, name: str, own: Callable[[], bool], theirs: bool | Trap, visit: StatePair
    ) -> bool | None:
        """The machine's value, or None if both sides fail. Raises SemanticsMismatch."""
        try:
            ours = own()
        except Trapped as trapped:
            if isinstance(theirs, Trap):
                self._failed = True
                return None
            left = f"fails ({trapped.trap.message})"
        else:
            self._has_gaps |= isinstance(theirs, Trap)
            if isinstance(theirs, Trap) or ours == theirs:
                return ours
            left = f"is {ours}"
        told = f"{name} {left} {self._side} and is {theirs} when compiled"
        raise SemanticsMismatch(f"{_place(visit)}, {told}")


def _place(visit: StatePair) -> str:
    return f"after {step_text(visit.label)}" if visit.label else "at the start"
