"""Steps and processor time by stage, and the time of the same kind of steps on plain asyncio."""

from __future__ import annotations

import asyncio
import inspect
import mmap
import os
import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, nullcontext, suppress
from dataclasses import dataclass, field
from typing import Any
from unittest.mock import patch

from quorate.checkers.code.conformance.tasks import Task, Tasks
from quorate.checkers.code.stages import CampaignStage
from quorate.harness.adapter import LayeredAdapter
from quorate.harness.event_loop.sessions import SessionDriver
from quorate.harness.servers import leases
from quorate.support.limits import Deadline

_PLAIN_SECONDS = 5  # of the clock: plain code really sleeps
_LONGEST_SLEEP = 0.001  # that blocks, since no time-out could end it


@dataclass
class RecordedSession:
    """The arguments of `start`, and then the calls of `begin` and `apply`."""

    adapter: Any
    parameters: Mapping[str, object]
    calls: list[tuple[str, tuple[object, ...]]] = field(default_factory=list)


@dataclass
class StageCosts:
    """The steps and the processor seconds of each stage, and the sessions of the first."""

    steps: Counter[CampaignStage] = field(default_factory=Counter)
    seconds: dict[CampaignStage, float] = field(default_factory=dict)
    sessions: dict[SessionDriver, RecordedSession] = field(default_factory=dict)


def processor_seconds() -> float:
    """The time of this process, and of its children that have ended."""
    return sum(os.times()[:4])


@contextmanager
def metering() -> Iterator[StageCosts]:
    """Measure the campaigns of this process. They must have one worker."""
    costs = StageCosts()
    applied = memoryview(mmap.mmap(-1, 8)).cast("q")  # Forks count too.
    real_take = Tasks._take
    real_start = SessionDriver.start
    real_call = SessionDriver.call
    stage = None

    def take(tasks: Tasks, task: Task, run: Callable[[], None]) -> None:
        nonlocal stage
        stage = task.part.work.stage
        applied[0] = 0
        began = processor_seconds()
        real_take(tasks, task, run)
        costs.seconds[stage] = costs.seconds.get(stage, 0) + processor_seconds() - began
        costs.steps[stage] += applied[0]

    def start(driver: SessionDriver, adapter: Any, parameters: Any, *rest: Any) -> Any:
        can_run_plainly = not isinstance(adapter, LayeredAdapter)
        if stage is CampaignStage.TRANSITIONS and can_run_plainly:
            costs.sessions[driver] = RecordedSession(adapter, parameters)
        return real_start(driver, adapter, parameters, *rest)

    def call(driver: SessionDriver, method: str, *args: object) -> Any:
        applied[0] += method == "apply"
        if driver in costs.sessions and method in ("begin", "apply"):
            costs.sessions[driver].calls.append((method, args))
        return real_call(driver, method, *args)

    with patch.object(Tasks, "_take", take), patch.multiple(SessionDriver, start=start, call=call):
        yield costs


def plain_rate(sessions: Sequence[RecordedSession]) -> float:
    """The steps a processor second, with a real loop and real threads, files and sockets."""
    deadline = Deadline(_PLAIN_SECONDS)
    began = time.process_time()
    steps = 0
    sleep = time.sleep
    with patch("time.sleep", lambda seconds: sleep(min(seconds, _LONGEST_SLEEP))):
        for recorded in sessions:
            if not deadline.is_over:
                with leases.lease_in_place() if leases.reset_in_place else nullcontext():
                    steps += asyncio.run(_replayed(recorded, deadline))
    return steps / (time.process_time() - began)


async def _replayed(recorded: RecordedSession, deadline: Deadline) -> int:
    """Return the number of steps. Without the virtual clock and real crashes, one may fail."""
    steps = 0
    session = await _awaited(recorded.adapter.start(dict(recorded.parameters), ()))
    with suppress(Exception):
        async with asyncio.timeout(deadline.remaining):
            for method, arguments in recorded.calls:
                await _awaited(getattr(session, method)(*arguments))
                await _awaited(session.project())
                steps += method == "apply"
    await _awaited(session.close())
    return steps


async def _awaited(result: Any) -> Any:
    return await result if inspect.isawaitable(result) else result
