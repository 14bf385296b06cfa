from dataclasses import dataclass

from quorate.language import (
    Map, Node, Nodes, Set, deliver, durable, each, empty, invariant, parameter, request, require,
    timeout, volatile, within, witness,
)
from quorate.models.environment import CrashRestart, UnorderedNetwork


@dataclass(frozen=True)
class Dot:
    item: int
    replica: Node
    number: int


@dataclass(frozen=True)
class Stamp:
    """The identity of an addition. A clock is the set of those that it covers."""

    replica: Node
    number: int


@dataclass(frozen=True)
class Gossip:
    to: Node
    dots: frozenset[Dot]
    seen: frozenset[Stamp]


class Shopping(UnorderedNetwork[Gossip], CrashRestart):
    """Replicas of a cart take additions and removals, and converge by anti-entropy."""

    replicas: Nodes
    items: int = parameter(1, at_least=1)
    max_adds: int = parameter(2, at_least=1)
    max_in_flight: int = parameter(1, at_least=1)
    snapshots: bool = parameter(True)
    dots: Map[Node, Set[Dot]] = volatile(each(empty()))
    seen: Map[Node, Set[Stamp]] = volatile(each(empty()))
    saved_dots: Map[Node, Set[Dot]] = durable(each(empty()))  # snapshot and journal together
    saved_seen: Map[Node, Set[Stamp]] = durable(each(empty()))
    journaled: Map[Node, bool] = durable(each(False))  # the journal is not empty
    added: Set[Dot] = empty()  # history
    removed: Set[Dot] = empty()  # history

    def save(self, replica: Node) -> None:
        if self.dots[replica] != self.saved_dots[replica] or self.seen[replica] != self.saved_seen[replica]:
            self.saved_dots[replica] = self.dots[replica]
            self.saved_seen[replica] = self.seen[replica]
            self.journaled[replica] = True

    def recover(self, node: Node) -> None:
        self.dots[node] = self.saved_dots[node]
        self.seen[node] = self.saved_seen[node]

    @request
    def add(self, replica: Node, item: int) -> None:
        require(0 <= item < self.items)
        require(self.up[replica])
        within(len(self.added) < self.max_adds, "more additions")
        number = 1 + sum(1 for stamp in self.seen[replica] if stamp.replica == replica)
        self.dots[replica].add(Dot(item, replica, number))
        self.seen[replica].add(Stamp(replica, number))
        self.added.add(Dot(item, replica, number))
        self.save(replica)

    @request
    def remove(self, replica: Node, item: int) -> None:
        require(0 <= item < self.items)
        require(self.up[replica])
        for dot in self.dots[replica]:
            if dot.item == item:
                self.dots[replica].remove(dot)
                self.removed.add(dot)
        self.save(replica)

    @timeout
    def gossip(self, replica: Node, peer: Node) -> None:
        require(self.up[replica] and peer != replica)
        within(len(self.network) < self.max_in_flight, "more messages in flight")
        self.send(Gossip(peer, frozenset(self.dots[replica]), frozenset(self.seen[replica])))

    @deliver
    def merge(self, message: Gossip) -> None:
        self.receive(message)
        me = message.to
        require(self.up[me])
        for dot in self.dots[me]:
            if dot not in message.dots and Stamp(dot.replica, dot.number) in message.seen:
                self.dots[me].remove(dot)
        for dot in message.dots:
            if Stamp(dot.replica, dot.number) not in self.seen[me]:
                self.dots[me].add(dot)
        for stamp in message.seen:
            self.seen[me].add(stamp)
        self.save(me)

    @timeout
    def compact(self, replica: Node) -> None:
        require(self.snapshots and self.up[replica])
        self.journaled[replica] = False

    @invariant
    def nothing_is_lost(self) -> bool:
        """A replica has every addition that it has seen, unless somebody removed it."""
        return all(
            dot in self.dots[replica] or dot in self.removed
            for replica in self.replicas for dot in self.added
            if self.up[replica] and (dot.replica == replica or Stamp(dot.replica, dot.number) in self.seen[replica])
        )

    @invariant
    def nothing_is_invented(self) -> bool:
        """All that is in a cart was added."""
        return all(dot in self.added for replica in self.replicas for dot in self.dots[replica])

    @invariant
    def stamps_are_unique(self) -> bool:
        """No two additions have one identity."""
        return all(a == b or a.replica != b.replica or a.number != b.number for a in self.added for b in self.added)

    @witness
    def converged(self) -> bool:
        """All replicas have the same cart, and it is not empty."""
        return all(len(self.dots[a]) > 0 and self.dots[a] == self.dots[b] for a in self.replicas for b in self.replicas)
