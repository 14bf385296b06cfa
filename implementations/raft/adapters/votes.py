"""The adapter for `raft-votes`, through which counterexamples of `raft-election` reach the code."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from quorate.harness import sessions
from quorate.models.raft.election import Vote
from quorate.models.raft.election_proof import RaftVotes

from ... import raft as core
from ..adapter import RaftSession


class VotesSession(RaftSession):
    """A cluster whose history of votes is read from the messages that its servers send."""

    vocabulary = replace(RaftSession.vocabulary, spec=RaftVotes)
    granted: frozenset[Vote] = frozenset()

    def send(self, sender: str, to: str, message: Any) -> None:
        """Record a granted vote. A request is its candidate's vote for itself."""
        nodes = self.translation.nodes
        match message:
            case core.RequestVote(term):
                self.granted |= {Vote(term, nodes[sender], nodes[sender])}
            case core.RequestVoteReply(term, vote_granted=True):
                self.granted |= {Vote(term, nodes[sender], nodes[to])}
        super().send(sender, to, message)

    def state(self) -> dict[str, Any]:
        """Raft's variables and the history."""
        return {**super().state(), "votes_granted": self.granted}


adapter = sessions.InProcess(VotesSession)
