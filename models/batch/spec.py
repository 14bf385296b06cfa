"""A master runs the tasks of a job on workers that fail.

Dean and Ghemawat, MapReduce (OSDI 2004), section 3; stages and lineage from Zaharia et al.,
Resilient Distributed Datasets (NSDI 2012), sections 4 and 5.1. Data is the set of input splits
that went into it. As in MapReduce 3.3, the master does not fail. Messages are reordered but not
lost, and a worker is given up only once it is dead: a merely slow one gets a backup.
"""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Node,
    Nodes,
    Set,
    action,
    assume,
    at_most,
    between,
    deliver,
    empty,
    parameter,
    request,
    require,
    step_property,
    step_witness,
    timeout,
    weak_fairness,
    within,
    witness,
)
from ..environment import CrashRestart, UnorderedNetwork
from .messages import (
    Attempt,
    Commit,
    Committed,
    FetchFailed,
    File,
    Finished,
    Message,
    Run,
    Split,
    Task,
)

_ATTEMPTS = at_most("stages * partitions * (max_crashes + 1) + max_backups")


class Batch(UnorderedNetwork[Message], CrashRestart):
    """The first `sources` stages read input, the next reads them all, and the rest form a chain."""

    workers: Nodes
    stages: int = parameter(2, at_least=2)
    sources: int = parameter(1, at_least=1)
    partitions: int = parameter(1, at_least=1)
    narrow_stage: int = parameter(0, at_least=0)  # all other dependencies are wide
    deterministic: bool = parameter(True)  # of the source stages
    max_backups: int = parameter(1, at_least=0)
    crash_stop: bool = parameter(True)

    network: Annotated[Set[Message], _ATTEMPTS] = empty()
    in_progress: Set[Attempt] = empty()  # the master's tables (3.2)
    completed: dict[Task, Attempt] = {}
    authorised: dict[Task, Attempt] = {}
    lost: Set[Node] = empty()  # workers that the master has given up on
    private: Annotated[Set[File], _ATTEMPTS] = empty()  # see `is_readable`
    output: dict[Task, File] = {}  # the final names in the global file system
    backups: Annotated[int, between(0, "max_backups")] = 0  # backup attempts so far

    @action
    def assign(self, task: Task, worker: Node) -> None:
        """The master gives an idle task to a worker. Section 3.1."""
        require(not any(one.task == task for one in self.in_progress))
        self.launch(task, worker)

    @request
    def back_up(self, task: Task, worker: Node) -> None:
        """The master starts another execution of a task in progress. Section 3.6."""
        require(any(one.task == task for one in self.in_progress))
        self.launch(task, worker)
        within(self.backups < self.max_backups, "more backups")
        self.backups += 1

    def launch(self, task: Task, worker: Node) -> None:
        """Start an attempt once all partitions that it depends on are complete. RDD 5.1."""
        require(worker not in self.lost and task not in self.completed)
        require(all(parent in self.completed for parent in self.parents(task)))
        now = len(self.lost)
        taken = {one.number for one in self.in_progress if one.task == task and one.round == now}
        number = max(taken, default=-1) + 1
        within(number <= self.max_backups, "more backups")
        attempt = Attempt(task, worker, now, number)
        self.in_progress.add(attempt)
        self.send(Run(attempt, frozenset(self.completed[one] for one in self.parents(task))))

    @deliver
    def execute(self, message: Run) -> None:
        """A worker reads its inputs and writes a private file. Sections 3.1 and 3.3."""
        self.receive(message)
        attempt = message.attempt
        require(self.up[attempt.worker])
        require(all(self.is_readable(one) for one in message.inputs))
        data = {one for file in self.private if file.writer in message.inputs for one in file.data}
        if attempt.task.stage < self.sources:
            data.add(Split(attempt.task, None if self.deterministic else attempt))
        self.private.add(File(attempt, frozenset(data)))
        self.send(Finished(attempt))

    @deliver
    def miss_input(self, message: Run, source: Node) -> None:
        """A worker cannot fetch an input. RDD 5.1."""
        self.receive(message)
        require(self.up[message.attempt.worker])
        require(any(one.worker == source and not self.is_readable(one) for one in message.inputs))
        self.send(FetchFailed(message.attempt, source))

    @deliver
    def finish(self, message: Finished) -> None:
        """The master takes the first completion of a task and ignores the others. Section 3.3."""
        self.receive(message)
        attempt = message.attempt
        if attempt not in self.in_progress:
            return
        if attempt.task.stage < self.stages - 1:
            self.complete(attempt)
        elif self.may_commit(attempt):
            self.authorised[attempt.task] = attempt
            self.send(Commit(attempt))
        else:
            self.in_progress.remove(attempt)

    @deliver
    def commit(self, message: Commit) -> None:
        """A worker renames its file atomically. Section 3.3."""
        self.receive(message)
        require(self.up[message.attempt.worker])
        self.publish(message.attempt)

    @deliver
    def confirm(self, message: Committed) -> None:
        """The master marks a task of the last stage as completed."""
        self.receive(message)
        if message.attempt in self.in_progress:
            self.complete(message.attempt)

    @deliver
    def fail(self, message: FetchFailed) -> None:
        """The master learns of a dead worker from a failed fetch. RDD 5.1."""
        self.receive(message)
        self.in_progress.discard(message.attempt)
        self.give_up(message.source)

    @timeout
    def notice(self, worker: Node) -> None:
        """The master marks a worker as failed. Section 3.3."""
        require(not self.up[worker] and worker not in self.lost)
        self.give_up(worker)

    def give_up(self, worker: Node) -> None:
        """Reset a worker's tasks to idle: those in progress, and those on its local disk."""
        self.lost.add(worker)
        self.in_progress = {one for one in self.in_progress if one.worker != worker}
        self.completed = {task: one for task, one in self.completed.items() if self.survives(one)}
        self.authorised = {task: one for task, one in self.authorised.items() if self.stands(one)}

    def complete(self, attempt: Attempt) -> None:
        """Record the location of an output, unless the task has one."""
        self.in_progress.remove(attempt)
        if attempt.task not in self.completed:
            self.completed[attempt.task] = attempt

    def publish(self, attempt: Attempt) -> None:
        """Give the attempt's file the final name, and report it."""
        data = frozenset(
            one for file in self.private if file.writer == attempt for one in file.data
        )
        self.output[attempt.task] = File(attempt, data)
        self.send(Committed(attempt))

    def may_commit(self, attempt: Attempt) -> bool:
        """Only the first attempt that asks may commit."""
        return attempt.task not in self.authorised

    def stands(self, attempt: Attempt) -> bool:
        """An authorisation ends if its worker is lost before it reports the commit."""
        return attempt.worker not in self.lost or attempt.task in self.completed

    def survives(self, attempt: Attempt) -> bool:
        """True if the master can still count on an output."""
        return attempt.worker not in self.lost or self.is_global(attempt.task)

    def is_readable(self, attempt: Attempt) -> bool:
        """True if an output can be fetched."""
        return self.up[attempt.worker] or self.is_global(attempt.task)

    def is_global(self, task: Task) -> bool:
        """The global file system has results, and checkpoints of what cannot be recomputed."""
        return task.stage == self.stages - 1 or self.is_checkpointed(task)

    def is_checkpointed(self, task: Task) -> bool:
        """Lineage can replace deterministic outputs only."""
        return task.stage < self.sources and not self.deterministic

    def parents(self, task: Task) -> set[Task]:
        """The same partition of each parent stage if narrow, else all of them. RDD 4."""
        return {
            Task(stage, partition)
            for stage in range(self.stages)
            for partition in range(self.partitions)
            if max(stage + 1, self.sources) == task.stage
            and (task.stage != self.narrow_stage or partition == task.partition)
        }

    def sequential(self, task: Task) -> set[Task]:
        """The splits that a sequential run puts into a partition: all, after any shuffle.

        It judges what the steps make of `parents`, so it must not use that.
        """
        shuffled = task.stage > self.sources or self.narrow_stage != self.sources
        return {
            Task(stage, partition)
            for stage in range(self.sources)
            for partition in range(self.partitions)
            if shuffled or partition == task.partition
        }

    def is_done(self) -> bool:
        """True once the master has all partitions of the last stage."""
        return all(Task(self.stages - 1, one) in self.completed for one in range(self.partitions))

    @assume
    def is_a_job(self) -> bool:
        """A job needs more stages than sources, and workers that die stay dead."""
        return self.sources < self.stages and self.crash_stop

    @assume
    def is_reliable(self) -> bool:
        """Messages between live processes arrive exactly once."""
        return not self.lossy and not self.duplicating

    # Lemmas. The promises are in invariants/batch.py.

    @step_property
    def first_completion_wins(self, after: Batch) -> bool:
        """A completion is withdrawn only with its worker, and never replaced."""
        return all(
            after.completed[task] == one if task in after.completed else not after.up[one.worker]
            for task, one in self.completed.items()
        )

    work_goes_on = weak_fairness(assign, deliver, notice)

    @witness
    def backup_wins(self) -> bool:
        """A job ends with the output of a backup."""
        return self.is_done() and any(one.number > 0 for one in self.completed.values())

    @witness
    def done_after_loss(self) -> bool:
        """A job ends with work that began after a worker was lost."""
        return self.is_done() and any(one.round > 0 for one in self.completed.values())

    @step_witness
    def finished_work_lost(self, after: Batch) -> bool:
        """A worker dies after its work is done, and takes the output along."""
        return len(after.completed) < len(self.completed)
