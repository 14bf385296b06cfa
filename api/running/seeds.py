"""Simulates a sequence of seeds, in this process or in parallel."""

from __future__ import annotations

from collections import Counter
from collections.abc import Generator, Iterator, Mapping
from contextlib import closing
from dataclasses import dataclass, replace
from functools import cached_property

from quorate.checkers.code.histories import HistoryResult
from quorate.checkers.code.histories.check import judge_history, model_of
from quorate.checkers.code.histories.limits import HistoryBudget
from quorate.checkers.code.simulation import InvariantMonitor
from quorate.checkers.result import Verdict
from quorate.harness.adapter import Adapter
from quorate.harness.simulation import LINEARIZABLE, SimulationResult, simulate
from quorate.language.instance import Instance
from quorate.support.errors import UsageError
from quorate.support.processes import ProcessDied, ProcessPool

from ..catalog.model import Model
from ..catalog.settings import CheckSettings
from .instances import build


@dataclass(frozen=True)
class SeedResult:
    """The summary of one seed's run, which can be repeated for details."""

    seed: int
    events: int
    violated: str | None
    happened: Counter[str]
    not_judged: Mapping[str, str]
    never: frozenset[str] = frozenset()


@dataclass(frozen=True)
class SimulatedSystem:
    """An implementation with its judge, to be simulated again and again."""

    instance: Instance
    adapter: Adapter
    judge: InvariantMonitor
    settle: bool = False
    """End each run with a fault-free period. Off if a flaw or property was named."""
    histories: bool = False
    """Judge what clients have seen. Off if a run is to find certain properties violated."""
    operator: bool = False

    @classmethod
    def of(
        cls, model: Model, settings: CheckSettings, instance: Instance, against: str
    ) -> SimulatedSystem:
        """Raises UsageError where there is no such implementation."""
        judge = InvariantMonitor(instance.ir, instance.universe, judged(settings, instance))
        settle = not (settings.flaws or settings.given.properties)
        histories = settle or settings.properties is None
        return cls(instance, model.adapter(against), judge, settle=settle, histories=histories)

    def run(self, seed: int, events: int, time_limit: float | None = None) -> SimulationResult:
        """Simulate one seed. Deterministic, except that the time limit may end it early."""
        run = simulate(
            self.instance,
            self.adapter,
            seed=seed,
            events=events,
            watch=self.judge,
            time_limit=time_limit,
            settle=self.settle,
            operator=self.operator,
        )
        if self.histories and run.violated is None and (seen := clients_saw(run)) is not None:
            run.happened["client operations judged"] += len(seen.history.operations)
            if seen.verdict is Verdict.VIOLATED:
                run.violated = LINEARIZABLE
            elif not seen:
                self.judge.not_judged[LINEARIZABLE] = seen.reason
        return run

    def tried(self, seed: int, events: int, time_limit: float | None) -> SeedResult:
        """Simulate one seed and summarise the run."""
        run = self.run(seed, events, time_limit)
        known = dict(self.judge.not_judged)
        asked_for = len(run.steps) if run.fault_free_from is None else run.fault_free_from
        happened = run.happened + Counter({"events after faults": len(run.steps) - asked_for})
        return SeedResult(
            seed=seed,
            events=asked_for,
            violated=run.violated,
            happened=happened,
            not_judged=known,
            never=frozenset(run.never),
        )


def clients_saw(run: SimulationResult) -> HistoryResult | None:
    """The verdict about the history of a run's clients; None if there is none."""
    if run.clients is None or not run.clients.events:
        return None
    budget = HistoryBudget(None, 256 << 20)
    return judge_history(run.clients.events, model_of(run.clients.model), budget)


def judged(settings: CheckSettings, instance: Instance) -> list[str]:
    """The properties that were asked for; those of refinements are judged by other engines."""
    known = [item.name for item in instance.ir.properties]
    wanted = settings.properties
    return known if wanted is None else [name for name in known if name in wanted]


def simulate_in_parallel(
    work: SeedWorker, seeds: Iterator[int], pool: ProcessPool
) -> Generator[SeedResult]:
    """Simulate seeds in parallel, and yield the results in the order of the seeds.

    Raises UsageError if a worker dies.
    """
    try:
        with closing(replace(pool, ordered=True, reuse=True).run(work, seeds)) as run:
            for finished in run:
                yield finished.result()
    except ProcessDied as error:
        problem = f"a simulation worker exited unexpectedly ({error})"
        raise UsageError(f"{work.against}: {problem}") from None


@dataclass(frozen=True)
class SeedWorker:
    """A worker's job. It can be pickled, and builds the rest with its first seed."""

    model: Model
    settings: CheckSettings
    against: str
    events: int
    time_limit: float | None = None
    operator: bool = False

    @cached_property
    def _cluster(self) -> SimulatedSystem:
        instance = build(self.model, self.settings.parameters, self.settings.flaws)
        cluster = SimulatedSystem.of(self.model, self.settings, instance, self.against)
        return replace(cluster, operator=self.operator)

    def __call__(self, seed: int) -> SeedResult:
        return self._cluster.tried(seed, self.events, self.time_limit)
