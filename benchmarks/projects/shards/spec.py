from dataclasses import dataclass

from quorate.language import (
    Map, Node, Nodes, choose, crash, deliver, each, invariant, parameter,
    request, require, restart, start, timeout, within, witness,
)
from quorate.models.environment import CrashRestart, UnorderedNetwork


@dataclass(frozen=True)
class Handoff:
    to: Node
    epoch: int
    target: Node


@dataclass(frozen=True)
class Install:
    to: Node
    epoch: int
    value: int


@dataclass(frozen=True)
class Installed:
    epoch: int


@dataclass(frozen=True)
class Drop:
    to: Node
    epoch: int


class Shards(UnorderedNetwork[Handoff | Install | Installed | Drop], CrashRestart):
    """One shard with one key moves between servers."""

    servers: Nodes
    max_epoch: int = parameter(2, at_least=1)
    max_value: int = parameter(1, at_least=1)

    owner: Node
    target: Node | None = None
    epoch: int = 0
    master_up: bool = True
    phase: Map[Node, str] = each("absent")
    seen: Map[Node, int] = each(0)  # the epoch of the server's phase
    value: Map[Node, int] = each(0)
    latest: int = 0  # the last value whose put was accepted

    @start
    def place(self) -> None:
        self.owner = choose(self.servers)
        self.phase[self.owner] = "serving"

    def push(self) -> None:
        if self.target is not None:
            self.send(Handoff(self.owner, self.epoch, self.target))

    @request
    def put(self, server: Node, value: int) -> bool:
        require(1 <= value <= self.max_value)
        require(self.up[server])
        if self.phase[server] != "serving":
            return False
        self.value[server] = value
        self.latest = value
        return True

    @request
    def move(self, server: Node) -> bool:
        require(self.master_up)
        if self.target is not None or self.owner == server:
            return False
        within(self.epoch < self.max_epoch, "more moves")
        self.epoch += 1
        self.target = server
        self.push()
        return True

    @timeout
    def retry(self) -> None:
        require(self.master_up and self.target is not None)
        self.push()

    @deliver
    def on_handoff(self, message: Handoff) -> None:
        require(message in self.network)
        require(self.up[message.to])
        self.receive(message)
        server = message.to
        if self.phase[server] == "serving" and message.epoch > self.seen[server]:
            self.phase[server] = "frozen"
            self.seen[server] = message.epoch
        if self.phase[server] == "frozen" and self.seen[server] == message.epoch:
            self.send(Install(message.target, message.epoch, self.value[server]))

    @deliver
    def on_install(self, message: Install) -> None:
        require(message in self.network)
        require(self.up[message.to])
        self.receive(message)
        if message.epoch > self.seen[message.to]:
            self.phase[message.to] = "serving"
            self.seen[message.to] = message.epoch
            self.value[message.to] = message.value
        self.send(Installed(message.epoch))

    @deliver
    def on_installed(self, message: Installed) -> None:
        require(message in self.network)
        require(self.master_up)
        self.receive(message)
        if self.target is not None and message.epoch == self.epoch:
            self.send(Drop(self.owner, self.epoch))
            self.owner = self.target
            self.target = None

    @deliver
    def on_drop(self, message: Drop) -> None:
        require(message in self.network)
        require(self.up[message.to])
        self.receive(message)
        if self.phase[message.to] == "frozen" and self.seen[message.to] == message.epoch:
            self.phase[message.to] = "absent"
            self.value[message.to] = 0

    @crash
    def crash_master(self) -> None:
        require(self.master_up)
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.master_up = False

    @restart
    def restart_master(self) -> None:
        require(not self.master_up)
        self.master_up = True
        self.push()

    @invariant
    def one_server(self) -> bool:
        """At most one server serves the shard."""
        return sum(1 for s in self.servers if self.phase[s] == "serving") <= 1

    @invariant
    def no_write_lost(self) -> bool:
        """Whoever serves the shard has the last accepted value."""
        return all(self.value[s] == self.latest for s in self.servers if self.phase[s] == "serving")

    @invariant
    def owner_has_shard(self) -> bool:
        """The master's owner has the shard, and serves it unless it is moving."""
        phase = self.phase[self.owner]
        return phase == "serving" or (phase == "frozen" and self.target is not None)

    @witness
    def moves_finish(self) -> bool:
        """All moves are complete, with a value."""
        return self.epoch == self.max_epoch and self.target is None and self.latest > 0
