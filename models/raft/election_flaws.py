"""Known mistakes in Raft's elections."""

from __future__ import annotations

from ...language import Node, Set, deliver, flaw, is_quorum, restart
from .election import RaftElection, Term


class FlawedRaftElection(RaftElection):
    """Elections with a switch for each mistake."""

    vote_not_persisted: bool = flaw("R01: a restarted server may vote again")
    vote_not_recorded: bool = flaw("R04: a vote for another is not recorded")
    stale_vote_reply_accepted: bool = flaw("R07: a vote of an earlier term counts")
    majority_half: bool = flaw("R09: half of the servers count as a majority")

    @restart
    def restart_server(self, server: Node) -> None:
        super().restart_server(server)
        if self.vote_not_persisted:
            self.has_voted[server] = False

    @deliver
    def vote(self, server: Node, candidate: Node, term: Term) -> None:
        super().vote(server, candidate, term)
        if self.vote_not_recorded:
            self.has_voted[server] = False

    def voters_for(self, server: Node) -> Set[Node]:
        if self.stale_vote_reply_accepted:
            return {
                voter
                for voter in self.servers
                if any(vote.voter == voter and vote.candidate == server for vote in self.votes)
            }
        return super().voters_for(server)

    def is_majority(self, group: Set[Node]) -> bool:
        if self.majority_half:
            return not is_quorum(self.servers - group, self.servers)
        return super().is_majority(group)
