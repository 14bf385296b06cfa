# Spark's OutputCommitCoordinator. Speculative attempts of a task race to move their
# output into place. SPARK-4879: with no arbiter, a late attempt deletes the winner's
# file and is killed before it renames its own.

from dataclasses import dataclass
from typing import Literal

import quorate.language as q
from quorate.models.environment import UnorderedNetwork

Status = Literal["running", "asking", "granted", "renaming", "exited"]


@dataclass(frozen=True)
class Rpc:
    task: q.Node
    attempt: int


@dataclass(frozen=True)
class AskPermission(Rpc):
    pass


@dataclass(frozen=True)
class Verdict(Rpc):
    allowed: bool


@dataclass(frozen=True)
class TaskEnd(Rpc):
    success: bool


class SparkCommit(UnorderedNetwork[Rpc]):
    tasks: q.Nodes
    max_attempts: int = q.parameter(2)
    uncoordinated: bool = q.flaw("every attempt may commit its output")

    attempts: dict[q.Node, list[Status]] = q.each([])
    authorized: dict[q.Node, int] = {}
    failed: dict[q.Node, set[int]] = {}
    succeeded: set[q.Node] = set()
    output: dict[q.Node, int] = {}

    def pick(self, task, *statuses):
        candidates = [i for i, s in enumerate(self.attempts[task]) if s in statuses]
        q.require(len(candidates) > 0)
        return q.choose(candidates)

    def leave(self, task, attempt, *, success=False):
        self.attempts[task][attempt] = "exited"
        self.send(TaskEnd(task, attempt, success))

    # ---- driver

    @q.action
    def launch(self, task: q.Node):
        q.require(task not in self.succeeded)
        q.within(len(self.attempts[task]) < self.max_attempts, "more attempts")
        self.attempts[task] += ["running"]

    @q.deliver
    def can_commit(self, msg: AskPermission):
        self.receive(msg)
        if msg.attempt in self.failed.get(msg.task, ()):
            allowed = False
        else:
            allowed = self.authorized.setdefault(msg.task, msg.attempt) == msg.attempt
        self.send(Verdict(msg.task, msg.attempt, allowed or self.uncoordinated))

    @q.deliver
    def task_completed(self, msg: TaskEnd):
        self.receive(msg)
        if msg.success:
            self.succeeded.add(msg.task)
            return
        self.failed.setdefault(msg.task, set()).add(msg.attempt)
        if self.authorized.get(msg.task) == msg.attempt:
            del self.authorized[msg.task]

    # ---- executors

    @q.action
    def finish_writing(self, task: q.Node):
        i = self.pick(task, "running")
        self.attempts[task][i] = "asking"
        self.send(AskPermission(task, i))

    @q.deliver
    def hear_verdict(self, msg: Verdict):
        self.receive(msg)
        mine = self.attempts[msg.task]
        if mine[msg.attempt] != "asking":
            pass
        elif msg.allowed:
            mine[msg.attempt] = "granted"
        else:
            self.leave(msg.task, msg.attempt)

    @q.action
    def delete_destination(self, task: q.Node):
        i = self.pick(task, "granted")
        self.output.pop(task, None)
        self.attempts[task][i] = "renaming"

    @q.action
    def rename(self, task: q.Node):
        i = self.pick(task, "renaming")
        self.output[task] = i
        self.leave(task, i, success=True)

    @q.crash
    def die(self, task: q.Node):
        self.leave(task, self.pick(task, "running", "asking", "granted", "renaming"))

    @q.invariant
    def no_missing_partition(self):
        """A task that the driver counts as done has its file."""
        return self.succeeded <= self.output.keys()

    @q.witness
    def retry_wins(self):
        return self.succeeded == set(self.tasks) and any(i > 0 for i in self.output.values())
