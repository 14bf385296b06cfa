from quorate.language import (
    Map, Node, OrderedNodes, deliver, each, invariant, parameter, record, request, require,
    step_property, timeout, volatile, within, witness,
)
from quorate.models.environment import CrashRestart, UnorderedNetwork


@record
class Row:
    version: int
    expires: int
    ended: bool


@record
class Copy:
    to: Node
    row: Row


@record
class Ack:
    sender: Node
    version: int


class Sessions(UnorderedNetwork[Copy | Ack], CrashRestart):
    """The life of one session, on a primary (the first store) and its backups. Version 0 is no session."""

    stores: OrderedNodes
    ttl: int = parameter(2, at_least=1)
    max_time: int = parameter(2, at_least=0)
    now: int = 0
    disk: Map[Node, Row] = each(Row(0, 0, False))
    memory: Map[Node, Row] = volatile(each(Row(0, 0, False)))
    acked: Map[Node, int] = each(0)  # in the primary's memory, by backup

    def primary(self) -> Node:
        return min(self.stores)

    def serves(self, store: Node) -> bool:
        return store == self.primary() and self.up[store]

    def valid(self, row: Row) -> bool:
        return row.version > 0 and not row.ended and self.now < row.expires

    def commit(self, store: Node, expires: int, ended: bool) -> None:
        row = Row(self.memory[store].version + 1, expires, ended)
        self.disk[store] = row
        self.memory[store] = row
        for backup in self.stores:
            if backup != store:
                self.send(Copy(backup, row))

    def recover(self, node: Node) -> None:
        self.memory[node] = self.disk[node]
        if node == self.primary():
            for backup in self.stores:
                self.acked[backup] = 0

    @request
    def login(self, store: Node) -> bool:
        require(self.serves(store))
        if self.memory[store].version > 0:
            return False
        self.commit(store, self.now + self.ttl, False)
        return True

    @request
    def touch(self, store: Node) -> bool:
        require(self.serves(store))
        if not self.valid(self.memory[store]):
            return False
        if self.now + self.ttl > self.memory[store].expires:
            self.commit(store, self.now + self.ttl, False)
        return True

    @request
    def logout(self, store: Node) -> bool:
        require(self.serves(store))
        row = self.memory[store]
        if row.version == 0 or row.ended:
            return False
        self.commit(store, row.expires, True)
        return True

    @request
    def lookup(self, store: Node) -> bool:
        require(self.up[store])
        return self.valid(self.memory[store])

    @timeout
    def sweep(self, store: Node) -> None:
        require(self.serves(store))
        row = self.memory[store]
        if row.version > 0 and not row.ended and not self.valid(row):
            self.commit(store, row.expires, True)

    @timeout
    def resync(self, store: Node) -> None:
        require(self.serves(store))
        for backup in self.stores:
            if backup != store and self.acked[backup] < self.memory[store].version:
                self.send(Copy(backup, self.memory[store]))

    @timeout
    def tick(self) -> None:
        within(self.now < self.max_time, "later times")
        self.now += 1

    @deliver
    def take_copy(self, store: Node, message: Copy) -> None:
        require(message in self.network)
        require(message.to == store and self.up[store])
        self.receive(message)
        if message.row.version > self.memory[store].version:
            self.disk[store] = message.row
            self.memory[store] = message.row
        self.send(Ack(store, self.memory[store].version))

    @deliver
    def take_ack(self, store: Node, message: Ack) -> None:
        require(message in self.network)
        require(self.serves(store))
        self.receive(message)
        self.acked[message.sender] = max(self.acked[message.sender], message.version)

    @invariant
    def acked_is_durable(self) -> bool:
        """A backup has on its disk what the primary no longer sends."""
        return all(self.acked[s] <= self.disk[s].version for s in self.stores)

    @invariant
    def backups_follow(self) -> bool:
        """A backup has the primary's row, or an older one."""
        first = self.disk[self.primary()]
        return all(self.disk[s] == first or self.disk[s].version < first.version for s in self.stores)

    @invariant
    def serves_what_is_durable(self) -> bool:
        """A running store answers from what its disk has."""
        return all(self.memory[s] == self.disk[s] for s in self.stores if self.up[s])

    @step_property
    def ended_for_good(self, after: "Sessions") -> bool:
        """No store takes back the end of a session."""
        return all(after.disk[s].ended for s in self.stores if self.disk[s].ended)

    @witness
    def renewed_and_ended_everywhere(self) -> bool:
        """Every store has seen the end of a renewed session."""
        return all(self.disk[s].ended and self.disk[s].version > 2 for s in self.stores)
