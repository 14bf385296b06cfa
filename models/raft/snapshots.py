"""Raft with log compaction: a snapshot replaces a prefix of the log."""

from __future__ import annotations

from dataclasses import replace
from typing import Annotated

from ...language import (
    Map,
    Node,
    Seq,
    Set,
    action,
    always_possible,
    assume,
    at_most,
    between,
    choose,
    deliver,
    drop,
    durable,
    each,
    empty,
    for_nodes,
    invariant,
    is_quorum,
    parameter,
    record,
    require,
    step_property,
    step_witness,
    within,
)
from ..environment import Copy
from .spec import AppendEntries, Entry, Index, Raft, Role, Term


@record
class InstallSnapshot:
    """InstallSnapshot RPC: the leader (`sender`) sends its snapshot to a lagging follower (7).

    `data` represents the state machine by the entries applied to it. The last of them gives
    lastIncludedIndex and lastIncludedTerm; sessions and the configuration follow from them too.
    """

    sender: Node
    to: Node
    term: Term
    data: Annotated[Seq[Entry], at_most("max_compacted")]


@record
class InstallSnapshotReply:
    """InstallSnapshot results: currentTerm, and the last index that the snapshot covered."""

    sender: Node
    to: Node
    term: Term
    match_index: Index


Transfer = InstallSnapshot | InstallSnapshotReply


