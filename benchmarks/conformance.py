"""Driving implementations along state graphs: `python -m quorate.benchmarks.conformance`.

    python -m quorate.benchmarks.conformance [--seconds N] [--workers N]

A line an implementation: edges of the graph that are made a second, steps of the plan over the
number without which it cannot be done, and steps that are driven a second. Each is driven for so
many seconds at most. Exit status 1 where one diverges.
"""

from __future__ import annotations

import argparse
import time
from collections.abc import Sequence

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.checkers.code.conformance import ConformanceVerdict, conform
from quorate.checkers.code.conformance.moves import edge_coverage
from quorate.checkers.code.conformance.planning import ShortestPathTree, least_steps, plan_walks
from quorate.checkers.specs.explorer.queries.graph import graph_of

TASKS = (
    ("two-phase-commit-system", "two-participants", "two-phase-commit"),
    ("raft", "crash", "raft"),
    ("raft-reads", "", "raft-reads"),
    ("multi-paxos", "one-ballot", "multi-paxos"),
)


def measured(model_name: str, entry: str, against: str, seconds: float, workers: int) -> bool:
    """Print one row; return True if no divergence was found."""
    model = find(model_name)
    parameters = model.instance(entry).parameters if entry else model.instances[0].parameters
    instance = build(model, parameters, ())
    graph_of(instance)  # compiled code is made once, and kept
    started = time.perf_counter()
    graph = graph_of(instance)
    rate = graph.edges / (time.perf_counter() - started)
    moves = edge_coverage(graph)
    every = moves.edge >= 0
    runs = plan_walks(ShortestPathTree.of(moves, every, moves.initial), every)
    longer = sum(map(len, runs)) / least_steps(moves)
    found = conform(
        instance,
        model.adapter(against),
        time_limit=seconds,
        workers=workers,
        stages=["transitions"],
    )
    speed = found.transitions.steps / found.transitions.seconds
    print(
        f"{model_name:<24} {graph.edges:>9,} edges {rate:>9,.0f}/s  "
        f"plan {longer:.2f}  {speed:>7,.0f} steps/s",
        flush=True,
    )
    return found.agreement in (ConformanceVerdict.CONFORMS, ConformanceVerdict.INCONCLUSIVE)


def main(arguments: Sequence[str] | None = None) -> int:
    """Measure and print."""
    parser = argparse.ArgumentParser(prog="quorate.benchmarks.conformance")
    parser.add_argument("--seconds", type=float, default=20.0)
    parser.add_argument("--workers", type=int, default=1)
    given = parser.parse_args(arguments)
    good = [measured(*task, given.seconds, given.workers) for task in TASKS]
    return 0 if all(good) else 1


if __name__ == "__main__":
    raise SystemExit(main())
