"""Random runs of a fixed length in which each enabled alternative is equally likely.

Unlike those of `stateful/swarm/`, they find deadlocks and loops, and are not shrunk.
"""

from __future__ import annotations

import random
from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass
from typing import NamedTuple

from quorate.language.base.kinds import PropertyKind
from quorate.language.machine import Alternative, Machine, MachineState, MachineStep, SearchFigures
from quorate.language.values.labels import Label, Trap
from quorate.support.limits import STOPS, Limit, Stop

from . import cycles, product
from .search import (
    OUTSIDE,
    CPythonStateSearch,
    EvidenceRun,
    OutgoingEdges,
    PathToState,
    PythonSearchLimits,
)
from .step_fairness import StepFairness

Run = list[tuple[Label | None, MachineState]]
"""States, each with the step that leads to it."""


@dataclass(frozen=True)
class RandomRuns:
    """A `count` of random runs of at most `depth` steps each. None is no limit."""

    count: int | None = None
    depth: int | None = 100


class Beginning(NamedTuple):
    """The part of a run that is drawn already: some steps, and the alternative to try next."""

    start: MachineState
    steps: Sequence[tuple[Alternative, MachineState]] = ()
    first: Alternative | None = None


class UniformRuns(CPythonStateSearch):
    """Stores the graph of one run at a time. Each step of a drawn alternative is judged.

    `on_run` gets every run that ends without a finding. As in TLC's simulation, a state from which
    no step stays inside the constraints is a deadlock.
    """

    def __init__(
        self,
        machine: Machine,
        alternatives: Sequence[Alternative],
        plan: RandomRuns,
        limits: PythonSearchLimits,
        *,
        deadlock: bool,
        seed: int,
        on_run: Callable[[Run], object],
    ) -> None:
        super().__init__(machine, list(machine.rules.claims), limits, deadlock=deadlock, graph=True)
        self.runs = self.longest = self.starts = 0
        self.is_done = False
        """True once all runs of the plan are taken."""
        self.is_confined = False
        """True if the last state has steps, but none inside the constraints."""
        self.has_strayed = False
        """True if a step of a beginning has turned out to be none."""
        self.alternatives = list(alternatives)
        self.plan = plan
        self.chance = random.Random(seed)
        self.beginnings = self.drawn_beginnings
        self.on_judged: Callable[[Sequence[MachineStep]], None] = lambda _: None
        self._on_run = on_run
        self._run: Run = []

    def run(self) -> str:
        """Take the runs. After a loop that breaks a claim, the graph stays for `check` to judge."""
        try:
            self._start()
            starts = list(self.states)
            self.starts = len(starts)
            if starts and not self.failures and self._finds_violation(starts):
                return ""
        except STOPS as stop:
            return Stop.of(stop)
        if self.failures or not self.generated:
            return ""
        self.is_done = True
        return Stop.at(Limit.RUNS, self.runs)

    def drawn_beginnings(self, starts: Sequence[MachineState]) -> Generator[Beginning]:
        """An initial state for each run that the plan has left."""
        while self.runs != self.plan.count:
            yield Beginning(self.chance.choice(starts))

    def _finds_violation(self, starts: Sequence[MachineState]) -> bool:
        with closing(self.beginnings(starts)) as beginnings:
            for beginning in beginnings:
                self.runs += 1
                self._walk(beginning)
                if self.failures or self._breaks_progress():
                    return True
                self._on_run(self._run)
        return False

    def figures(self) -> SearchFigures:
        """The figures so far. States are not told apart, and there is always more to do."""
        generated = self.generated
        return SearchFigures(len(self._run), generated, generated, 1, self.starts, self.runs)

    def heed_limits(self) -> None:
        """Report the figures. Raises LimitReached."""
        if self.machine.hooks.expanded:
            self.machine.hooks.expanded(self.figures())
        self.require_limits()

    def _walk(self, beginning: Beginning) -> None:
        assert self.edges is not None
        start = beginning.start
        self.witnesses = {name: self.detached(run) for name, run in self.witnesses.items()}
        for store in (self.states, self._numbers, self._parents, self._labels, self._images):
            store.clear()
        self._run = [(None, start)]
        at = self._store(start, (), PathToState(None, ((None, start),)))
        self.initial[:] = [at]
        self.edges[:] = [OutgoingEdges()]
        self.heed_limits()
        while len(self._run) - 1 != self.plan.depth and (step := self._step(at, beginning)):
            label, target = step
            assert not isinstance(target, Trap)
            found = self._numbers.get(target)
            if found is None:
                found = self._numbers[target] = len(self.states)
                self.states.append(target)
                self._parents.append(at)
                self._labels.append(label)
                self._images.append(())
                self.edges.append(OutgoingEdges())
            self.edges[at].steps.append((found, label))
            self._run.append((label, target))
            self.longest = max(self.longest, len(self._run))
            at = found
            self.heed_limits()
        self.expanded = len(self.states)

    def _step(self, at: int, beginning: Beginning) -> MachineStep | None:
        """The next step of a beginning, which is counted already, or else a new one."""
        taken = len(self._run) - 1
        if taken >= len(beginning.steps):
            return self._draw(at, beginning.first if taken == len(beginning.steps) else None)
        alternative, target = beginning.steps[taken]
        allowed = self._judged(at, self.machine.steps(self.states[at], [alternative.rule]))
        step = next((step for step in allowed if step.target == target), None)
        self.has_strayed |= step is None
        return None if self.failures else step

    def _shuffled(self, first: Alternative | None) -> Iterator[Alternative]:
        """The alternatives in a random order, of which a step mostly needs only the beginning."""
        if first is not None:
            yield first
        order = self.alternatives
        for tried in range(len(order)):
            drawn = tried + int(self.chance.random() * (len(order) - tried))
            order[tried], order[drawn] = order[drawn], order[tried]
            if order[tried] is not first:
                yield order[tried]

    def _draw(self, at: int, first: Alternative | None) -> MachineStep | None:
        """A step inside the constraints, unless there is none or something has failed."""
        is_stuck = True
        for alternative in self._shuffled(first):
            steps = self.machine.steps(self.states[at], [alternative.rule])
            if not steps:
                continue
            self.generated += len(steps)
            self.coverage[alternative.action] += len(steps)
            is_stuck = False
            allowed = self._judged(at, steps)
            if self.failures:
                return None
            if allowed:
                return self.chance.choice(allowed)
        self.is_confined = not is_stuck
        if self.deadlock:
            self._fail(EvidenceRun("deadlock", "deadlock", PathToState(at)))
        return None

    def _judged(self, at: int, steps: Sequence[MachineStep]) -> list[MachineStep]:
        """Judge some steps, and return those that a run may take."""
        self.on_judged(steps)
        allowed = []
        for step in steps:
            label, target = step
            if isinstance(target, Trap):
                self._fail(EvidenceRun("", "trap", PathToState(at), target, label))
                break
            path = PathToState(at, ((label, target),))
            if self._is_inside(target, path):
                allowed.append(step)
            for claim in self._of_steps:
                self._judge(claim, [self.states[at], target], path)
            if self.failures:
                break
        return allowed

    def _is_inside(self, state: MachineState, path: PathToState) -> bool:
        """Judge a state and its constraints as the search does, but keep nothing of it."""
        if state in self._numbers:
            return self._follows(path)
        number = self._store(state, (), path)
        self._numbers.pop(state, None)
        if number != OUTSIDE:
            for store in (self.states, self._parents, self._labels, self._images):
                store.pop()
        return number != OUTSIDE

    def _breaks_progress(self) -> bool:
        """True if the steps of the run make up a fair behaviour that breaks a claim."""
        claims = [claim for claim in self.claims if claim.kind.of_runs]
        if not claims:
            return False
        self.step_fairness = StepFairness(self.machine, self.states)
        judge = product.FormulaJudge(self)
        for claim in claims:
            is_formula = claim.kind is PropertyKind.TEMPORAL
            if (judge.answer(claim) if is_formula else cycles.answer(self, claim)).finding:
                return True
        return False
