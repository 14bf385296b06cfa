"""Chain replication (van Renesse and Schneider, OSDI 2004)."""
from typing import Optional

from quorate.language import (
    Node, Nodes, Spec, action, choose, crash, deliver, each, flaw,
    invariant, parameter, request, require, within, witness,
)


class Chain(Spec):
    servers: Nodes
    max_writes: int = parameter(3)
    no_resend: bool = flaw("the Sent list is not replayed to a new successor")

    chain: list[Node] = []
    started: bool = False
    hist: dict[Node, list[int]] = each([])
    sent: dict[Node, list[int]] = each([])
    inbox: dict[Node, list[int]] = each([])
    writes: int = 0

    def successor(self, s: Node) -> Optional[Node]:
        i = self.chain.index(s)
        return self.chain[i + 1] if i + 1 < len(self.chain) else None

    def apply_update(self, s, update):
        self.hist[s].append(update)
        if (nxt := self.successor(s)) is not None:
            self.sent[s].append(update)
            self.inbox[nxt].append(update)

    @action
    def configure(self) -> None:
        require(not self.started)
        while len(self.chain) < len(self.servers):
            self.chain.append(choose(set(self.servers) - set(self.chain)))
        self.started = True

    @request
    def write(self) -> None:
        require(self.started)
        within(self.writes < self.max_writes, "more writes")
        self.writes += 1
        self.apply_update(self.chain[0], self.writes)

    @deliver
    def forward(self, s: Node) -> None:
        require(s in self.chain and self.inbox[s])
        self.apply_update(s, self.inbox[s].pop(0))

    @deliver
    def ack(self, s: Node) -> None:
        require(s in self.chain[:-1] and self.sent[s])
        oldest, *rest = self.sent[s]
        require(oldest in self.hist[self.chain[-1]])
        self.sent[s] = rest

    @crash
    def fail(self, s: Node) -> None:
        """A server halts, and the master splices it out."""
        require(s in self.chain and len(self.chain) > 1)
        i, nxt = self.chain.index(s), self.successor(s)
        del self.chain[i]
        self.hist[s], self.sent[s], self.inbox[s] = [], [], []
        if nxt is None:
            self.sent[self.chain[-1]].clear()
            return
        self.inbox[nxt].clear()
        if i > 0 and not self.no_resend:
            prev = self.chain[i - 1]
            self.inbox[nxt].extend(u for u in self.sent[prev] if u not in self.hist[nxt])

    @invariant
    def update_propagation(self) -> bool:
        return all(
            self.hist[a][:len(self.hist[b])] == self.hist[b]
            for a, b in zip(self.chain, self.chain[1:])
        )

    @witness
    def all_committed(self) -> bool:
        return bool(self.chain) and len(self.hist[self.chain[-1]]) == self.max_writes
