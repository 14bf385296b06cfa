from dataclasses import dataclass

from quorate.language import (Node, Nodes, action, crash, deliver, each, invariant, parameter, request,
                              require, restart, timeout, within, witness)
from quorate.models.environment import UnorderedNetwork


@dataclass(frozen=True)
class Message:
    kind: str
    client: Node
    version: int
    until: int


class Metadata(UnorderedNetwork[Message]):
    """One file, whose version changes only when no client may have it cached. Time is in lease terms."""

    clients: Nodes
    max_version: int = parameter(1, at_least=1)
    max_time: int = parameter(0, at_least=0)
    max_crashes: int = parameter(1, at_least=0)
    now: int = 0
    version: int = 0
    pending: bool = False
    lease: dict[Node, int] = each(0)
    cached: dict[Node, int] = each(-1)
    cached_until: dict[Node, int] = each(0)
    floor: dict[Node, int] = each(0)
    up: bool = True
    crashes: int = 0

    def commit_if_free(self) -> None:
        if self.pending and all(self.lease[c] <= self.now for c in self.clients):
            self.version += 1
            self.pending = False
            for c in self.clients:
                self.lease[c] = 0

    @request
    def lookup(self, client: Node) -> None:
        require(self.up)
        if not self.pending:
            self.lease[client] = self.now + 1
            self.send(Message("grant", client, self.version, self.now + 1))

    @request
    def update(self) -> None:
        require(self.up)
        within(self.version < self.max_version, "more versions")
        if not self.pending:
            self.pending = True
            for c in self.clients:
                if self.lease[c] > self.now:
                    self.send(Message("recall", c, self.version, 0))
            self.commit_if_free()

    @deliver
    def at_client(self, message: Message) -> None:
        require(message in self.network and message.kind != "released")
        self.receive(message)
        c = message.client
        if message.kind == "recall":
            self.floor[c] = max(self.floor[c], message.version + 1)
            self.cached[c] = -1
            self.cached_until[c] = 0
            self.send(Message("released", c, message.version, 0))
        elif message.version >= self.floor[c]:
            self.cached[c] = message.version
            self.cached_until[c] = message.until

    @deliver
    def at_server(self, message: Message) -> None:
        require(message in self.network and self.up and message.kind == "released")
        self.receive(message)
        if message.version == self.version:
            self.lease[message.client] = 0

    @timeout
    def sweep(self) -> None:
        require(self.up and self.pending)
        self.commit_if_free()

    @action
    def checkpoint(self) -> None:
        require(self.up)

    @timeout
    def tick(self) -> None:
        within(self.now < self.max_time, "more time")
        self.now += 1

    @crash
    def crash_server(self) -> None:
        require(self.up)
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.up = False
        self.pending = False

    @restart
    def restart_server(self) -> None:
        require(not self.up)
        self.up = True

    @invariant
    def no_stale_cache(self) -> bool:
        return all(self.cached_until[c] <= self.now or self.cached[c] == self.version for c in self.clients)

    @invariant
    def caches_are_leased(self) -> bool:
        return all(self.cached_until[c] <= self.now or self.cached_until[c] <= self.lease[c] for c in self.clients)

    @witness
    def recalled_and_cached_again(self) -> bool:
        return any(self.floor[c] > 0 and self.cached[c] > 0 for c in self.clients)
