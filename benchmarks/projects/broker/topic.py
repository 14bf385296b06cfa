from dataclasses import dataclass

from quorate.language import (
    Node, Nodes, Seq, Set, crash, deliver, empty, invariant, parameter, request, require, restart,
    timeout, within, witness,
)
from quorate.models.environment import UnorderedNetwork


@dataclass(frozen=True)
class Delivery:
    to: Node
    offset: int
    key: int


@dataclass(frozen=True)
class Lease:
    offset: int
    holder: Node


class Topic(UnorderedNetwork[Delivery]):
    """A broker delivers every record to some consumer until one acknowledges it."""

    consumers: Nodes
    keys: int = parameter(2, at_least=1)
    max_crashes: int = parameter(1, at_least=0)
    running: bool = True
    crashes: int = 0
    log: Seq[int] = empty()  # the keys of the records; durable
    committed: int = 0  # durable
    acked: Set[int] = empty()  # above `committed`; durable
    leases: Set[Lease] = empty()  # lost in a crash
    processed: Set[int] = empty()  # the keys that consumers have dealt with

    def free(self, offset: int) -> bool:
        return offset not in self.acked and all(lease.offset != offset for lease in self.leases)

    @request
    def publish(self, key: int) -> int:
        """A producer publishes a record, perhaps again, and learns its offset."""
        require(0 <= key < self.keys)
        require(self.running)
        if key not in self.log:
            self.log.append(key)
        return self.log.index(key)

    @request
    def fetch(self, consumer: Node) -> None:
        require(self.running)
        for offset in range(self.committed, len(self.log)):
            if self.free(offset):
                self.leases.add(Lease(offset, consumer))
                self.send(Delivery(consumer, offset, self.log[offset]))
                return

    @deliver
    def consume(self, message: Delivery) -> None:
        """A consumer deals with a record and acknowledges it."""
        self.receive(message)
        require(self.running)
        self.processed.add(message.key)
        if message.offset >= self.committed:
            self.acked.add(message.offset)
            while self.committed in self.acked:
                self.acked.remove(self.committed)
                self.committed += 1
            self.leases = {lease for lease in self.leases if lease.offset != message.offset}

    @timeout
    def evict(self, consumer: Node) -> None:
        require(self.running)
        self.leases = {lease for lease in self.leases if lease.holder != consumer}

    @crash
    def kill(self) -> None:
        require(self.running)
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.running = False
        self.leases.clear()

    @restart
    def reopen(self) -> None:
        require(not self.running)
        self.running = True

    @invariant
    def stored_once(self) -> bool:
        """No key is in the log twice."""
        return len(set(self.log)) == len(self.log)

    @invariant
    def done_means_processed(self) -> bool:
        """The broker is done with exactly the records that a consumer has dealt with."""
        return all(
            (offset < self.committed or offset in self.acked) == (self.log[offset] in self.processed)
            for offset in range(len(self.log))
        )

    @invariant
    def one_holder(self) -> bool:
        """A record is leased to one consumer at most."""
        return all(a == b or a.offset != b.offset for a in self.leases for b in self.leases)

    @invariant
    def deliveries_are_stored(self) -> bool:
        """What was delivered is in the log, at its offset."""
        return all(m.offset < len(self.log) and self.log[m.offset] == m.key for m in self.network)

    @witness
    def all_consumed(self) -> bool:
        """The committed offset reaches the end."""
        return self.committed == self.keys
