"""Simulates a sequence of seeds, in this process or in parallel."""

from __future__ import annotations

from collections import Counter
from collections.abc import Generator, Iterator, Mapping
from contextlib import closing
from dataclasses import dataclass

from ...checkers.processes import Pool, ProcessDied
from ...checkers.simulation import Judge
from ...implementations.simulation import Run, simulate
from ...language.base.failures import UsageError
from ...language.instance import Instance
from ...traces.adapter import Adapter
from ..catalog.registry import Model
from ..catalog.settings import Settings
from .instances import build


@dataclass(frozen=True)
class Tried:
    """The summary of one seed's run, which can be repeated for details."""

    seed: int
    events: int
    violated: str | None
    happened: Counter[str]
    not_judged: Mapping[str, str]
    never: frozenset[str] = frozenset()


@dataclass(frozen=True)
class Cluster:
    """An implementation with its judge, to be simulated again and again."""

    instance: Instance
    adapter: Adapter
    judge: Judge
    settle: bool = False
    """End each run with a fault-free period. Off if a flaw or property was named."""

    @classmethod
    def of(cls, model: Model, settings: Settings, instance: Instance, against: str) -> Cluster:
        """Raises UsageError where there is no such implementation."""
        judge = Judge(instance.ir, instance.universe, judged(settings, instance))
        settle = not (settings.flaws or settings.given.properties)
        return cls(instance, model.adapter(against), judge, settle)

    def run(self, seed: int, events: int, time_limit: float | None = None) -> Run:
        """Simulate one seed. Deterministic, except that the time limit may end it early."""
        return simulate(
            self.instance,
            self.adapter,
            seed=seed,
            events=events,
            watch=self.judge,
            time_limit=time_limit,
            settle=self.settle,
        )

    def tried(self, seed: int, events: int, time_limit: float | None) -> Tried:
        """Simulate one seed and summarise the run."""
        run = self.run(seed, events, time_limit)
        known = dict(self.judge.not_judged)
        asked_for = len(run.steps) if run.calm is None else run.calm
        happened = run.happened + Counter({"events after faults": len(run.steps) - asked_for})
        return Tried(seed, asked_for, run.violated, happened, known, frozenset(run.never))


def judged(settings: Settings, instance: Instance) -> list[str]:
    """The properties that were asked for; those of refinements are judged by other engines."""
    known = [item.name for item in instance.ir.properties]
    wanted = settings.properties
    return known if wanted is None else [name for name in known if name in wanted]


def in_processes(
    model: Model,
    settings: Settings,
    against: str,
    seeds: Iterator[int],
    *,
    events: int,
    time_limit: float | None = None,
    workers: int,
) -> Generator[Tried]:
    """Simulate seeds in parallel, and yield the results in the order of the seeds.

    Raises UsageError if a worker dies.
    """
    instance = build(model, settings.parameters, settings.flaws)
    cluster = Cluster.of(model, settings, instance, against)
    pool = Pool(workers, ordered=True, reuse=True)
    try:
        with closing(pool.run(lambda seed: cluster.tried(seed, events, time_limit), seeds)) as run:
            yield from (one.result() for one in run)
    except ProcessDied:
        raise UsageError(f"{against}: a simulation worker exited unexpectedly") from None
