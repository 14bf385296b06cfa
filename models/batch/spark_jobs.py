"""Spark's scheduler for any number of jobs of any shape, in the steps that its event log shows.

Zaharia et al., Resilient Distributed Datasets (NSDI 2012), section 5.1. Unlike `Batch`, it has no
fixed job: each task set names the stages that it reads. The log has no data, reads or renames, so
these are left out, and with them the messages between driver and executors.
"""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Bag,
    Map,
    Node,
    Nodes,
    Set,
    Spec,
    action,
    at_most,
    between,
    each,
    empty,
    invariant,
    parameter,
    record,
    require,
    within,
    witness,
)
from .messages import Task

StageNumber = Annotated[int, between(0, "stages - 1")]
Partition = Annotated[int, between(0, "partitions - 1")]
SetNumber = Annotated[int, between(0, "task_sets - 1")]


@record
class Stage:
    """A stage, with the number of its partitions that are needed."""

    number: StageNumber
    size: Annotated[int, between(1, "partitions")]


@record
class TaskSet:
    """One attempt of a stage. Task sets are numbered in the order of their submission."""

    number: SetNumber
    stage: StageNumber
    is_result: bool
    reads: Annotated[frozenset[Stage], at_most("stages - 1")]


@record
class Attempt:
    """One execution of a task."""

    task_set: TaskSet
    partition: Partition
    worker: Node


@record
class Output:
    """A partition of a shuffle on an executor's disk."""

    partition: Partition
    worker: Node
    task_set: SetNumber


class SparkJobs(Spec):
    """After a fault Spark may drop more outputs than it logs, so any map may then run again."""

    workers: Nodes
    stages: int = parameter(2, at_least=1)
    partitions: int = parameter(1, at_least=1)  # of the largest stage
    task_sets: int = parameter(2, at_least=1)
    attempts: int = parameter(2, at_least=1)
    shuffle_service: bool = parameter(False)  # outputs outlive their executor

    running: Annotated[Bag[Attempt], at_most("attempts", copies="attempts")] = empty()
    computed: Map[StageNumber, Set[Partition]] = each(empty())  # at any time so far
    outputs: Map[StageNumber, Annotated[Set[Output], at_most("attempts")]] = each(empty())
    results: Set[Task] = empty()
    registered: Set[Task] = empty()  # the maps that succeeded since the last fault
    contested: Set[Task] = empty()  # have had a backup
    supplied: Set[SetNumber] = empty()  # were submitted while all their inputs were there
    lost: Set[Node] = empty()  # workers that are lost
    submitted: Annotated[int, between(0, "task_sets")] = 0  # task sets so far
    started: Annotated[int, between(0, "attempts")] = 0  # attempts so far

    @action
    def stage_submitted(self, task_set: TaskSet) -> None:
        """The driver submits the missing tasks of a stage."""
        require(task_set.number == self.submitted)
        require(all(one.number < task_set.stage for one in task_set.reads))
        self.submitted += 1
        if self.has_inputs(task_set):
            self.supplied.add(task_set.number)

    @action
    def task_started(self, attempt: Attempt, backup: bool) -> None:
        """The driver launches a task whose inputs were computed, even if some are lost by now."""
        task_set, task = attempt.task_set, self.task_of(attempt)
        require(attempt.worker not in self.lost)
        require(all(len(self.computed[one.number]) >= one.size for one in task_set.reads))
        require(backup or not self.has_succeeded(task))
        within(self.started < self.attempts, "more attempts")
        if task_set.number >= self.submitted:
            self.stage_submitted(task_set)
        self.started += 1
        self.running.add(attempt)
        if backup:
            self.contested.add(task)

    @action
    def task_succeeded(self, attempt: Attempt) -> None:
        """An attempt ends well. Executors cache locations, so a later loss need not stop it."""
        task_set, task = attempt.task_set, self.task_of(attempt)
        require(attempt in self.running and attempt.worker not in self.lost)
        require(task_set.number in self.supplied or self.has_inputs(task_set))
        require(task in self.contested or not self.has_succeeded(task))
        self.running.remove(attempt)
        self.computed[task.stage].add(task.partition)
        if task_set.is_result:
            self.results.add(task)
        else:
            self.registered.add(task)
            self.outputs[task.stage].add(Output(task.partition, attempt.worker, task_set.number))

    @action
    def task_failed(self, attempt: Attempt) -> None:
        """An attempt raises, is killed, or loses its result."""
        require(attempt in self.running)
        self.running.remove(attempt)

    @action
    def commit_denied(self, attempt: Attempt) -> None:
        """An attempt ends because another one has the right to commit, which a lost one may."""
        task = self.task_of(attempt)
        require(task in self.contested or self.has_succeeded(task) or len(self.lost) > 0)
        self.task_failed(attempt)

    @action
    def fetch_failed(self, attempt: Attempt, source: Node) -> None:
        """An attempt cannot fetch an input, and the driver drops what the source had by then."""
        self.task_failed(attempt)
        self.fault_noticed()
        for stage in sorted(one.number for one in attempt.task_set.reads):
            self.drop(stage, source, attempt.task_set.number)

    @action
    def location_missing(self, attempt: Attempt) -> None:
        """An attempt misses an input, and nothing says which."""
        self.task_failed(attempt)
        self.fault_noticed()

    @action
    def executor_lost(self, worker: Node) -> None:
        """An executor dies or is released. The log says so several times."""
        self.fault_noticed()
        if worker not in self.lost and not self.shuffle_service:
            for stage in range(self.stages):
                self.drop(stage, worker, self.submitted)
        self.lost.add(worker)

    @action
    def fault_noticed(self) -> None:
        """A stage fails or is cancelled, or an executor is being lost."""
        self.registered.clear()

    @action
    def job_succeeded(self, stage: Stage) -> None:
        """The driver reports a job with this last stage as done."""
        require(len(self.computed[stage.number]) >= stage.size)

    def drop(self, stage: StageNumber, worker: Node, before: int) -> None:
        """Forget the outputs that earlier task sets left on an executor."""
        gone = {
            one for one in self.outputs[stage] if one.worker == worker and one.task_set < before
        }
        if gone:
            self.outputs[stage] -= gone

    def has_inputs(self, task_set: TaskSet) -> bool:
        """True if each partition that a task set reads has a location."""
        return all(
            len({one.partition for one in self.outputs[stage.number]}) >= stage.size
            for stage in task_set.reads
        )

    def has_succeeded(self, task: Task) -> bool:
        """True if the driver certainly counts a task as done."""
        return task in self.results or task in self.registered

    def task_of(self, attempt: Attempt) -> Task:
        """The task that an attempt executes."""
        return Task(attempt.task_set.stage, attempt.partition)

    # Lemmas. The promises are in invariants/batch.py.

    @invariant
    def outputs_can_be_fetched(self) -> bool:
        """Without a shuffle service, the driver counts on no output of a lost executor."""
        return self.shuffle_service or all(
            one.worker not in self.lost
            for stage in range(self.stages)
            for one in self.outputs[stage]
        )

    @witness
    def input_lost_under_a_task(self) -> bool:
        """An attempt runs although one of its inputs is gone."""
        return any(not self.has_inputs(one.task_set) for one in self.running)
