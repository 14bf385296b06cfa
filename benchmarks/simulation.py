"""Measures events per second of simulated clusters, with invariants checked after each event.

    python -m quorate.benchmarks.simulation [--events N] [--rounds N]

For each protocol, with faults: without a judge, and with all invariants of the spec that a state or
a step can break. Then Raft without faults, and one long run: its log grows, and each restart reads
all of it. Seconds are those of the processor, and each run counts as fast as the fastest of some
rounds: others may use the machine too.

The last lines are what `--workers` gives: Raft, judged, in one process and in one for each
processor, by the clock, so that they say something only where nothing else runs.
"""

from __future__ import annotations

import argparse
import itertools
import math
import os
import time
from collections.abc import Sequence
from contextlib import closing
from dataclasses import dataclass, replace
from functools import partial

from quorate.api.catalog.registry import find
from quorate.api.catalog.settings import resolve_settings
from quorate.api.running.instances import build
from quorate.api.running.seeds import SeedWorker, simulate_in_parallel
from quorate.checkers.code.simulation import InvariantMonitor
from quorate.harness.adapter import Adapter
from quorate.harness.simulation import NO_FAULTS, Faults, simulate
from quorate.language.instance import Instance
from quorate.support.processes import ProcessPool

CLUSTERS: Sequence[tuple[str, str, dict[str, int], int]] = (
    ("raft", "raft", {"servers": 5, "values": 2, "batch": 15}, 1000),
    ("paxos-system", "paxos", {"proposers": 2, "acceptors": 3, "learners": 1, "values": 2}, 100),
    ("two-phase-commit-system", "two-phase-commit", {"participants": 3}, 100),
    ("three-phase-commit-system", "three-phase-commit", {"participants": 3}, 100),
)
"""Models, implementations, parameters, and the events of a run."""


@dataclass(frozen=True)
class SimulationTiming:
    """Some runs of a cluster."""

    instance: Instance
    adapter: Adapter
    events: int
    rounds: int
    faults: Faults | None = None

    def rate(self, length: int, *, judged: bool) -> float:
        """Events a second, over runs of this length."""
        judge = InvariantMonitor(self.instance.ir, self.instance.universe) if judged else None
        play = partial(simulate, self.instance, self.adapter, faults=self.faults, watch=judge)
        seed = taken = 0
        seconds = 0.0
        while taken < self.events:
            best = math.inf
            count = 0
            for _ in range(self.rounds):
                began = time.process_time()
                run = play(seed=seed, events=length)
                best = min(best, time.process_time() - began)
                count = len(run.steps)
                assert run.violated is None, (self.instance.name, seed, run.violated, run.raised)
            seed = seed + 1
            taken = taken + count
            seconds = seconds + best
        return taken / seconds


def by_the_clock(workers: int, events: int, length: int) -> float:
    """Events a second of the first cluster in so many processes, once these have begun."""
    name, against, parameters, _ = CLUSTERS[0]
    model = find(name)
    settings = resolve_settings(model, set_=[f"{key}={value}" for key, value in parameters.items()])
    seeds = itertools.count()
    pool = ProcessPool(workers)
    runs = simulate_in_parallel(SeedWorker(model, settings, against, length), seeds, pool)
    with closing(runs):
        for _ in itertools.islice(runs, 4 * workers):  # warm up
            pass
        began = time.perf_counter()
        count = 0
        while count < events:
            count += next(runs).events
        return count / (time.perf_counter() - began)


def main() -> None:
    """Print a line a cluster."""
    parser = argparse.ArgumentParser(description=(__doc__ or "").partition("\n")[0])
    parser.add_argument("--events", type=int, default=10_000)
    parser.add_argument("--rounds", type=int, default=5)
    given = parser.parse_args()
    print(f"{'events a second':32}{'not judged':>12}{'judged':>12}")

    def show(name: str, measured: SimulationTiming, length: int) -> None:
        rates = (measured.rate(length, judged=judged) for judged in (False, True))
        print(f"{name:32}" + "".join(f"{rate:>12,.0f}" for rate in rates), flush=True)

    for name, against, parameters, length in CLUSTERS:
        model = find(name)
        instance = build(model, {**model.instances[0].parameters, **parameters}, ())
        adapter = model.adapter(against)
        events = given.events if name == "raft" else given.events // 10
        measured = SimulationTiming(instance, adapter, events, given.rounds)
        show(name, measured, length)
        if name == "raft":
            show("  without faults", replace(measured, faults=NO_FAULTS), length)
            show("  one run", measured, events)
    for workers in sorted({1, os.cpu_count() or 1}):
        rate = max(by_the_clock(workers, given.events * workers, 1000) for _ in range(given.rounds))
        print(f"{f'raft, processes: {workers}':32}{'':>12}{rate:>12,.0f}", flush=True)


if __name__ == "__main__":
    main()
