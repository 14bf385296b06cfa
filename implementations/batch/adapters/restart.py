"""Drives scheduler and executors along the steps of `batch-restart`, or lets them run freely."""

from __future__ import annotations

import zlib
from collections.abc import Hashable, Mapping
from dataclasses import replace
from typing import Any

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.language.values.core import Value
from quorate.models.batch.restart import RestartingBatch
from quorate.runtime.contract import SetTimer
from quorate.runtime.storage import StorageLog
from quorate.traces.trace import Setting

from ..adapter import BatchSession
from ..core import MASTER, BatchMaster
from ..executor import BatchExecutor
from ..messages import Fence, Joined, Lost, Run
from ..scheduler import CODEC, BatchScheduler, WaitTimes

HANGS = 16
"""One in so many simulated attempts never ends."""


class RestartSession(BatchSession):
    """No worker joins, so the scheduler starts only the attempts that the spec assigns."""

    vocabulary = replace(BatchSession.vocabulary, spec=RestartingBatch, persist=CODEC.persist)

    def create(self, name: str) -> Any:
        """An executor, or the scheduler of a new job."""
        return (
            sessions.CoreSession.create(self, name) if name == MASTER else BatchExecutor(self.flaws)
        )

    def recover(self, name: str, log: StorageLog) -> tuple[BatchScheduler, tuple[object, ...]]:
        """The scheduler from its log."""
        if name != MASTER:
            raise StepRefused("a worker that dies stays dead")
        patience = WaitTimes(straggler=1, silence=6, deadline=20)
        core = BatchScheduler(self.lineage(), CODEC.load(log), patience, self.flaws)
        return core, tuple(core.start())

    def master(self) -> BatchMaster:
        """The tables within the scheduler."""
        scheduler: BatchScheduler = self.sites[MASTER].core
        return scheduler.master

    def state(self) -> Mapping[str, Any]:
        """The spec counts the crashes of workers only."""
        return {**super().state(), "crashes": sum(not self.sites[one].up for one in self.names)}

    def image(self, sender: str, to: str, message: Any) -> Value:
        """The spec has orders and reports without their numbers."""
        return super().image(sender, to, getattr(message, "body", message))

    def carry_out_one(self, site: sessions.NodeUnderTest, effect: Any) -> None:
        """Fence a worker by killing it."""
        if isinstance(effect, Fence):
            self.crash(effect.worker)
            self.feed(MASTER, Lost(effect.worker))
        else:
            super().carry_out_one(site, effect)


class SelfSchedulingSession(RestartSession):
    """The scheduler decides by itself. Tasks and fencing take time, and some tasks hang."""

    vocabulary = replace(RestartSession.vocabulary, actions={})

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        super().__init__(parameters, flaws)
        self.restart(MASTER)
        for name in self.names:
            self.feed(MASTER, Joined(name))

    def carry_out_one(self, site: sessions.NodeUnderTest, effect: Any) -> None:
        """Put off tasks and fencing, as timers."""
        match effect:
            case Run(attempt) if zlib.crc32(repr(attempt).encode()) % HANGS == 0:
                pass
            case Run() | Fence():
                key = repr(effect.attempt if isinstance(effect, Run) else effect)
                site.memory[key] = effect
                self.carry_out_one(site, SetTimer(key))
            case _:
                super().carry_out_one(site, effect)

    def run_out(self, name: str, key: Hashable = None) -> None:
        """Carry out an effect that was put off, or end a core's timer."""
        site = self.sites[name]
        if effect := site.memory.pop(str(key), None):
            site.timers.remove(key)
            super().carry_out_one(site, effect)
        else:
            super().run_out(name, key)

    def unsettled(self) -> str:
        """The job has to end while a worker lives."""
        alive = any(self.sites[name].up for name in self.names)
        return "the job is not done" if alive and not self.master().done else ""


adapter = sessions.InProcess(RestartSession, synchronous=True, simulated=SelfSchedulingSession)
