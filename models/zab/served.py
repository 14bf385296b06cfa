"""Zab as its disks and applications see it, for validating the event logs of real nodes."""

from __future__ import annotations

from typing import Annotated, NamedTuple

from ...language import (
    Map,
    Node,
    Nodes,
    Spec,
    action,
    between,
    each,
    is_quorum,
    parameter,
    request,
    require,
)

Epoch = Annotated[int, between(0, "max_epoch")]
Counter = Annotated[int, between(0, "max_counter")]


class Zxid(NamedTuple):
    """A transaction, and the history that ends in it."""

    epoch: Epoch
    counter: Counter


class Promise(NamedTuple):
    """The content of ACK-E. The greater one has the later history."""

    current_epoch: Epoch
    zxid: Zxid


class ZabServed(Spec):
    """Servers read each other's promises and acknowledgements, and a zxid stands for its history.

    Junqueira, Reed, Serafini (2011), section IV, with the step numbers of `zab`. Each epoch has one
    leader, so the histories form a tree, and the state does not grow with the transactions.
    Left out: messages, connections and the election, which only decide when a step happens; and
    the transactions' values, which the histories of clients show.
    """

    servers: Nodes
    max_epoch: int = parameter(2, at_least=1)
    max_counter: int = parameter(1, at_least=1)

    accepted_epoch: Map[Node, Epoch] = each(0)  # the last epoch that the server has promised
    current_epoch: Map[Node, Epoch] = each(0)  # the last epoch whose history it has taken
    saved: Map[Node, Zxid] = each(Zxid(0, 0))  # the history on the disk
    delivered: Map[Node, Zxid] = each(Zxid(0, 0))  # since the last restart

    promises: Map[Epoch, dict[Node, Promise]] = each({})
    leader: Map[Epoch, Node | None] = each(None)  # the leader of each epoch
    initial: Map[Epoch, Zxid] = each(Zxid(0, 0))
    history: Map[Epoch, Map[Epoch, Counter]] = each(each(0))  # its leader's, as counts by epoch
    acked: Map[Epoch, dict[Node, Zxid]] = each({})  # saved while that epoch was current

    @action
    def promise(self, server: Node, epoch: Epoch) -> None:
        """A server accepts a later epoch (f.1.2)."""
        require(epoch > self.accepted_epoch[server])
        self.accepted_epoch[server] = epoch
        self.promises[epoch][server] = Promise(self.current_epoch[server], self.saved[server])

    @action
    def lead(self, server: Node, zxid: Zxid) -> None:
        """The epoch's only leader selects the latest history of a quorum (l.1.2)."""
        epoch = self.accepted_epoch[server]
        require(self.leader[epoch] is None)
        require(self.is_latest(epoch, zxid))
        self.leader[epoch], self.initial[epoch] = server, zxid
        self.history[epoch] = self.history[zxid.epoch]
        self.history[epoch][zxid.epoch] = zxid.counter

    @action
    def save_history(self, server: Node, zxid: Zxid) -> None:
        """A server saves its leader's history. Within an epoch it never goes back (f.2.1)."""
        epoch = self.accepted_epoch[server]
        require(self.is_offered(epoch, zxid))
        require(self.current_epoch[server] < epoch or zxid > self.saved[server])
        self.save(server, zxid)

    @action
    def save_epoch(self, server: Node, epoch: Epoch) -> None:
        """A server that has saved the history saves the epoch, and acknowledges both (f.2.1)."""
        require(epoch == self.accepted_epoch[server])
        require(self.is_offered(epoch, self.saved[server]))
        self.current_epoch[server] = epoch
        self.save(server, self.saved[server])

    @request
    def broadcast(self, server: Node, zxid: Zxid) -> None:
        """A leader that a quorum has acknowledged proposes the next transaction (l.3.1)."""
        epoch = self.accepted_epoch[server]
        require(self.leader[epoch] == server)
        require(self.is_committed(epoch, self.initial[epoch]))
        require(zxid.epoch == epoch and zxid.counter == self.history[epoch][epoch] + 1)
        self.history[epoch][epoch] = zxid.counter

    @action
    def save_proposal(self, server: Node, zxid: Zxid) -> None:
        """A server saves the next proposal of its current epoch, and acknowledges it (f.3.2)."""
        require(zxid.epoch == self.current_epoch[server] == self.accepted_epoch[server])
        require(self.is_offered(zxid.epoch, zxid))
        require(self.follows(zxid, self.saved[server]))
        self.save(server, zxid)

    @action
    def deliver_next(self, server: Node, zxid: Zxid) -> None:
        """A server delivers the next committed transaction (f.2.2, f.3.3)."""
        require(self.follows(zxid, self.delivered[server]))
        require(self.is_committed(self.accepted_epoch[server], zxid))
        self.delivered[server] = zxid

    @action
    def restore(self, server: Node, zxid: Zxid) -> None:
        """A server delivers a snapshot of committed transactions."""
        require(zxid > self.delivered[server] and zxid.counter > 0)
        require(self.is_committed(self.accepted_epoch[server], zxid))
        self.delivered[server] = zxid

    @action
    def restart(self, server: Node) -> None:
        """The application of a restarted server begins with nothing."""
        self.delivered[server] = Zxid(0, 0)

    def save(self, server: Node, zxid: Zxid) -> None:
        """Save a history. It counts as acknowledged once the server has saved the epoch."""
        self.saved[server] = zxid
        if self.current_epoch[server] == self.accepted_epoch[server]:
            self.acked[self.current_epoch[server]][server] = zxid

    def is_latest(self, epoch: int, zxid: Zxid) -> bool:
        """The history is the latest that some quorum has reported for the epoch."""
        return any(
            best.zxid == zxid
            and is_quorum(
                {s for s, one in self.promises[epoch].items() if one <= best}, self.servers
            )
            for best in self.promises[epoch].values()
        )

    def has(self, epoch: int, zxid: Zxid) -> bool:
        """The history of the epoch's leader has the transaction."""
        return zxid == Zxid(0, 0) or 0 < zxid.counter <= self.history[epoch][zxid.epoch]

    def is_offered(self, epoch: int, zxid: Zxid) -> bool:
        """The epoch's leader has had this history."""
        return (
            self.leader[epoch] is not None and zxid >= self.initial[epoch] and self.has(epoch, zxid)
        )

    def is_committed(self, epoch: int, zxid: Zxid) -> bool:
        """A quorum has acknowledged the transaction in the epoch."""
        saved = {server for server, last in self.acked[epoch].items() if last >= zxid}
        return self.has(epoch, zxid) and is_quorum(saved, self.servers)

    def follows(self, zxid: Zxid, last: Zxid) -> bool:
        """The transaction comes directly after `last`."""
        if zxid.counter == 1:
            return last == self.initial[zxid.epoch]
        return last.epoch == zxid.epoch and last.counter + 1 == zxid.counter
