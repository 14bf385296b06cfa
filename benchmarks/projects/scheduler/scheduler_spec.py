from typing import Literal

from quorate.language import (
    Map, Node, OrderedNodes, action, deliver, each, invariant, parameter, record, request, require,
    step_property, timeout, volatile, witness,
)
from quorate.models.environment import CrashRestart, UnorderedNetwork


@record
class Task:
    state: Literal["unknown", "queued", "running", "done", "failed"]
    attempt: int
    worker: Node | None


@record
class Assign:
    to: Node
    attempt: int


@record
class Report:
    sender: Node
    attempt: int
    done: bool  # otherwise a heartbeat


class Scheduler(UnorderedNetwork[Assign | Report], CrashRestart):
    """The life of one task. The first machine is the coordinator, and the others are workers."""

    machines: OrderedNodes
    tries: int = parameter(2, at_least=1)
    task: Task = Task("unknown", 0, None)  # on the coordinator's disk
    alive: bool = False  # in the coordinator's memory
    seen: Map[Node, int] = each(0)  # on each worker's disk
    running: Map[Node, int] = volatile(each(0))
    launches: Map[Node, int] = each(0)  # how many jobs each worker has started

    def coordinates(self, machine: Node) -> bool:
        return machine == min(self.machines) and self.up[machine]

    def works(self, machine: Node) -> bool:
        return machine != min(self.machines) and self.up[machine]

    def recover(self, node: Node) -> None:
        if node == min(self.machines):
            self.alive = self.task.state == "running"

    @request
    def submit(self, machine: Node) -> None:
        require(self.coordinates(machine))
        if self.task.state == "unknown":
            self.task = Task("queued", 0, None)

    @request
    def poll(self, machine: Node, worker: Node) -> bool:
        require(self.coordinates(machine) and self.works(worker))
        if self.task.state != "queued":
            return False
        self.task = Task("running", self.task.attempt + 1, worker)
        self.alive = True
        self.send(Assign(worker, self.task.attempt))
        return True

    @timeout
    def reap(self, machine: Node) -> None:
        require(self.coordinates(machine))
        if self.task.state == "running" and not self.alive:
            if self.task.attempt < self.tries:
                self.task = Task("queued", self.task.attempt, None)
            else:
                self.task = Task("failed", self.task.attempt, None)
        self.alive = False

    @deliver
    def take_report(self, machine: Node, message: Report) -> None:
        require(message in self.network)
        require(self.coordinates(machine))
        self.receive(message)
        if self.task.state == "running" and self.task.attempt == message.attempt:
            self.alive = not message.done
            if message.done:
                self.task = Task("done", self.task.attempt, self.task.worker)

    @deliver
    def take_assign(self, machine: Node, message: Assign) -> None:
        require(message in self.network)
        require(message.to == machine and self.works(machine))
        self.receive(message)
        if message.attempt > self.seen[machine]:
            self.seen[machine] = message.attempt
            self.running[machine] = message.attempt
            self.launches[machine] += 1

    @timeout
    def heartbeat(self, machine: Node) -> None:
        require(self.works(machine) and self.running[machine] > 0)
        self.send(Report(machine, self.running[machine], False))

    @action
    def finish(self, machine: Node) -> None:
        require(self.works(machine) and self.running[machine] > 0)
        self.send(Report(machine, self.running[machine], True))
        self.running[machine] = 0

    @invariant
    def one_launch_per_attempt(self) -> bool:
        """No more jobs were started than attempts were made, and those are limited."""
        return sum(self.launches[m] for m in self.machines) <= self.task.attempt <= self.tries

    @invariant
    def one_worker_per_attempt(self) -> bool:
        """Two workers never accept the same attempt."""
        return all(a == b or self.seen[a] == 0 or self.seen[a] != self.seen[b] for a in self.machines for b in self.machines)

    @invariant
    def done_was_run(self) -> bool:
        """The attempt on record for a finished task was run to its end by the worker on record."""
        return self.task.state != "done" or any(
            m == self.task.worker and self.seen[m] == self.task.attempt and self.running[m] == 0 for m in self.machines
        )

    @step_property
    def outcome_is_final(self, after: "Scheduler") -> bool:
        """A task that is done or has failed stays so."""
        return self.task.state not in ("done", "failed") or after.task == self.task

    @witness
    def done_on_retry(self) -> bool:
        """A later attempt succeeds."""
        return self.task.state == "done" and self.task.attempt > 1
