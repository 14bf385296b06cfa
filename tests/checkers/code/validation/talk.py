"""A small protocol on each of the networks: questions, answers, and some state to log."""

from __future__ import annotations

from typing import Annotated

from quorate.language import (
    Map,
    Node,
    Nodes,
    Seq,
    Set,
    Spec,
    action,
    at_most,
    between,
    choose,
    deliver,
    each,
    empty,
    record,
    request,
    require,
    timeout,
)
from quorate.models.environment import (
    BoundedNetwork,
    CountingNetwork,
    FifoNetwork,
    UnorderedNetwork,
)


@record
class Ask:
    sender: Node
    to: Node
    number: Annotated[int, between(0, 1)]


@record
class Done:
    sender: Node
    to: Node


class Talk(Spec):
    """Nodes ask each other, and mark what they like."""

    nodes: Nodes
    asked: Map[Node, Annotated[int, between(0, 2)]] = each(0)
    done: Set[Node] = empty()
    marks: Annotated[Seq[Node], at_most(2)] = empty()
    last: Node | None = None
    liked: Map[Node, Set[Node]] = each(empty())

    def post(self, message: Ask | Done) -> None:
        """Send a message to its receiver."""
        self.send(message)

    def fetch(self, message: Ask | Done) -> None:
        """Take a message that has arrived."""
        self.receive(message)

    @request
    def ask(self, node: Node, peer: Node) -> None:
        """A node asks another one."""
        require(node != peer and self.asked[node] < 2)
        self.asked[node] += 1
        self.post(Ask(node, peer, self.asked[node] % 2))

    @deliver
    def hear(self, message: Ask) -> None:
        """A question is answered."""
        self.fetch(message)
        self.last = message.to
        self.post(Done(message.to, message.sender))

    @deliver
    def finish(self, message: Done) -> None:
        """An answer arrives."""
        self.fetch(message)
        self.done.add(message.to)

    @action
    def mark(self, node: Node) -> None:
        """A node marks any."""
        require(len(self.marks) < 2)
        one = choose(self.nodes)
        self.marks.append(one)
        self.liked[node].add(one)
        self.last = node

    @timeout
    def forget(self, node: Node) -> None:
        """An answer is used up."""
        require(node in self.done)
        self.done = self.done - {node}
        self.liked[node] = self.liked[node] | {node}


class Unordered(Talk, UnorderedNetwork[Ask | Done]):
    """Over a set of messages."""


class Bounded(Talk, BoundedNetwork[Ask | Done]):
    """Over a set with little room."""


class Counting(Talk, CountingNetwork[Ask | Done]):
    """Over a bag."""


class Fifo(Talk, FifoNetwork[Ask | Done]):
    """Over channels."""

    def post(self, message: Ask | Done) -> None:
        """Send a message to its receiver."""
        self.send(message.sender, message.to, message)

    def fetch(self, message: Ask | Done) -> None:
        """Take a message that has arrived."""
        self.receive(message.sender, message.to, message)
