"""Raft as `quorate serve raft` runs it, for validating the event logs of real nodes."""

from __future__ import annotations

from ...language import Map, Node, action, durable, each, require, timeout, witness
from .membership import RaftMembership
from .spec import AppendEntries, Index, Term


class RaftServed(RaftMembership):
    """Raft with changes of members, and with the freedoms that its optimizations take.

    The other layers model each option with its own messages, within bounds that no real run fits.
    Here an option is only its effect on the state of Figure 2. Pre-votes spread terms and end
    candidacies. Conflict hints and pipelining send from any index. InstallSnapshot is AppendEntries
    with a prefix of the log. A no-op is a command.

    Left out: reads and sessions, which change no state here. Histories of clients show those.
    """

    # Persistent state on all servers: the snapshot's lastIncludedIndex (7)
    snapshot_index: Map[Node, Index] = durable(each(0))

    @action
    def send_from(self, server: Node, peer: Node, previous: Index, count: Index) -> None:
        """The leader of a term sends any part of its log, also as it steps down (5.3, 7)."""
        require(self.up[server])
        require(peer != server)
        require(server in self.elected[self.current_term[server]])
        require(count <= self.batch)
        require(previous + count <= len(self.log[server]))
        self.send(
            AppendEntries(
                sender=server,
                to=peer,
                term=self.current_term[server],
                prev_log_index=previous,
                prev_log_term=self.term_at(server, previous),
                entries=self.log[server][previous : previous + count],
                leader_commit=self.commit_index[server],
            )
        )

    @action
    def learn_term(self, server: Node, term: Term) -> None:
        """A server hears of a term that has begun, as from a refused pre-vote (9.6)."""
        require(self.up[server])
        require(term > self.current_term[server])
        require(any(self.current_term[other] >= term for other in self.servers))
        self.see_term(server, term)

    @timeout
    def withdraw(self, server: Node) -> None:
        """A candidate returns to asking for pre-votes, or a leader steps down (9.6, 6.2)."""
        require(self.leads(server) or len(self.votes[server]) > 0)
        self.become_follower(server)

    @action
    def compact(self, server: Node, index: Index) -> None:
        """A server saves a snapshot of committed entries (7)."""
        require(self.snapshot_index[server] < index)
        require(index <= self.commit_index[server])
        self.snapshot_index[server] = index

    def recover(self, node: Node) -> None:
        """The entries of the snapshot are known to be committed (7)."""
        super().recover(node)
        self.commit_index[node] = max(self.commit_index[node], self.snapshot_index[node])

    @witness
    def compacted_everywhere(self) -> bool:
        """All servers have a snapshot."""
        return all(self.snapshot_index[server] > 0 for server in self.servers)
