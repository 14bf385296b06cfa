"""Google's distributed cron (Site Reliability Engineering, chapter 24).

The leader logs the start and the end of each launch through Paxos, which is
one atomic log here. A new leader resolves open launches by looking their
precomputed names up in Borg. Borg refuses a name that it already has.
"""

from dataclasses import dataclass
from enum import IntEnum

from quorate.language import (
    Node, Nodes, action, deliver, each, flaw, invariant, parameter, require,
    step_property, timeout, within, witness,
)
from quorate.models.environment import UnorderedNetwork


class Progress(IntEnum):
    DUE = 0
    STARTED = 1
    FINISHED = 2


@dataclass(frozen=True, kw_only=True)
class Create:
    sender: Node
    name: str
    tick: int


@dataclass(frozen=True, kw_only=True)
class Lookup:
    sender: Node
    name: str
    tick: int


@dataclass(frozen=True, kw_only=True)
class Answer:
    to: Node
    tick: int
    exists: bool


class Cron(UnorderedNetwork[Create | Lookup | Answer]):
    replicas: Nodes
    ticks: int = parameter(2)
    max_terms: int = parameter(3)
    name_without_time: bool = flaw("a job's name in Borg omits the scheduled launch time")

    now: int = 0
    term: int = 0
    leader: Node | None = None
    journal: list[tuple[int, Progress]] = []
    working_on: dict[Node, int | None] = each(None)
    borg: dict[str, int] = {}

    def job_name(self, tick: int) -> str:
        return "payroll" if self.name_without_time else f"payroll-{tick}"

    def progress_of(self, tick: int) -> Progress:
        return dict(self.journal).get(tick, Progress.DUE)

    def unfinished(self) -> list[int]:
        return [t for t in range(1, self.now + 1) if self.progress_of(t) < Progress.FINISHED]

    @timeout
    def clock(self) -> None:
        within(self.now < self.ticks, "later launches")
        self.now += 1

    @timeout
    def take_over(self, replica: Node) -> None:
        require(replica != self.leader)
        within(self.term < self.max_terms, "more failovers")
        self.term += 1
        self.leader = replica
        self.working_on = dict.fromkeys(self.replicas)

    @action
    def launch(self, replica: Node) -> None:
        require(replica == self.leader and self.working_on[replica] is None)
        tick = min(self.unfinished(), default=None)
        require(tick is not None)
        self.working_on[replica] = tick
        name = self.job_name(tick)
        if self.progress_of(tick) == Progress.DUE:
            self.journal.append((tick, Progress.STARTED))
            self.send(Create(sender=replica, name=name, tick=tick))
        else:
            self.send(Lookup(sender=replica, name=name, tick=tick))

    @deliver
    def borg_serves(self, rpc: Create | Lookup) -> None:
        self.receive(rpc)
        if isinstance(rpc, Create):
            self.borg.setdefault(rpc.name, rpc.tick)
        self.send(Answer(to=rpc.sender, tick=rpc.tick, exists=rpc.name in self.borg))

    @deliver
    def answered(self, answer: Answer) -> None:
        self.receive(answer)
        me, tick = answer.to, answer.tick
        if self.working_on[me] != tick:
            return
        if answer.exists:
            self.journal.append((tick, Progress.FINISHED))
            self.working_on[me] = None
        else:
            self.send(Create(sender=me, name=self.job_name(tick), tick=tick))

    @invariant
    def launched_once(self) -> bool:
        """A launch that is logged as finished ran exactly once."""
        runs = list(self.borg.values())
        return all(runs.count(t) == 1 for t, p in self.journal if p is Progress.FINISHED)

    @step_property
    def append_only(self, after: "Cron") -> bool:
        return after.journal[: len(self.journal)] == self.journal

    @witness
    def survives_failover(self) -> bool:
        return self.term > 1 and self.now == self.ticks and not self.unfinished()
