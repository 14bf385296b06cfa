"""Measures the time for random runs to find known flaws, and the length of the shrunk runs.

    python -m quorate.benchmarks.random_runs [--seeds N] [--runs N] [--from-start] [MODEL/TEXT ...]

One line an instance that is expected to be violated (those whose name contains TEXT): how many of
the seeds found it, after how many runs and seconds in the median, and the shortest and longest run
that was left, beside the length that the explorer finds. `--from-start` has every run begin at the
start, for comparison.
"""

from __future__ import annotations

import argparse
from collections.abc import Sequence
from statistics import median

from quorate.api.catalog.manifest import InstanceEntry
from quorate.api.catalog.model import Model
from quorate.api.catalog.registry import find
from quorate.checkers.specs.stateful import coverage
from quorate.checkers.specs.stateful.search import RandomSearchLimits, search
from quorate.support.errors import UsageError

from .agreement import instance_of

MODELS = ("raft", "lock-service", "two-phase-commit-system", "paxos-system")


def main(words: Sequence[str] | None = None) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seeds", type=int, default=3)
    parser.add_argument("--runs", type=int, default=5000)
    parser.add_argument("--from-start", action="store_true")
    parser.add_argument("models", nargs="*", metavar="MODEL", default=MODELS)
    options = parser.parse_args(words)
    if options.from_start:
        coverage.SHARE = 0.0
    print(f"{'':60}{'found':>7}{'runs':>8}{'seconds':>9}{'length':>9}{'explorer':>10}")
    for name in options.models:
        name, _, text = name.partition("/")
        model = find(name)
        for entry in model.instances:
            if entry.violates is not None and text in entry.name:
                measure(model, entry, options.seeds, options.runs)


def measure(model: Model, entry: InstanceEntry, seeds: int, runs: int) -> None:
    """Look for the flaw of an instance, with several seeds."""
    instance, _ = instance_of(model, entry)
    assert entry.violates is not None
    claims = [entry.violates]
    try:
        budgets = (RandomSearchLimits(runs=runs, seed=seed) for seed in range(seeds))
        results = [search(instance, properties=claims, named=claims, budget=one) for one in budgets]
    except UsageError:
        return  # no run can show it: a deadlock, or what is always possible
    found = [result for result in results if result.violations]
    lengths = [len(v.trace) for one in found for v in one.violations if v.trace is not None]
    taken = [
        result.random_runs.reach.runs for result in results if result.random_runs.reach is not None
    ]
    span = f"{min(lengths)}-{max(lengths)}" if lengths else ""
    print(f"{model.name + '/' + entry.name:60}{f'{len(found)}/{seeds}':>7}", end="")
    print(f"{median(taken):>8.0f}{median(one.seconds for one in results):>9.2f}", end="")
    print(f"{span:>9}{entry.length or '':>10}", flush=True)


if __name__ == "__main__":
    main()
