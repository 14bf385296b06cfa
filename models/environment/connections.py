"""Connections that open, close, and lose the messages that are under way."""

from __future__ import annotations

from typing import Annotated, Generic, TypeVar

from ...language import Map, Seq, Set, Spec, at_most, drop, each, empty, parameter, require, within
from .nodes import N

M = TypeVar("M")


class Connections(Spec, Generic[M, N]):
    """Connections as in TCP, at most one between two nodes. Messages arrive in order, without gaps.

    Both ends learn of a close in the same step, and no message reaches a later connection. With
    `breaking`, a connection may close at any time. Call `close_all` in your crash steps.

    A step cannot send while `capacity` messages are in flight. Quorate reports that as a bound. If
    real senders wait too, set `senders_wait`, or write `require(self.has_room(...))` in the step.
    """

    breaking: bool = parameter(True)  # a connection may break
    capacity: int = parameter(2, at_least=1)
    senders_wait: bool = parameter(False)

    peers: Map[N, Set[N]] = each(empty())  # the other ends of a node's open connections
    # the messages in flight from each node to each other
    channels: Map[N, Map[N, Annotated[Seq[M], at_most("capacity")]]] = each(each(empty()))

    def open(self, node: N, peer: N) -> None:
        """Connect two nodes; not possible if they are connected."""
        require(node != peer and peer not in self.peers[node])
        self.peers[node].add(peer)
        self.peers[peer].add(node)

    def close(self, node: N, peer: N) -> None:
        """Close the connection of two nodes, if there is one, and lose its messages."""
        self.peers[node].discard(peer)
        self.peers[peer].discard(node)
        self.channels[node][peer].clear()
        self.channels[peer][node].clear()

    def close_all(self, node: N) -> None:
        """Close every connection of a node."""
        for peer in self.peers[node]:
            self.peers[peer].discard(node)
        for peer in self.peers[node]:
            self.channels[peer][node].clear()
        for peer in self.peers[node]:
            self.channels[node][peer].clear()
        self.peers[node].clear()

    def has_room(self, sender: N, to: N) -> bool:
        """Another message can be sent without waiting."""
        return len(self.channels[sender][to]) < self.capacity

    def send(self, sender: N, to: N, message: M) -> None:
        """Send a message; not possible without room. Without a connection it is lost."""
        if to in self.peers[sender]:
            self.wait_for_room(sender, {to})
            self.channels[sender][to].append(message)

    def send_all(self, sender: N, receivers: Set[N], message: M) -> None:
        """Send a message to several nodes. Unlike a loop over `send`, this keeps symmetry."""
        self.wait_for_room(sender, receivers)
        for to in receivers & self.peers[sender]:
            self.channels[sender][to].append(message)

    def send_each(self, sender: N, messages: dict[N, M]) -> None:
        """Send each of several nodes its own message."""
        self.wait_for_room(sender, set(messages))
        for to in self.peers[sender]:
            if to in messages:
                self.channels[sender][to].append(messages[to])

    def wait_for_room(self, sender: N, receivers: Set[N]) -> None:
        """Disable the step unless all these connections have room."""
        if self.senders_wait:
            require(all(self.has_room(sender, to) for to in receivers))
        within(all(self.has_room(sender, to) for to in receivers), "more messages on a connection")

    def receive(self, sender: N, to: N, message: M) -> None:
        """Take the oldest message from `sender`; not possible unless it is `message`."""
        # With this guard first, engines try the messages under way and not all that could be.
        require(message in self.channels[sender][to])
        require(self.channels[sender][to][0] == message)
        self.channels[sender][to].pop(0)

    def broken(self, node: N, peer: N) -> None:
        """Let both ends react to `break_connection`. Does nothing by default."""

    @drop
    def break_connection(self, node: N, peer: N) -> None:
        """A connection breaks."""
        require(self.breaking)
        require(peer in self.peers[node])
        self.close(node, peer)
        self.broken(node, peer)
