"""Reconfiguration of the Delos VirtualLog (Balakrishnan et al., OSDI 2020).

The log is a chain of loglets. To extend it, a client seals the last loglet,
learns its tail, and writes the new chain to the MetaStore with compare-and-set.
Each client appends one entry: its own identity.
"""

from dataclasses import dataclass

from quorate.language import (Node, Nodes, action, deliver, each, flaw, invariant, parameter,
                              request, require, step_property, timeout, within, witness)
from quorate.models.environment import UnorderedNetwork

Chain = tuple[int, ...]  # the virtual position at which each loglet starts


@dataclass(frozen=True)
class Rpc:
    client: Node


@dataclass(frozen=True)
class Append(Rpc):
    loglet: int


@dataclass(frozen=True)
class AppendReply(Rpc):
    offset: int | None  # None: sealed


@dataclass(frozen=True)
class Seal(Rpc):
    loglet: int


@dataclass(frozen=True)
class Tail(Rpc):
    length: int


@dataclass(frozen=True)
class Install(Rpc):
    chain: Chain


class VirtualLog(UnorderedNetwork[Rpc]):
    clients: Nodes
    max_loglets: int = parameter(3)
    skip_seal: bool = flaw("the old loglet's tail is read without sealing it")

    chain: Chain = (0,)
    loglets: list[list[Node]] = [[]]
    sealed: frozenset[int] = frozenset()
    cached: dict[Node, Chain] = each((0,))
    position: dict[Node, int] = {}

    def idle(self, client: Node) -> bool:
        return client not in {rpc.client for rpc in self.network}

    def entries(self):
        """Yield (virtual position, entry), as a reader with the latest chain sees them."""
        for i, (start, loglet) in enumerate(zip(self.chain, self.loglets)):
            length = self.chain[i + 1] - start if i + 1 < len(self.chain) else None
            yield from enumerate(loglet[:length], start)

    @request
    def append(self, client: Node) -> None:
        require(self.idle(client) and client not in self.position)
        self.send(Append(client, loglet=len(self.cached[client]) - 1))

    @deliver
    def on_append(self, rpc: Append) -> None:
        self.receive(rpc)
        offset = None
        if rpc.loglet not in self.sealed:
            offset = len(self.loglets[rpc.loglet])
            self.loglets[rpc.loglet].append(rpc.client)
        self.send(AppendReply(rpc.client, offset))

    @deliver
    def on_reply(self, rpc: AppendReply) -> None:
        self.receive(rpc)
        if rpc.offset is not None:
            self.position[rpc.client] = self.cached[rpc.client][-1] + rpc.offset

    @action
    def refresh(self, client: Node) -> None:
        require(self.idle(client) and self.cached[client] != self.chain)
        self.cached[client] = self.chain

    @timeout
    def reconfigure(self, client: Node) -> None:
        require(self.idle(client))
        version = len(self.cached[client])
        within(version < self.max_loglets, "more loglets")
        self.send(Seal(client, version - 1))

    @deliver
    def on_seal(self, rpc: Seal) -> None:
        self.receive(rpc)
        if not self.skip_seal:
            self.sealed |= {rpc.loglet}
        self.send(Tail(rpc.client, len(self.loglets[rpc.loglet])))

    @deliver
    def on_tail(self, rpc: Tail) -> None:
        self.receive(rpc)
        old = self.cached[rpc.client]
        self.send(Install(rpc.client, (*old, old[-1] + rpc.length)))

    @deliver
    def on_install(self, rpc: Install) -> None:
        self.receive(rpc)
        if rpc.chain[:-1] == self.chain:
            self.chain = rpc.chain
            self.loglets.append([])

    @invariant
    def appends_are_readable(self) -> bool:
        log = dict(self.entries())
        return all(log.get(at) == client for client, at in self.position.items())

    @step_property
    def chain_only_grows(self, after) -> bool:
        return after.chain[: len(self.chain)] == self.chain

    @witness
    def spans_loglets(self) -> bool:
        return len(self.position) >= 2 and sum(1 for loglet in self.loglets if loglet) >= 2