class RaftSnapshots(Raft):
    """Servers replace a prefix of their log by a snapshot; leaders send it to lagging followers.

    Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm (Extended Version)"
    (2014), section 7 and Figure 13; Ongaro's dissertation, chapter 5. With `max_compacted` 0 this
    is Raft.

    `log` remains the whole log, but the rules use its first `snapshot_index` entries only as a
    snapshot: the applied state, and the index and term of the last entry. The network is unordered,
    so the new messages can travel in a separate set with its own bound.

    Left out: chunks (steps 2 to 4 of Figure 13). A snapshot arrives whole.
    """

    max_compacted: int = parameter(0, at_least=0, at_most=15)  # no snapshot covers more entries
    max_transfers: int = parameter(0, at_least=0, at_most=24)  # InstallSnapshot and replies

    @assume
    def snapshots_can_be_sent(self) -> bool:
        """Compacted entries are sent as snapshots: both bounds are above 0, or neither."""
        return (self.max_compacted > 0) == (self.max_transfers > 0)

    @assume
    def there_is_a_log_to_compact(self) -> bool:
        """Snapshots need max_log above 0: they stand for entries."""
        return self.max_compacted == 0 or self.max_log > 0

    # Persistent state on all servers: the snapshot's lastIncludedIndex
    snapshot_index: Map[Node, Annotated[int, between(0, "max_compacted")]] = durable(each(0))

    transfers: Annotated[Set[Transfer], at_most("max_transfers")] = empty()  # snapshots in flight

    @action
    def compact(self, server: Node) -> None:
        """A server takes a snapshot of what it applied, and discards the log up to there (7)."""
        require(self.up[server])
        applied = min(self.commit_index[server], len(self.log[server]))
        require(self.snapshot_index[server] < applied)
        within(applied <= self.max_compacted, "longer snapshots")
        self.snapshot_index[server] = applied

    @deliver
    def receive_install_snapshot(self, message: InstallSnapshot) -> None:
        """InstallSnapshot RPC, receiver implementation (Figure 13).

        Step 1: reply immediately if term < currentTerm. Steps 5 to 8 are in `install`.
        """
        self.take_transfer(message)
        server = message.to
        require(self.up[server])
        self.see_term(server, message.term)
        covered = 0
        if message.term == self.current_term[server]:
            covered = len(message.data)
            self.follow(server)
            if not self.is_known(server, message):
                self.install(server, message)
        term = self.current_term[server]
        self.transfer(InstallSnapshotReply(server, message.sender, term, covered))

    @deliver
    def receive_install_snapshot_reply(self, message: InstallSnapshotReply) -> None:
        """A leader resumes replication after the snapshot's last index (7)."""
        self.take_transfer(message)
        server = message.to
        peer = message.sender
        require(self.up[server])
        self.see_term(server, message.term)
        current = message.term == self.current_term[server]
        if current and self.role[server] is Role.LEADER and peer in self.peers(server):
            known = max(self.match_index[server][peer], message.match_index)
            self.match_index[server][peer] = known
            self.next_index[server][peer] = max(self.next_index[server][peer], known + 1)
            self.advance_commit_index(server)

    @drop
    def lose_transfer(self, message: Transfer) -> None:
        """The network loses an InstallSnapshot or its reply."""
        require(message in self.transfers)
        require(self.lossy)
        self.transfers.discard(message)

    def recover(self, node: Node) -> None:
        """The state machine starts from the snapshot: that much is committed and applied (7)."""
        super().recover(node)
        self.commit_index[node] = max(self.commit_index[node], self.snapshot_index[node])
        self.restore(node, self.commit_index[node])

    def wipe(self, server: Node) -> None:
        """Erasing the disk erases the snapshot."""
        super().wipe(server)
        self.snapshot_index[server] = 0

    # The receiver of a snapshot

    def is_known(self, server: Node, message: InstallSnapshot) -> bool:
        """The snapshot covers only entries that are committed here: it is late, or a duplicate.

        Such a snapshot is ignored. Section 7 lets it replace the entries that it covers (step 6),
        but it has no new information, and step 8 would set the state machine back.
        """
        return len(message.data) <= self.commit_index[server]

    def install(self, server: Node, message: InstallSnapshot) -> None:
        """Save the snapshot, and bring log and state machine in line with it (steps 5 to 8).

        Figure 13 replies in step 6 and skips step 8. But the snapshot replaces entries that have
        not been applied yet, so the state machine is reset in both cases.
        """
        self.replace_log(server, message)
        self.snapshot_index[server] = len(message.data)
        self.reset_state_machine(server)

    def replace_log(self, server: Node, message: InstallSnapshot) -> None:
        """Step 6: if the last included entry matches, retain what follows; step 7: else discard."""
        covered = len(message.data)
        if self.term_at(server, covered) == message.data[covered - 1].term:
            self.log[server] = message.data + self.log[server][covered:]
        else:
            self.log[server] = message.data

    def reset_state_machine(self, server: Node) -> None:
        """Step 8: reset the state machine using the snapshot, whose entries are committed."""
        self.commit_index[server] = self.snapshot_index[server]
        self.restore(server, self.snapshot_index[server])

    # Rules of Figure 2 that may meet compacted entries

    def needs_snapshot(self, server: Node, peer: Node) -> bool:
        """The leader has discarded the next entry that it has to send to the follower (7)."""
        return self.next_index[server][peer] <= self.snapshot_index[server]

    def send_append_entries(self, server: Node, peer: Node, most: int) -> None:
        """Send the entries from nextIndex on, or the snapshot if they are discarded (7)."""
        if self.needs_snapshot(server, peer):
            term = self.current_term[server]
            data = self.log[server][: self.snapshot_index[server]]
            self.transfer(InstallSnapshot(server, peer, term, data))
        else:
            super().send_append_entries(server, peer, most)

    def term_at(self, server: Node, index: int) -> int:
        """The term of the entry at an index; 0 where there is none, or where it is discarded."""
        if index < self.snapshot_index[server]:
            return 0
        return super().term_at(server, index)

    def has_previous(self, server: Node, message: AppendEntries) -> bool:
        """Compacted entries are committed, so they match the log of every later leader."""
        if message.prev_log_index < self.snapshot_index[server]:
            return True
        return super().has_previous(server, message)

    def store(self, server: Node, message: AppendEntries) -> None:
        """Skip the entries that the snapshot covers, and store the rest."""
        covered = max(self.snapshot_index[server] - message.prev_log_index, 0)
        rest = replace(
            message,
            prev_log_index=message.prev_log_index + covered,
            entries=message.entries[covered:],
        )
        super().store(server, rest)

    def transfer(self, message: Transfer) -> None:
        """Put a message into the network, which must have room for it."""
        within(
            message in self.transfers or len(self.transfers) < self.max_transfers,
            "more transfers of snapshots in flight",
        )
        self.transfers.add(message)

    def take_transfer(self, message: Transfer) -> None:
        """Take a message out of the network; a duplicating network may keep a copy."""
        require(message in self.transfers)
        if not self.duplicating:
            self.transfers.discard(message)
        elif not self.keeps_copies:
            copy = choose({Copy.STAYS, Copy.GONE})
            if copy == Copy.GONE:
                self.transfers.discard(message)

    # Lemmas. The promises are in invariants/raft_options.py.

    @for_nodes(stricter=True)
    @invariant
    def snapshot_is_committed(self) -> bool:
        """A snapshot describes committed entries only (7)."""
        return all(
            self.snapshot_index[s] <= self.commit_index[s] for s in self.servers if self.up[s]
        )

    @for_nodes(stricter=True)
    @step_property
    def snapshot_monotonic(self, after: RaftSnapshots) -> bool:
        """A snapshot is replaced by those of a larger index only (Figure 13, step 5)."""
        return all(after.snapshot_index[s] >= self.snapshot_index[s] for s in self.servers)

    @step_property
    def snapshot_is_taken_over(self, after: RaftSnapshots) -> bool:
        """A server that installs a snapshot has its entries (Figure 13, steps 5 to 8)."""
        return all(
            message in after.transfers
            or not isinstance(message, InstallSnapshot)
            or after.snapshot_index[message.to] == self.snapshot_index[message.to]
            or after.log[message.to][: len(message.data)] == message.data
            for message in self.transfers
        )

    @step_property
    def follows_on_what_it_has(self, after: RaftSnapshots) -> bool:
        """A leader never sends a prevLogIndex below its snapshot's last included index (7)."""
        return all(
            message in self.network
            or not isinstance(message, AppendEntries)
            or message.prev_log_index >= self.snapshot_index[message.sender]
            for message in after.network
        )

    @always_possible(by=("receive_request_vote", "receive_request_vote_reply"))
    def deserved_votes_are_won(self) -> bool:
        """A candidate for whom a majority may vote can be elected by them, if no message is lost.

        They are up, have cast no other vote, and their logs are no more up-to-date (5.2, 5.4.1).
        """
        return not any(
            self.role[candidate] is Role.CANDIDATE
            and is_quorum(
                {s for s in self.servers if self.may_vote_for(s, candidate)}, self.servers
            )
            for candidate in self.servers
        )

    def may_vote_for(self, server: Node, candidate: Node) -> bool:
        """The server is free to vote for the candidate, judged by their actual logs."""
        term = self.current_term[candidate]
        own_term = self.term_at(server, len(self.log[server]))
        its_term = self.term_at(candidate, len(self.log[candidate]))
        free = self.current_term[server] < term or (
            self.current_term[server] == term
            and (self.voted_for[server] is None or self.voted_for[server] == candidate)
        )
        up_to_date = its_term > own_term or (
            its_term == own_term and len(self.log[candidate]) >= len(self.log[server])
        )
        return self.up[server] and free and up_to_date

    @step_witness
    def snapshot_installed(self, after: RaftSnapshots) -> bool:
        """A server installs a snapshot that goes beyond its commitIndex."""
        return any(self.is_installed(after, s) for s in self.servers)

    @step_witness
    def suffix_retained(self, after: RaftSnapshots) -> bool:
        """The last included entry matches, and the entries after it are retained (step 6)."""
        return any(
            self.is_installed(after, s) and len(after.log[s]) > after.snapshot_index[s]
            for s in self.servers
        )

    @step_witness
    def conflict_discarded(self, after: RaftSnapshots) -> bool:
        """The log conflicts with the snapshot, and is discarded (step 7)."""
        return any(
            self.is_installed(after, s)
            and len(self.log[s]) >= after.snapshot_index[s]
            and self.log[s][: after.snapshot_index[s]] != after.log[s][: after.snapshot_index[s]]
            for s in self.servers
        )

    def is_installed(self, after: RaftSnapshots, server: Node) -> bool:
        """The step gives the server a snapshot that it could not have taken by itself."""
        known = max(self.commit_index[server], self.snapshot_index[server])
        return after.snapshot_index[server] > known
