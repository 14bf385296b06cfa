"""Raft's elections without a last term or a last crash, for measurements."""

from __future__ import annotations

from ...language import Node, Set, action, assume, crash, require, timeout, witness
from .spec import Message, Raft, Role


class RaftForever(Raft):
    """Servers crash, restart and elect leaders without end, by the rules of `Raft`.

    Between exchanges of messages, `renumber` replaces each term by its rank among those in use. It
    tells the latest `max_term` apart, and counts older ones as the oldest of those.

    Timers and crashes are taken to be much slower than messages (5.6): they come only while no
    message is in flight. An election timer does not run out at a server that heartbeats reach, and
    heartbeats that would change nothing are not sent.

    Left out: log entries, so every server can be elected; split votes; lost messages.
    """

    @assume
    def never_meets_a_bound(self) -> bool:
        """It needs max_log = 0, max_crashes = 1, two terms, and a message for each server."""
        room = self.max_term >= 2 and self.max_messages >= len(self.servers)
        return room and self.max_log == 0 and self.max_crashes == 1

    @timeout
    def time_out(self, server: Node) -> None:
        """An election timer runs out for lack of heartbeats (5.2)."""
        require(self.is_idle())
        require(not any(self.reaches(leader, server) for leader in self.servers))
        super().time_out(server)

    @timeout
    def send_heartbeat(self, server: Node, peer: Node) -> None:
        """A leader's heartbeat goes to a server of another term, or to a candidate (5.2)."""
        require(self.is_idle() and self.up[peer])
        same_term = self.current_term[peer] == self.current_term[server]
        require(not same_term or self.role[peer] is Role.CANDIDATE)
        super().send_heartbeat(server, peer)

    @crash
    def crash_node(self, node: Node) -> None:
        """A server crashes, however many have before."""
        require(self.is_idle())
        super().crash_node(node)
        self.crashes = 0

    @action
    def renumber(self) -> None:
        """Terms become ranks, and votes that no request can tell apart become the same."""
        require(not self.network and not self.is_idle())
        self.current_term = {server: self.rank(server) for server in self.servers}
        for server in self.servers:
            self.voted_for[server] = self.plain_vote(server)
            self.votes[server] = self.votes[server] & {server}
        for term in range(self.max_term + 1):
            self.elected[term] = self.leaders_of(term)

    # Rules and helpers

    def send(self, message: Message) -> None:
        """A message to a server that is down is lost."""
        if self.up[message.to]:
            super().send(message)

    def rank(self, server: Node) -> int:
        """The number of lower terms that are told apart."""
        lower = sum(t < self.current_term[server] and self.is_used(t) for t in range(self.max_term))
        too_many = all(self.is_used(term) for term in range(self.max_term + 1))
        return max(lower - 1, 0) if too_many else lower

    def is_used(self, term: int) -> bool:
        """Some server is in this term."""
        return any(self.current_term[server] == term for server in self.servers)

    def plain_vote(self, server: Node) -> Node | None:
        """A vote whose answer has arrived only bars others. Nobody asks for one in term 0."""
        voted = self.voted_for[server] is not None and self.current_term[server] > 0
        return server if voted else None

    def leaders_of(self, term: int) -> Set[Node]:
        """The servers that lead this term now."""
        return {s for s in self.servers if self.leads(s) and self.current_term[s] == term}

    def is_idle(self) -> bool:
        """Nothing is left to deliver or renumber."""
        return not self.network and all(
            self.current_term[server] == self.rank(server)
            and self.voted_for[server] == self.plain_vote(server)
            for server in self.servers
        )

    def reaches(self, leader: Node, server: Node) -> bool:
        """The server is up, and would accept AppendEntries from this leader."""
        accepts = self.current_term[server] <= self.current_term[leader]
        return self.leads(leader) and self.up[server] and accepts

    @witness
    def available(self) -> bool:
        """Some leader reaches a majority, so it could commit."""
        return any(
            self.is_majority({server for server in self.servers if self.reaches(leader, server)})
            for leader in self.servers
        )
