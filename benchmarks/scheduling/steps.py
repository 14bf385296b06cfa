"""Scheduled steps a second in the stage of transitions, beside the same steps on plain asyncio.

`python -m quorate.benchmarks.scheduling.steps`. Times are processor times of one worker, the best
of several rounds. On plain asyncio the adapter starts, applies, projects and closes, nothing is
compared, and a sleep only yields.
"""

from __future__ import annotations

import asyncio
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest import mock

from quorate.api.catalog.model import Model
from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.checkers.code.conformance import CoverageGoal
from quorate.checkers.code.conformance.inputs import ConformanceOptions, explore
from quorate.checkers.code.conformance.planning import ShortestPathTree, plan_walks
from quorate.checkers.code.conformance.transitions.search import TransitionTester
from quorate.harness.coroutines import strict_awaiting
from quorate.harness.lockstep.coverage import ComparedVariableCounts
from quorate.support.limits import NO_DEADLINE
from quorate.support.processes import ProcessPool

from ..mistakes.planting import planted, project_named

TASKS = ("chain", "backup", "two-writes"), ("kafka", "replication", "two-brokers")
ROUNDS = 5


async def plainly(tester: TransitionTester, walks: list[list[int]]) -> None:
    """Take the steps of walks with nothing between the adapter and asyncio."""
    spec = tester.spec
    moves = tester.moves
    for walk in walks:
        session: Any = tester.adapter.start(tester.parameters, ())
        await session.begin(before := spec.at(moves.source[walk[0]]))
        session.project()
        for move in walk:
            await session.apply(spec.label(move), before, before := spec.at(moves.target[move]))
            session.project()
        session.close()


def timed(work: Callable[[], object]) -> float:
    """The processor seconds of some work."""
    began = time.process_time()
    work()
    return time.process_time() - began


def measured(model: Model, entry: str) -> tuple[float, float]:
    """The steps a second of one round: scheduled, and on plain asyncio."""
    adapter = model.adapter(model.only_implementation())
    explored = explore(build(model, model.instance(entry).parameters, ()), None, None)
    options = ConformanceOptions(
        CoverageGoal.EDGES, (), False, None, 1, None, None, 10, lambda _: None
    )
    tester = TransitionTester(explored, adapter, options, ComparedVariableCounts())
    with strict_awaiting(adapter):
        ours = timed(lambda: tester.drive(NO_DEADLINE))
    assert tester.done.covered.all(), "the code conforms"
    moves = tester.moves
    every = tester.done.covered
    sleep = asyncio.sleep
    walks = list(plan_walks(ShortestPathTree.of(moves, every, moves.initial), every))
    with mock.patch.object(asyncio, "sleep", lambda _: sleep(0)):  # noqa: PT008 - no mock is as quick
        plain = timed(lambda: asyncio.run(plainly(tester, walks)))
    return tester.done.steps / ours, sum(map(len, walks)) / plain


def row(task: tuple[str, str, str]) -> str:
    """Measure a project. It needs a process of its own, since modules have the same names."""
    with tempfile.TemporaryDirectory() as folder:
        model = find(task[1], planted(project_named(task[0]), None, Path(folder)))
        ours, plain = map(max, zip(*(measured(model, task[2]) for _ in range(ROUNDS)), strict=True))
    return f"{task[0]:6} {ours:7,.0f}/s   asyncio {plain:7,.0f}/s   {ours / plain:.2f} times"


if __name__ == "__main__":
    for one in TASKS:
        (finished,) = ProcessPool().run(row, [one])
        print(finished.result())
