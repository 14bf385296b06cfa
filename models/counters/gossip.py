"""Grow-only and PN counters: replicas count on their own, and merge by gossip."""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Map,
    Node,
    Nodes,
    between,
    crash,
    deliver,
    durable,
    each,
    parameter,
    record,
    request,
    require,
    restart,
    step_property,
    strong_fairness,
    timeout,
    weak_fairness,
    within,
    witness,
)
from ..environment import BoundedNetwork, CrashRestart, Incarnation, Incarnations

# Twice what is needed, so that counting double breaks a property and not a bound.
Count = Annotated[int, between(0, "2 * (max_increments + max_decrements)")]
Vector = Map[Node, Map[Incarnation, Count]]
"""A grow-only counter: an entry for each life of each replica."""


@record
class Gossip:
    """The whole payload of some replica."""

    to: Node
    p: Vector
    n: Vector


class GossipCounter(BoundedNetwork[Gossip], CrashRestart, Incarnations):
    """Each replica raises only its own entries, and a merge takes the maximum of each entry.

    Shapiro, Preguica, Baquero and Zawirski, 'A comprehensive study of Convergent and Commutative
    Replicated Data Types' (2011), section 3.1: the state-based PN-Counter, and with
    `max_decrements=0` the G-Counter. Unlike there, a replica may lose its disk.
    """

    replicas: Nodes
    max_increments: int = parameter(2, at_least=0)
    max_decrements: int = parameter(0, at_least=0)

    p: Map[Node, Vector] = durable(each(each(each(0))))  # the increments that a replica knows
    n: Map[Node, Vector] = durable(each(each(each(0))))  # and the decrements
    increments: Count = 0  # history: all that were made
    decrements: Count = 0  # decrements so far
    disks_lost: Annotated[int, between(0, "max_crashes")] = 0  # losses of a disk so far

    @request
    def increment(self, replica: Node) -> None:
        """A replica raises its own entry of P."""
        require(self.up[replica])
        within(self.increments < self.max_increments, "more increments")
        self.p[replica][replica][self.incarnation[replica]] += 1
        self.increments += 1

    @request
    def decrement(self, replica: Node) -> None:
        """A replica raises its own entry of N."""
        require(self.up[replica])
        within(self.decrements < self.max_decrements, "more decrements")
        self.n[replica][replica][self.incarnation[replica]] += 1
        self.decrements += 1

    def value(self, replica: Node) -> int:
        """The query: the sum of P less the sum of N."""
        return sum(
            self.p[replica][owner][life] - self.n[replica][owner][life]
            for owner in self.replicas
            for life in range(self.max_incarnation + 1)
        )

    @timeout
    def gossip(self, replica: Node, to: Node) -> None:
        """A replica sends its payload to another. It waits while `max_messages` are in flight."""
        require(self.up[replica] and replica != to)
        require(len(self.network) < self.max_messages)
        self.send(Gossip(to, self.p[replica], self.n[replica]))

    @deliver
    def merge(self, message: Gossip) -> None:
        """A replica takes the least upper bound of its payload and another."""
        self.receive(message)
        require(self.up[message.to])
        p, n = self.p[message.to], self.n[message.to]
        for owner in self.replicas:
            for life in range(self.max_incarnation + 1):
                p[owner][life] = self.join(p[owner][life], message.p[owner][life])
                n[owner][life] = self.join(n[owner][life], message.n[owner][life])

    def join(self, mine: int, theirs: int) -> int:
        """Merge one entry: commutative, associative and idempotent."""
        return max(mine, theirs)

    @crash
    def lose_disk(self, replica: Node) -> None:
        """A replica starts again empty. Others may know its old entries, so it takes new ones."""
        require(self.up[replica])
        within(self.crashes < self.max_crashes, "more crashes")
        self.reincarnate(replica)
        self.crashes += 1
        self.disks_lost += 1
        for owner in self.replicas:
            for life in range(self.max_incarnation + 1):
                self.p[replica][owner][life] = 0
                self.n[replica][owner][life] = 0

    gossip_goes_on = strong_fairness(gossip, each=True)  # strong: senders compete for the network
    messages_arrive = weak_fairness(merge, each=True)
    replicas_restart = weak_fairness(restart, each=True)

    def known(self, vectors: Map[Node, Vector]) -> int:
        """The sum of P or N if all replicas were merged now."""
        return sum(
            max(vectors[replica][owner][life] for replica in self.replicas)
            for owner in self.replicas
            for life in range(self.max_incarnation + 1)
        )

    def has_converged(self) -> bool:
        """All replicas have one payload, and its value counts all they knew."""
        return all(
            self.p[a] == self.p[b]
            and self.n[a] == self.n[b]
            and self.value(a) == self.known(self.p) - self.known(self.n)
            for a in self.replicas
            for b in self.replicas
        )

    # Lemmas. The promises are in invariants/counters.py.

    @step_property
    def monotonic(self, after: GossipCounter) -> bool:
        """An entry falls only with the loss of a disk."""
        return after.disks_lost > self.disks_lost or all(
            after.p[replica][owner][life] >= self.p[replica][owner][life]
            and after.n[replica][owner][life] >= self.n[replica][owner][life]
            for replica in self.replicas
            for owner in self.replicas
            for life in range(self.max_incarnation + 1)
        )

    @witness
    def diverged(self) -> bool:
        """Two replicas answer the query differently."""
        return any(self.value(a) != self.value(b) for a in self.replicas for b in self.replicas)

    @witness
    def all_counted(self) -> bool:
        """All updates were made, and every replica knows them."""
        updates = self.known(self.p) + self.known(self.n)
        return updates == self.max_increments + self.max_decrements and self.has_converged()
