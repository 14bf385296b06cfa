"""Time and bytes a state as searches grow, from about 100,000 states on.

    python -m quorate.benchmarks.growth [MODEL]... [--most RMS] [--workers N]

Each search has a fresh process, checks no property, and must find the known number of states.
Bytes are given twice: the peak by the engine's own count, and the growth of the process's peak.
"""

from __future__ import annotations

import argparse
import multiprocessing
from collections.abc import Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from typing import NamedTuple

from quorate.api.catalog.registry import find
from quorate.api.catalog.settings import CheckSettings, assignments, resolve_settings
from quorate.api.running.instances import build
from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore

from .measure import prepare
from .peers import commit, paxos

MODELS = ("two-phase-commit", "paxos", "raft-core", "zab")
_FEWEST = 100_000  # states


class ScalingBenchmarkCase(NamedTuple):
    """An instance of a model, and its number of states."""

    model: str
    name: str
    settings: CheckSettings
    states: int


def sizes(name: str, most: int) -> Iterator[ScalingBenchmarkCase]:
    """The instances of a model by size. Two-phase commit has up to `most` resource managers."""
    model = find(name)
    cases = [*map(commit, range(7, most + 1)), paxos(3), paxos(4)]
    if own := [case for case in cases if case.model == name]:
        for case in own:
            given = assignments(case.parameters)
            settings = resolve_settings(model, set_=given, symmetry=False)
            yield ScalingBenchmarkCase(name, given[-1], settings, case.states)
        return
    for entry in sorted(model.instances, key=lambda entry: entry.distinct or 0):
        if entry.distinct and entry.distinct >= _FEWEST and entry.expected == "holds":
            title = entry.name + (", symmetry" if entry.symmetry else "")
            settings = resolve_settings(model, instance=entry.name)
            yield ScalingBenchmarkCase(name, title, settings, entry.distinct)


def search(size: ScalingBenchmarkCase, workers: int) -> tuple[float, int, int]:
    """The seconds of a search, the engine's bytes, and the growth of this process."""
    settings = size.settings
    instance = build(find(size.model), settings.parameters, settings.flaws)
    loaded = explore(instance, properties=[], symmetry=settings.symmetry, max_states=100)
    result = explore(instance, properties=[], symmetry=settings.symmetry, workers=workers)
    assert result.verdict is Verdict.HOLDS, result.reason
    assert result.distinct_states == size.states, f"{result.distinct_states}, not {size.states}"
    return (
        result.seconds,
        result.resources.engine_bytes,
        result.peak_memory_bytes - loaded.peak_memory_bytes,
    )


def main(arguments: Sequence[str] | None = None) -> None:
    """Measure and print."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("models", nargs="*", metavar="MODEL", default=MODELS)
    parser.add_argument("--most", type=int, default=10, choices=range(7, 13))
    parser.add_argument("--workers", type=int, default=1)
    options = parser.parse_args(arguments)
    print(f"{'':44}{'states':>14}{'seconds':>10}{'ns a state':>12}{'bytes':>8}{'process':>9}")
    for size in (size for name in options.models for size in sizes(name, options.most)):
        prepare(build(find(size.model), size.settings.parameters, size.settings.flaws), [])
        with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as fresh:
            seconds, engine, grown = fresh.submit(search, size, options.workers).result()
        print(f"{f'{size.model} {size.name}':44}{size.states:>14,}{seconds:>10.2f}", end="")
        print(f"{seconds / size.states * 1e9:>12,.0f}{engine / size.states:>8.1f}", end="")
        print(f"{grown / size.states:>9.1f}", flush=True)


if __name__ == "__main__":
    main()
