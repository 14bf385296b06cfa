"""Random runs of a spec that is not compiled. They have phases, but always begin at the start."""

from __future__ import annotations

import random
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import NamedTuple

from quorate.checkers.result import WITNESSES_REACHED, CheckResult, Verdict, of_random_runs
from quorate.language.base.kinds import PropertyKind
from quorate.language.instance import Instance
from quorate.language.machine import Machine, MachineState, MachineStep, PrunedStep
from quorate.language.outline import SpecOutline
from quorate.language.values.labels import Label, Trap
from quorate.support.limits import STOPS, Deadline, LimitReached, Stop
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.plurals import counted
from quorate.support.shrinking import shrink

from ...cpython.search import (
    OUTSIDE,
    CPythonStateSearch,
    EvidenceRun,
    PathToState,
    PythonSearchLimits,
)
from ...second_opinion.plain_search import search_under_cpython
from .limits import NOT_SHRUNK, SwarmLimits
from .phases import Phase, draw_phase

_LONGER = 8  # than a compiled run, which goes on from an earlier one
_SHRINKING_STEPS = 20_000


class _Move(NamedTuple):
    """A step of a run: its label, and its `rank` among the steps that have the same."""

    label: Label
    rank: int


def swarm_under_cpython(
    instance: Instance,
    *,
    properties: Sequence[str] | None = None,
    budget: SwarmLimits,
    progress: Callable[[str], None] = lambda _: None,
) -> CheckResult:
    """Take random runs until one fails or a limit is reached. Progress is not judged."""
    assert isinstance(instance.ir, SpecOutline)
    machine = instance.ir.semantics.machine
    if properties is None:
        properties = [*machine.rules.claims, *machine.rules.refinements]
        properties += [claim.name for claim in machine.unchecked]
    runs = _PlainRuns(machine, properties, budget, progress)
    result = search_under_cpython(instance, properties=properties, search=runs)
    if not result.violations and not result.has_no_start():
        reason = f"{result.reason}: nothing found in {counted(runs.runs, 'run')}"
        verdict, reason = of_random_runs(list(result.properties.values()), reason)
        result = replace(result, verdict=verdict, reason=reason)
    judged = counted(runs.steps, "step was judged", "steps were judged")
    holds = result.verdict is Verdict.HOLDS
    return replace(
        result.omitting(*runs.omissions()),
        stopped_by="" if holds else result.stopped_by,
        distinct_states=None,
        generated_states=None,
        depth=runs.longest,
        covered=WITNESSES_REACHED if holds else judged,
        cut_short=False,
        random_runs=replace(result.random_runs, events=runs.steps),
    )


