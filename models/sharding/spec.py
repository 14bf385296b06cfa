"""Hand-over of a range of keys while clients write.

Ranges are independent, so the spec has one. Clients may ask any node, and an owner may choose any
heir, however old their views of the ring are. Replicas are left out.
"""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Map,
    Node,
    OrderedNodes,
    between,
    deliver,
    durable,
    each,
    parameter,
    record,
    request,
    require,
    start,
    timeout,
    weak_fairness,
    within,
    witness,
)
from ..environment import CrashRestart, UnorderedNetwork

Epoch = Annotated[int, between(0, "max_moves")]
Data = Annotated[int, between(0, "max_writes")]  # The number of the latest write that it includes.


@record
class Transfer:
    """The range, on its way to the owner of `epoch`."""

    sender: Node
    to: Node
    epoch: Epoch
    data: Data


@record
class Taken:
    """The transfer of `epoch` is on the heir's disk."""

    sender: Node
    to: Node
    epoch: Epoch


class Sharding(UnorderedNetwork[Transfer | Taken], CrashRestart[Node]):
    """An owner stops serving, then sends its range until the heir has it."""

    nodes: OrderedNodes
    max_moves: int = parameter(2, at_least=1)
    max_writes: int = parameter(1, at_least=1)

    owns: Map[Node, bool] = durable(each(False))  # the node takes itself for the shard's owner
    serves: Map[Node, bool] = durable(each(False))  # It answers clients while it is up.
    epoch: Map[Node, Epoch] = durable(each(0))  # The latest hand-over that a node took part in.
    data: Map[Node, Data] = durable(each(0))  # the node's copy of the shard
    heir: Map[Node, Node | None] = durable(each(None))  # Set until the heir has answered.
    writes: Data = 0  # History: the acknowledged writes.

    @start
    def place(self) -> None:
        """The first node owns the range."""
        self.owns[min(self.nodes)] = True
        self.serves[min(self.nodes)] = True

    @request
    def write(self, node: Node) -> None:
        """The owner stores a write and acknowledges it."""
        require(self.up[node] and self.serves[node])
        within(self.writes < self.max_writes, "more writes")
        self.writes += 1
        self.data[node] = self.writes

    @request
    def give(self, node: Node, to: Node) -> None:
        """The owner gives the range up, on disk, and sends it."""
        require(self.up[node] and self.owns[node] and to != node)
        within(self.epoch[node] < self.max_moves, "more hand-overs")
        self.owns[node] = False
        self.stop_serving(node)
        self.epoch[node] += 1
        self.heir[node] = to
        self.offer(node)

    @timeout
    def give_again(self, node: Node) -> None:
        """The old owner has no answer, and sends the range again."""
        require(self.up[node] and self.heir[node] is not None)
        self.offer(node)

    @deliver
    def take(self, message: Transfer) -> None:
        """The heir stores a transfer if it is new, and answers in any case."""
        require(self.up[message.to])
        self.receive(message)
        if self.is_new(message):
            self.owns[message.to] = True
            self.serves[message.to] = True
            self.epoch[message.to] = message.epoch
            self.data[message.to] = message.data
            self.heir[message.to] = None
        self.send(Taken(message.to, message.sender, message.epoch))

    @deliver
    def release(self, message: Taken) -> None:
        """The old owner deletes its copy."""
        require(self.up[message.to])
        self.receive(message)
        if message.epoch == self.epoch[message.to]:
            self.heir[message.to] = None
            self.data[message.to] = 0
            self.serves[message.to] = False

    def offer(self, node: Node) -> None:
        """Send the range to the heir."""
        heir = self.heir[node]
        assert heir is not None
        self.send(Transfer(node, heir, self.epoch[node], self.data[node]))

    def stop_serving(self, node: Node) -> None:
        """Only the owner answers clients."""
        self.serves[node] = False

    def is_new(self, message: Transfer) -> bool:
        """Epochs tell a transfer from its late copies."""
        return message.epoch > self.epoch[message.to]

    # The promises are in invariants/sharding.py.

    @witness
    def write_travels(self) -> bool:
        """The last transfer carries a write."""
        return any(
            self.heir[n] is not None and self.epoch[n] == self.max_moves and self.data[n] > 0
            for n in self.nodes
        )

    messages_arrive = weak_fairness(deliver, each=True)
    nodes_retry = weak_fairness(give_again, per="node")
    nodes_restart = weak_fairness("restart_node", per="node")
