"""A counter on one server, which clients raise by read, modify and conditional write."""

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
    timeout,
    weak_fairness,
    within,
    witness,
)
from ..environment import CrashRestart, UnorderedNetwork

Serial = Annotated[int, between(0, "max_increments")]
# One more than all increments, so that counting too many breaks a property and not a bound.
Count = Annotated[int, between(0, "len(clients) * max_increments + 1")]


@record
class Read:
    """A client asks for the value."""

    sender: Node


@record
class Value:
    """The answer to a Read, and to a Write that came too late."""

    to: Node
    value: Count


@record
class Write:
    """A client asks to store `seen + 1`, if the value is still `seen`."""

    sender: Node
    serial: Serial
    seen: Count


@record
class Written:
    """The client's increment with this serial number has stored `value`."""

    to: Node
    serial: Serial
    value: Count


class SharedCounter(UnorderedNetwork[Read | Value | Write | Written], CrashRestart):
    """Clients increment a register by compare-and-set, exactly once although they retry.

    The comparison prevents the lost update (Berenson et al., 1995, P4). Serial numbers and stored
    answers filter retries (Ongaro, 2014, section 6.3). The server is not replicated, and never
    forgets a client.
    """

    clients: Nodes
    max_increments: int = parameter(1, at_least=1)  # of each client

    server_up: bool = True  # the server is running
    value: Count = durable(0)  # the counter
    applied: Map[Node, Serial] = durable(each(0))  # the server's last write for each client
    answer: Map[Node, Count] = durable(each(0))  # and the value that it stored
    begun: Map[Node, Serial] = durable(each(0))  # increments, at their client
    finished: Map[Node, Serial] = durable(each(0))  # each client's last request that was answered
    result: Map[Node, Count] = durable(each(0))  # of the last finished increment

    @request
    def increment(self, client: Node) -> None:
        """A client logs its next increment, and reads."""
        require(self.up[client] and not self.busy(client))
        within(self.begun[client] < self.max_increments, "more increments")
        self.begun[client] += 1
        self.send(Read(client))

    @deliver
    def read(self, message: Read) -> None:
        """The server reports the value."""
        self.receive(message)
        require(self.server_up)
        self.send(Value(message.sender, self.value))

    @deliver
    def modify(self, message: Value) -> None:
        """A client asks to replace the value that it has seen, however old that is."""
        self.receive(message)
        require(self.up[message.to])
        if self.busy(message.to):
            self.send(Write(message.to, self.begun[message.to], message.value))

    @deliver
    def write(self, message: Write) -> None:
        """The server stores value and serial number in one write, or refuses, or answers again."""
        self.receive(message)
        require(self.server_up)
        client = message.sender
        if not self.is_retry(message):
            if self.conflicts(message):
                self.send(Value(client, self.value))
                return
            self.value = message.seen + 1
            self.applied[client] = message.serial
            self.answer[client] = self.value
        self.send(Written(client, self.applied[client], self.answer[client]))

    @deliver
    def finish(self, message: Written) -> None:
        """A client logs that its increment is done."""
        self.receive(message)
        require(self.up[message.to])
        if message.serial > self.finished[message.to]:
            self.finished[message.to] = message.serial
            self.result[message.to] = message.value

    @timeout
    def retry(self, client: Node) -> None:
        """A client without an answer reads again."""
        require(self.up[client] and self.busy(client))
        self.send(Read(client))

    @crash
    def crash_server(self) -> None:
        """The server stops."""
        require(self.server_up)
        within(self.crashes < self.max_crashes, "more crashes")
        self.crashes += 1
        self.server_up = False

    @restart
    def restart_server(self) -> None:
        """The server recovers from its log."""
        require(not self.server_up and not self.crash_stop)
        self.server_up = True

    def busy(self, client: Node) -> bool:
        """The client has an unfinished increment."""
        return self.begun[client] > self.finished[client]

    def is_retry(self, message: Write) -> bool:
        """The server has applied this increment."""
        return message.serial <= self.applied[message.sender]

    def conflicts(self, message: Write) -> bool:
        """The value has changed since the client read it."""
        return message.seen != self.value

    sites_run = weak_fairness(retry, restart, each=True)
    messages_arrive = weak_fairness(deliver, each=True)

    # Lemmas. The promises are in invariants/counters.py.

    @step_property
    def stays_finished(self, after: SharedCounter) -> bool:
        """A late answer reopens no increment."""
        return all(after.finished[c] >= self.finished[c] for c in self.clients)

    @witness
    def all_counted(self) -> bool:
        """All clients have finished all their increments."""
        return all(self.finished[c] == self.max_increments for c in self.clients)

    @witness
    def raced(self) -> bool:
        """A write is under way that would undo another."""
        return any(
            isinstance(m, Write) and self.conflicts(m) and not self.is_retry(m)
            for m in self.network
        )

    @witness
    def repeated(self) -> bool:
        """A write is under way that only its serial number shows to be a retry."""
        return any(
            isinstance(m, Write) and self.is_retry(m) and not self.conflicts(m)
            for m in self.network
        )