class _PlainRuns(CPythonStateSearch):
    """Stores the states of one run at a time, and judges them as the plain engine does."""

    def __init__(
        self,
        machine: Machine,
        names: Sequence[str],
        budget: SwarmLimits,
        progress: Callable[[str], None],
    ) -> None:
        super().__init__(machine, names, PythonSearchLimits())
        self.runs = self.steps = self.longest = 0
        self._budget = budget
        self._deadline = Deadline(budget.time_limit)
        self._progress = progress
        self._chance = random.Random(budget.seed)
        self._actions = list(machine.rules.actions.values())
        self._taken: list[MachineStep] = []
        self._omitted: dict[Omission, None] = {}

    def run(self) -> str:
        interpreter = self.machine.conventions.interpreter
        self.on_tick = lambda: self._progress(f"{counted(self.steps, 'step')} under {interpreter}")
        try:
            self._start()
            starts = list(self.states)
            while starts and not self.failures:
                self._require_budget()
                start = self._chance.choice(starts)
                self._walk(start)
                self.runs += 1
                if self.failures:
                    self._shrink(start)
        except STOPS as stop:
            return Stop.of(stop)
        return "no initial state is inside the constraint" if self.generated and not starts else ""

    def omissions(self) -> list[Omission]:
        """The claims and the runs that were left out."""
        possible = PropertyKind.ALWAYS_POSSIBLE
        names = [c.name for c in self.claims if c.kind.of_runs or c.kind is possible]
        sample = OmissionKind.SAMPLE.of("states that no random run came to")
        return [*OmissionKind.UNJUDGED_PROPERTY.each(names), *self._omitted, sample]

    def _require_budget(self) -> None:
        self.require_limits()
        if reason := self._budget.reached(self.runs, self.steps, self._deadline):
            raise LimitReached(reason)
        if self.claims and len(self.witnesses) == len(self.claims) and not self.refinements:
            raise LimitReached(WITNESSES_REACHED)

    def _walk(self, start: MachineState) -> None:
        kinds = [action.kind for action in self._actions]
        phase = draw_phase(kinds, self._chance)
        self._begin(start)
        for _ in range(min(_LONGER * phase.run_length, self._budget.depth)):
            self._require_budget()
            if self._chance.randrange(phase.length) == 0:
                phase = draw_phase(kinds, self._chance)
            step = self._draw(phase)
            if step is None:
                return
            self.steps += 1
            self.coverage[step.label.action] += 1
            if not self._take(step):
                return

    def _draw(self, phase: Phase) -> MachineStep | None:
        waits = [self._chance.expovariate(weight) for weight in phase.weights]
        for number in sorted(range(len(waits)), key=waits.__getitem__):
            cuts: list[PrunedStep] = []
            steps = self.machine.steps(self.states[-1], [self._actions[number]], cuts)
            self.left_out.update(cut.beyond for cut in cuts)
            if steps:
                return self._chance.choice(steps)
        return None

    def _begin(self, start: MachineState) -> None:
        self.witnesses = {name: self.detached(run) for name, run in self.witnesses.items()}
        for store in (self.states, self._numbers, self._parents, self._labels, self._images):
            store.clear()
        self._taken.clear()
        path = PathToState(None, ((None, start),))
        self._store(start, self._mapped(None, start, path), path)

    def _take(self, step: MachineStep) -> bool:
        """Judge a step from the last state. Return True if the run can go on."""
        label, target = step
        last = len(self.states) - 1
        self._taken.append(step)
        self.longest = max(self.longest, last + 2)
        if isinstance(target, Trap):
            self._fail(EvidenceRun("", "trap", PathToState(last), target, label))
            return False
        path = PathToState(last, ((label, target),))
        number = self._store(target, self._mapped(last, target, path), path)
        for claim in self._of_steps:
            self._judge(claim, [self.states[last], target], path)
        if self.failures:
            return False
        if number == OUTSIDE and self.machine.conventions.redraws_cut_steps:
            self._taken.pop()
            return True
        return number != OUTSIDE

    def _fail(self, finding: EvidenceRun) -> None:
        if finding.trap and finding.path and self._budget.goes_past(finding.trap):
            self._omitted[OmissionKind.PAST_ERROR.of(finding.trap.message)] = None
        else:
            super()._fail(self.detached(finding))

    def _alike(self, state: MachineState, label: Label) -> list[MachineStep]:
        return [step for step in self.machine.labelled(state, label) if step.label == label]

    def _moves(self) -> tuple[_Move, ...]:
        moves = []
        for state, step in zip(self.states, self._taken, strict=False):
            alike = self._alike(state, step.label)
            moves.append(_Move(step.label, alike.index(step) if step in alike else 0))
        return tuple(moves)

    def _shrink(self, start: MachineState) -> None:
        best = self.failures
        left = _SHRINKING_STEPS

        def tried(moves: tuple[_Move, ...]) -> tuple[_Move, ...] | None:
            nonlocal best, left
            left -= len(moves)
            if left < 0:
                self._omitted[NOT_SHRUNK] = None
                return None
            self.failures = {}
            self._begin(start)
            for label, rank in moves:
                steps = self._alike(self.states[-1], label)
                if steps and not self._take(steps[min(rank, len(steps) - 1)]):
                    break
            if self.failures.keys() != best.keys():
                return None
            best = self.failures
            return self._moves()

        try:
            shrink(self._moves(), tried)
        finally:
            self.failures = best
