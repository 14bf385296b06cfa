"""A lock that nodes hand to each other; the node with the newest epoch holds it."""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Map,
    Node,
    Nodes,
    Set,
    Spec,
    action,
    between,
    choose,
    deliver,
    each,
    empty,
    parameter,
    record,
    require,
    start,
)

Epoch = Annotated[int, between(0, "epochs - 1")]


@record
class Transfer:
    """The holder to another node: the lock is yours, in this epoch."""

    epoch: Epoch
    to: Node


@record
class Locked:
    """A node to all who are interested: I hold the lock in this epoch."""

    epoch: Epoch
    node: Node


Message = Transfer | Locked


class DistributedLock(Spec):
    """The holder of a lock hands it to another node in a new epoch.

    The lock service of Hawblitzel et al., 'IronFleet: Proving Practical Distributed Systems
    Correct' (SOSP 2015), section 3. Messages may be delayed and duplicated; epochs identify the
    stale ones. The paper increments the epoch by one. Here only the order of epochs matters, so a
    holder may skip some. A lost transfer is one that is never received. Clients are left out.
    """

    nodes: Nodes
    epochs: int = parameter(3, at_least=1, at_most=15)

    held: Map[Node, bool] = each(False)  # true while the node holds the lock
    epoch: Map[Node, Epoch] = each(0)  # the last epoch in which it held the lock, or 0
    messages: Set[Message] = empty()  # all that were ever sent

    @start
    def first_holder(self) -> None:
        """One node begins with the lock, in the first epoch."""
        first = choose(self.nodes)
        self.held[first] = True
        self.messages.add(Locked(0, first))

    @action
    def grant(self, node: Node, to: Node, epoch: Epoch) -> None:
        """The holder hands the lock to another node, in a later epoch (HostGrant)."""
        require(self.held[node])
        require(to != node)
        require(self.may_grant(node, epoch))
        self.held[node] = False
        self.messages.add(Transfer(epoch, to))

    @deliver
    def accept(self, transfer: Transfer) -> None:
        """A node takes the lock, if the epoch is above its own, and says so (HostAccept)."""
        require(transfer in self.messages)
        require(self.is_fresh(transfer))
        self.held[transfer.to] = True
        self.epoch[transfer.to] = transfer.epoch
        self.messages.add(Locked(transfer.epoch, transfer.to))

    def may_grant(self, node: Node, epoch: int) -> bool:
        """Every grant starts a new epoch."""
        return epoch > self.epoch[node]

    def is_fresh(self, transfer: Transfer) -> bool:
        """The transfer is newer than the last epoch in which its receiver held the lock."""
        return transfer.epoch > self.epoch[transfer.to]
