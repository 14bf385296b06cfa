"""Drives master and workers along the steps of `batch`, with the files in memory."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from quorate.harness import sessions
from quorate.models.batch.spec import Batch
from quorate.traces.trace import Setting

from .core import MASTER, BatchMaster, BatchWorker
from .flaws import Truncate
from .lineage import JobStage, StageGraph, Task
from .messages import Assign, Attempt, FetchFailed, Finished, Lost, Rename, Run


@dataclass(frozen=True)
class InputSplit:
    """The data that a source task produces."""

    task: Task
    execution: Attempt | None


@dataclass(frozen=True)
class OutputFile:
    """The output of an attempt."""

    writer: Attempt
    data: frozenset[InputSplit]


def _assign(session: BatchSession, given: Mapping[str, Any]) -> None:
    task = Task(given["task"].stage, given["task"].partition)
    session.feed(MASTER, Assign(task, given["worker"].name, session.label.action == "back_up"))


class BatchSession(sessions.CoreSession[sessions.UnorderedNetwork]):
    """The cores, and the file systems that carry out their effects."""

    vocabulary = sessions.Vocabulary(
        spec=Batch,
        others=(MASTER,),
        actions={
            "assign": _assign,
            "back_up": _assign,
            "notice": lambda self, given: self.feed(MASTER, Lost(given["worker"].name)),
        },
    )

    def __init__(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> None:
        super().__init__(parameters, flaws)
        self.private: dict[Attempt, OutputFile] = {}
        self.shared: set[Attempt] = set()
        self.output: dict[Task, OutputFile] = {}

    def create(self, name: str) -> BatchMaster | BatchWorker:
        """The master, or a worker."""
        flaws = self.flaws
        return BatchMaster(self.lineage(), flaws) if name == MASTER else BatchWorker(flaws)

    def master(self) -> BatchMaster:
        """The master's tables."""
        core: BatchMaster = self.sites[MASTER].core
        return core

    def lineage(self) -> StageGraph:
        """The job that the parameters describe."""
        given: Mapping[str, Any] = self.parameters
        size = given["partitions"]
        sources = given["sources"]
        stages = [JobStage(size, deterministic=given["deterministic"])] * sources
        for number in range(sources, given["stages"]):
            parents = tuple(range(sources)) if number == sources else (number - 1,)
            narrow, wide = (parents, ()) if number == given["narrow_stage"] else ((), parents)
            stages.append(JobStage(size, narrow=narrow, wide=wide))
        return StageGraph(tuple(stages))

    def carry_out_one(self, site: sessions.NodeUnderTest, effect: Any) -> None:
        """Read and write files."""
        match effect:
            case Run():
                self.feed(site.name, self._compute(effect))
            case Rename(attempt):
                self.output[attempt.task] = self.private[attempt]
            case Truncate(attempt):
                self.output[attempt.task] = OutputFile(attempt, frozenset())
            case _:
                super().carry_out_one(site, effect)

    def _compute(self, run: Run) -> Finished | FetchFailed:
        attempt = run.attempt
        dead = {one.worker for one in run.inputs - self.shared if not self.sites[one.worker].up}
        if dead:
            first = getattr(self.given.get("source"), "name", "")
            return FetchFailed(attempt, first if first in dead else min(dead))
        data = {split for one in run.inputs for split in self.private[one].data}
        if not run.inputs:
            execution = None if self.parameters["deterministic"] else attempt
            data.add(InputSplit(attempt.task, execution))
        self.private[attempt] = OutputFile(attempt, frozenset(data))
        if run.shared:
            self.shared.add(attempt)
        return Finished(attempt)

    def state(self) -> Mapping[str, Any]:
        """The master's tables, and the files."""
        site = self.sites[MASTER]
        master = self.master()
        return {
            "in_progress": master.in_progress,
            "completed": master.completed,
            "authorised": master.authorised,
            "lost": master.lost,
            "private": set(self.private.values()),
            "output": self.output,
            "backups": sum(one.backup for one in site.past(Assign)),
        }


adapter = sessions.InProcess(BatchSession, synchronous=True)
