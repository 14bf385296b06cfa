"""The cost of all properties, of little memory and of a cluster, and the gain of a second worker.

    python -m quorate.benchmarks.stores [--rounds N] [--cluster ADDRESS]

Runs take turns, the best of each counts, and each is given as a multiple of the time of the first:
one worker that checks one invariant in memory. With a cluster, only that is compared with it.
"""

from __future__ import annotations

import argparse
from collections.abc import Callable, Iterator, Sequence
from functools import partial

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.checkers.result import CheckResult
from quorate.checkers.specs.explorer import explore
from quorate.language.ir.nodes import PropertyKind

from .growth import MODELS, ScalingBenchmarkCase, sizes
from .measure import prepare

Check = Callable[..., CheckResult]

_STATES = 500_000, 11_000_000  # the largest instance of a model between these is taken
_FRACTIONS = (10, 5, 3, 2)  # of the memory: the smallest that is enough is taken


def variants(size: ScalingBenchmarkCase, cluster: str | None) -> Iterator[tuple[str, Check]]:
    """The ways to check an instance. The first is the standard."""
    instance = build(find(size.model), size.settings.parameters, size.settings.flaws)
    kinds = {one.name: one.kind for one in instance.ir.properties}
    one = [name for name, kind in kinds.items() if kind is PropertyKind.ALWAYS][:1]
    safety = [
        n for n, k in kinds.items() if not k.of_runs and k is not PropertyKind.ALWAYS_POSSIBLE
    ]
    safety += [item.name for item in instance.ir.refinements]
    prepare(instance, one)
    check = partial(explore, instance, properties=one, symmetry=size.settings.symmetry, workers=1)
    yield "one invariant", check
    if cluster:
        for actors in (2, 4):
            yield f"{actors} actors", partial(check, cluster=cluster, actors=actors)
        return
    yield "two workers", partial(check, workers=2)
    prepare(instance, safety)
    yield f"{len(safety)} properties", partial(check, properties=safety)
    whole = check().resources.engine_bytes
    for fraction in _FRACTIONS:
        if not check(max_memory=whole // fraction).cut_short:
            yield f"1/{fraction} of the memory", partial(check, max_memory=whole // fraction)
            return


def compare(size: ScalingBenchmarkCase, rounds: int, cluster: str | None) -> None:
    """Measure an instance and print it. Raises AssertionError if a count is wrong."""
    checks = dict(variants(size, cluster))
    turns = [[check() for check in checks.values()] for _ in range(rounds)]
    best = [min(runs, key=lambda run: run.seconds) for runs in zip(*turns, strict=True)]
    print(f"{size.model} {size.name}: {size.states:,} states")
    for name, run in zip(checks, best, strict=True):
        assert run.distinct_states == size.states, run.reason
        each = (run.engine_bytes, run.disk_bytes, run.exchanged_bytes)
        print(f"  {name:<20}{run.seconds:>9.2f}{run.seconds / best[0].seconds:>7.2f}", end="")
        print("".join(f"{count / size.states:>11.1f}" for count in each), flush=True)


def main(arguments: Sequence[str] | None = None) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("models", nargs="*", metavar="MODEL", default=MODELS[:3])
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--cluster")
    options = parser.parse_args(arguments)
    print(f"{'seconds':>31}{'times':>7}{'memory':>11}{'disk':>11}{'exchanged':>11} bytes a state")
    for name in options.models:
        *_, size = (one for one in sizes(name, 9) if _STATES[0] < one.states < _STATES[1])
        compare(size, options.rounds, options.cluster)


if __name__ == "__main__":
    main()
