"""Simulations of many seeds, in order: here, or in processes of their own."""

from __future__ import annotations

import itertools
import multiprocessing
import signal
from collections import Counter, deque
from collections.abc import Generator, Iterator, Mapping
from concurrent.futures import Future, ProcessPoolExecutor
from concurrent.futures.process import BrokenProcessPool
from contextlib import contextmanager
from dataclasses import dataclass
from multiprocessing.connection import Connection
from typing import Any

from ..checkers import lifeline
from ..checkers.simulation import Judge
from ..implementations.simulation import Run, simulate
from ..language.failures import UsageError
from ..language.instance import Instance
from ..traces.adapter import Adapter
from .instances import build
from .interrupts import unheard
from .registry import Model, find
from .settings import Settings

AHEAD = 4
"""Seeds that each process has been given, at most, while earlier results are awaited."""


@dataclass(frozen=True)
class Tried:
    """What came of one seed: as much as has to be known of a run that may be repeated."""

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
    """Runs end with a time without faults. Off where a flaw or a property is looked for."""

    @classmethod
    def of(cls, model: Model, settings: Settings, instance: Instance, against: str) -> Cluster:
        """Raises UsageError where there is no such implementation."""
        judge = Judge(instance.ir, instance.universe, judged(settings, instance))
        settle = not (settings.flaws or settings.given.properties)
        return cls(instance, model.adapter(against), judge, settle)

    def run(self, seed: int, events: int, time_limit: float | None = None) -> Run:
        """The same for the same seed, but that it may end earlier."""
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
        """Run it, and keep what others have to know."""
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
    """Try seeds in so many processes; results come in the order of seeds, whoever is first.

    A process builds the model by itself. Raises UsageError where one ends before its time.
    """
    waiting: deque[Future[Tried]] = deque()
    with _processes(workers, (model.name, settings, against)) as pool:
        try:
            for seed in itertools.islice(seeds, AHEAD * workers):
                with unheard():
                    waiting.append(pool.submit(_try, seed, events, time_limit))
            while waiting:
                yield waiting.popleft().result()
                if (following := next(seeds, None)) is not None:
                    waiting.append(pool.submit(_try, following, events, time_limit))
        except BrokenProcessPool:
            raise UsageError(
                f"{against}: a process that simulated it has ended by itself"
            ) from None


@contextmanager
def _processes(workers: int, about: tuple[str, Settings, str]) -> Iterator[ProcessPoolExecutor]:
    """Processes that end with the block, whatever they are doing."""
    others = set(multiprocessing.active_children())
    context = multiprocessing.get_context("spawn")
    given = (lifeline.end_to_watch(), *about)
    pool = ProcessPoolExecutor(workers, context, initializer=_begin, initargs=given)
    try:
        yield pool
    finally:
        for process in set(multiprocessing.active_children()) - others:
            process.terminate()
        pool.shutdown(cancel_futures=True)


_cluster: Cluster
"""What a process of its own simulates."""


def _begin(watched: Connection[Any, Any], name: str, settings: Settings, against: str) -> None:
    global _cluster
    lifeline.watch(watched)
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # whoever started it ends it
    model = find(name)
    instance = build(model, settings.parameters, settings.flaws)
    _cluster = Cluster.of(model, settings, instance, against)


def _try(seed: int, events: int, time_limit: float | None) -> Tried:
    return _cluster.tried(seed, events, time_limit)
