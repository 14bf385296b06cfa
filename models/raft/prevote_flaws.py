"""Known mistakes in PreVote."""

from __future__ import annotations

from ...language import Node, flaw
from .prevote import PreVoteReply, RaftPreVote
from .spec import RequestVote


class FlawedRaftPreVote(RaftPreVote):
    """PreVote with a switch for each mistake."""

    prevote_reply_low_term_dropped: bool = flaw(
        "R14: a granted pre-vote carries the voter's term, and is dropped where that is lower"
    )
    leader_grants_prevote: bool = flaw("R15: a leader grants pre-votes")
    low_prevote_ignored: bool = flaw(
        "etcd#8501: a pre-vote for a term that is not newer gets no answer"
    )

    def answer_pre_vote(self, request: RequestVote, granted: bool) -> None:
        term = self.current_term[request.to]
        if self.low_prevote_ignored and request.term <= term:
            return
        if self.prevote_reply_low_term_dropped:
            self.poll(PreVoteReply(request.to, request.sender, term, granted))
        else:
            super().answer_pre_vote(request, granted)

    def answers(self, server: Node, message: PreVoteReply) -> bool:
        if self.prevote_reply_low_term_dropped:
            return message.term >= self.current_term[server]
        return super().answers(server, message)

    def has_leader(self, server: Node) -> bool:
        if self.leader_grants_prevote and self.leads(server):
            return False
        return super().has_leader(server)
