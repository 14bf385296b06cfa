"""Peers notice that a node has forgotten what it told them, and it rejoins without a loss."""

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
    each,
    empty,
    parameter,
    require,
    within,
    witness,
)

Term = Annotated[int, between(0, "max_term")]
Length = Annotated[int, between(0, "max_entries")]
Run = Annotated[int, between(0, "max_stops")]
Writes = Annotated[int, between(0, "max_term + 2 * max_entries")]


class RestoredNode(Spec):
    """A node tells its peers a mark: its run, and the number of writes to its folder.

    This is the rule of `runtime/node/marks.py` and `rejoining.py`, around a store whose elections
    and appends are single steps of two nodes. Two are a majority, so there are at most three nodes.
    Marks are kept only of the node that is copied, and count from the copy, which has all earlier
    ones. A copy of the initial state is an empty folder. Left out: partitions, since a peer that
    is out of reach tells as little as one that is down.
    """

    nodes: Nodes
    max_term: int = parameter(2, at_least=1)
    max_entries: int = parameter(1, at_least=1)
    max_stops: int = parameter(2, at_least=1)

    up: Map[Node, bool] = each(True)  # the node's process runs
    leads: Map[Node, bool] = each(False)  # it has won the election of its term
    term: Map[Node, Term] = each(0)  # the latest term in which it has voted or followed
    length: Map[Node, Length] = each(0)  # the entries of its log
    stops: Run = 0  # stops so far

    copied: Node | None = None  # the node whose folder was copied
    copied_term: Term = 0  # its term in the copy
    copied_length: Length = 0  # and its entries
    is_restored: bool = False  # the copy has replaced the folder

    run: Run = 0  # the id of the copied node's run, which is never used again
    last_write: Map[Run, Writes] = each(0)  # in its folder: the last write of each run
    is_barred: bool = False  # in its folder: it was told that it has forgotten
    heard_run: Map[Node, Run] = each(0)  # in each peer's folder: the run of the last mark
    heard_writes: Map[Node, Writes] = each(0)  # and its number of writes

    acknowledged: Length = 0  # history: the entries that clients were told of
    is_write_lost: bool = False  # history: a majority has taken a log that lacks one of them
    witnesses: Set[Node] = empty()  # history: the peers that heard of a write which the copy lacks
    was_noticeable: bool = False  # history: the restored node has run together with one of them
    acted_unnoticed: bool = False  # history: it took part before that
    has_rejoined: bool = False  # history: it has come back

    # The store

    def takes_part(self, node: Node) -> bool:
        """The node votes, follows, and reports health."""
        return self.up[node] and not (node == self.copied and self.is_barred)

    @action
    def time_out(self, node: Node) -> None:
        """A node begins an election that nobody hears of. That is a write to its folder."""
        require(self.takes_part(node))
        within(self.term[node] < self.max_term, "more terms")
        self.store(node, self.term[node] + 1, self.length[node])

    @action
    def elect(self, candidate: Node, voter: Node) -> None:
        """A candidate gets the vote of a node whose log is no longer than its own."""
        require(self.term[voter] <= self.term[candidate])
        require(self.length[voter] <= self.length[candidate])
        require(self.can_talk(candidate, voter))
        within(self.term[candidate] < self.max_term, "more terms")
        self.store(candidate, self.term[candidate] + 1, self.length[candidate])
        self.store(voter, self.term[candidate], self.length[voter])
        self.leads[candidate] = True
        self.exchange_marks(candidate, voter)

    @action
    def append(self, leader: Node, follower: Node) -> None:
        """A leader and a follower store a new entry, and its client is told."""
        require(self.can_lead(leader, follower))
        within(self.acknowledged < self.max_entries, "more entries")
        self.store(leader, self.term[leader], self.length[leader] + 1)
        self.acknowledged += 1
        self.follow(leader, follower)

    @action
    def replicate(self, leader: Node, follower: Node) -> None:
        """A follower takes the leader's term and log."""
        require(self.can_lead(leader, follower))
        self.follow(leader, follower)

    def follow(self, leader: Node, follower: Node) -> None:
        """Copy the leader's term and log."""
        self.store(follower, self.term[leader], self.length[leader])
        self.exchange_marks(leader, follower)
        if self.length[leader] < self.acknowledged:
            self.is_write_lost = True

    def can_talk(self, node: Node, peer: Node) -> bool:
        """Both nodes take part."""
        return node != peer and self.takes_part(node) and self.takes_part(peer)

    def can_lead(self, leader: Node, follower: Node) -> bool:
        """The follower would accept the leader's entries."""
        is_current = self.leads[leader] and self.term[follower] <= self.term[leader]
        return is_current and self.can_talk(leader, follower)

    def store(self, node: Node, term: int, length: int) -> None:
        """Write to a node's folder, if anything changes."""
        if node == self.copied and (term != self.term[node] or length != self.length[node]):
            within(self.writes() < self.max_term + 2 * self.max_entries, "more writes")
            self.last_write[self.run] = self.writes() + 1
        if term > self.term[node]:
            self.leads[node] = False
        self.term[node] = term
        self.length[node] = length

    # Marks

    def writes(self) -> int:
        """The number of writes in the copied node's folder."""
        return max(self.last_write.values(), default=0)

    def exchange_marks(self, node: Node, peer: Node) -> None:
        """A mark travels ahead of the messages that depend on it."""
        if node == self.copied:
            self.hear(peer)
        if peer == self.copied:
            self.hear(node)

    def store_mark(self, peer: Node) -> None:
        """A peer stores the mark of the copied node's last write."""
        self.heard_writes[peer] = self.writes()
        self.heard_run[peer] = min(
            run for run in range(self.max_stops + 1) if self.last_write[run] == self.writes()
        )

    def hear(self, peer: Node) -> None:
        """A peer gets a message of the copied node."""
        self.store_mark(peer)
        if not self.is_restored and self.writes() > 0:
            self.witnesses.add(peer)
        if self.has_forgotten() and not self.was_noticeable:
            self.acted_unnoticed = True

    def has_mark_of(self, peer: Node) -> bool:
        """The copied node's folder has the write that a peer has last heard of."""
        return self.heard_writes[peer] <= self.last_write[self.heard_run[peer]]

    def has_forgotten(self) -> bool:
        """The folder lacks a write that some peer has heard of."""
        return self.is_restored and len(self.witnesses) > 0

    # The operator

    @action
    def stop(self, node: Node) -> None:
        """A node stops or is killed, and keeps its folder."""
        require(self.up[node])
        within(self.stops < self.max_stops, "more stops")
        self.stops += 1
        self.up[node] = False
        self.lose_memory(node)

    def lose_memory(self, node: Node) -> None:
        """Only leadership is not in the folder."""
        self.leads[node] = False

    @action
    def start(self, node: Node) -> None:
        """A node begins a run, and greets every running peer before it takes part."""
        require(not self.up[node])
        self.up[node] = True
        if node == self.copied:
            self.run += 1
        if self.copied is not None and self.up[self.copied]:
            if any(self.up[peer] and not self.has_mark_of(peer) for peer in self.nodes):
                self.is_barred = True
                self.leads[self.copied] = False
            if self.is_restored and any(self.up[peer] for peer in self.witnesses):
                self.was_noticeable = True

    @action
    def copy(self, node: Node) -> None:
        """The operator copies the folder of a node, which may be running."""
        require(self.copied is None)
        self.copied = node
        self.copied_term = self.term[node]
        self.copied_length = self.length[node]

    @action
    def restore(self, node: Node) -> None:
        """The operator puts the copy in the place of a stopped node's folder."""
        require(node == self.copied and not self.up[node] and not self.is_restored)
        self.is_restored = True
        self.term[node] = self.copied_term
        self.length[node] = self.copied_length
        for run in range(self.max_stops + 1):
            self.last_write[run] = 0

    @action
    def rejoin(self, node: Node) -> None:
        """A barred node asks all others, and takes part again if nothing depends on it."""
        require(node == self.copied and self.is_barred and all(self.up.values()))
        require(self.is_dispensable(node))
        self.is_barred = False
        self.has_rejoined = True
        for peer in self.nodes:
            if peer != node:
                self.store_mark(peer)

    def is_dispensable(self, node: Node) -> bool:
        """All others have the term and log of a leader among them. Of two, each has everything."""
        return len(self.nodes) == 2 or any(
            self.leads[leader]
            and all(
                self.term[peer] == self.term[leader] and self.length[peer] == self.length[leader]
                for peer in self.nodes
                if peer != node
            )
            for leader in self.nodes
        )

    @witness
    def caught_up(self) -> bool:
        """A node has rejoined, and has an entry that its copy lacked."""
        return self.has_rejoined and min(self.length.values()) > self.copied_length

    @witness
    def lost_unnoticed(self) -> bool:
        """The limit of the rule: a write is lost while every peer that could tell is down."""
        return self.acted_unnoticed and self.is_write_lost
