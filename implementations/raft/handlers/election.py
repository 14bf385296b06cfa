"""Leader election: sections 5.2 and 5.4.1, with the dissertation's Pre-Vote and stickiness."""

from __future__ import annotations

from ..events import RaftTimer
from ..messages import NoOp, RequestVote, RequestVoteReply, TimeoutNow
from ..server import FollowerProgress, RaftRole
from .replication import ReplicationRules


class ElectionRules(ReplicationRules):
    """The rules for candidates and voters."""

    # Candidates

    def on_election_timeout(self) -> None:
        """Start an election (5.2), or a pre-vote (9.6)."""
        self.leader = None
        self.quiet_until = None
        if not self._may_campaign():
            self.set_timer(RaftTimer.ELECTION)
        elif self.options.pre_vote:
            self.start_pre_vote()
        else:
            self.start_election()

    def on_timeout_now(self, order: TimeoutNow) -> None:
        """Start an election at once, because the leader is transferring leadership (3.10)."""
        self.see_term(order.term)
        if self.is_current(order) and self.role is not RaftRole.LEADER and self._may_campaign():
            self.start_election(transfer=True)

    def _may_campaign(self) -> bool:
        """A removed server still campaigns until its removal is committed (4.2.2).

        It may be the only electable one, as it refuses its vote to servers that lack that entry.
        """
        pending = any(index > self.commit_index for index, _ in self.log.configurations)
        if self.name not in self.configuration.members and not pending:
            return False
        return not self.has_configuration_to_apply()

    def has_configuration_to_apply(self) -> bool:
        """True if a committed configuration still has to be applied to take effect."""
        return self.options.configuration_at_apply and any(
            self.last_applied < index <= self.commit_index for index, _ in self.log.configurations
        )

    def start_election(self, *, transfer: bool = False) -> None:
        """Increment currentTerm, vote for self, reset the timer, send RequestVote to all (5.2)."""
        self.become_follower(None)
        self.role = RaftRole.CANDIDATE
        self.current_term += 1
        self.vote_for(self.name)
        self._request_votes(self.current_term, transfer=transfer)
        if self.has_quorum(self.votes):
            self.become_leader()

    def _request_votes(self, term: int, *, pre_vote: bool = False, transfer: bool = False) -> None:
        self.votes = (self.name,)
        self.set_timer(RaftTimer.ELECTION)
        request = RequestVote(term, self.log.last_index, self.last_log_term, pre_vote, transfer)
        for peer in self.peers:
            self.send(peer, request)

    def on_request_vote_reply(self, sender: str, reply: RequestVoteReply) -> None:
        """Count a vote, and become leader with the votes of a majority (5.2)."""
        if reply.pre_vote and reply.vote_granted:
            self.on_pre_vote_granted(sender, reply.term)
            return
        self.see_term(reply.term)
        if self.role is RaftRole.CANDIDATE and reply.vote_granted and self.is_current(reply):
            self.count_vote(sender)
            if self.has_quorum(self.votes):
                self.become_leader()

    def count_vote(self, voter: str) -> None:
        """Count each voter once, since the network may duplicate its reply."""
        if voter not in self.votes:
            self.votes = (*self.votes, voter)

    # Voters

    def on_request_vote(self, sender: str, request: RequestVote) -> None:
        """RequestVote, receiver implementation (Figure 2)."""
        if request.pre_vote:
            self.on_pre_vote(sender, request)
            return
        if self.is_sticky() and not request.transfer and self._has_live_leader():
            # Neither term nor vote changes (4.2.3). Leader and candidate learn each other's term
            # from the next AppendEntries and its reply.
            return
        self.see_term(request.term)
        is_free = self.voted_for in (None, sender)
        granted = self.is_current(request) and is_free and self.is_up_to_date(request)
        if granted:
            self.record_vote(sender)
            self.set_timer(RaftTimer.ELECTION)
        self.send(sender, RequestVoteReply(self.current_term, granted))

    def record_vote(self, candidate: str) -> None:
        """Set votedFor. A repeated request needs no second write."""
        if self.voted_for is None:
            self.vote_for(candidate)

    def is_up_to_date(self, request: RequestVote) -> bool:
        """The election restriction: compare last terms, then lengths of the logs (5.4.1)."""
        theirs = (request.last_log_term, request.last_log_index)
        return theirs >= (self.log.last_term, self.log.last_index)

    def is_sticky(self) -> bool:
        """True if this server ignores RequestVote while it has a live leader (4.2.3)."""
        return self.options.sticky

    def _has_live_leader(self) -> bool:
        return self.role is RaftRole.LEADER or self.hears_leader

    # Pre-Vote (9.6)

    def start_pre_vote(self) -> None:
        """Ask if a majority would vote for this server, without changing persistent state."""
        self.role = RaftRole.PRE_CANDIDATE
        self._request_votes(self.current_term + 1, pre_vote=True)
        if self.has_quorum(self.votes):
            self.start_election()

    def on_pre_vote(self, sender: str, request: RequestVote) -> None:
        """Answer every pre-vote: a refusal brings an outdated candidate up to this term."""
        if request.term > self.current_term and self.would_vote_for(request):
            self.grant_pre_vote(sender, request.term)
        else:
            self.send(sender, RequestVoteReply(self.current_term, False, pre_vote=True))

    def would_vote_for(self, request: RequestVote) -> bool:
        """True if there is no live leader and the candidate's log is up-to-date."""
        return not self._has_live_leader() and self.is_up_to_date(request)

    def grant_pre_vote(self, candidate: str, term: int) -> None:
        """Reply with the requested term. Ours may be lower, and the reply would look stale."""
        self.send(candidate, RequestVoteReply(term, True, pre_vote=True))

    def on_pre_vote_granted(self, sender: str, term: int) -> None:
        """Count a pre-vote for the next term, and start the election with a majority of them."""
        if self.role is RaftRole.PRE_CANDIDATE and term == self.current_term + 1:
            self.count_vote(sender)
            if self.has_quorum(self.votes):
                self.start_election()

    # Leaders

    def become_leader(self) -> None:
        """Reinitialize the leader's volatile state and send the first heartbeats (5.2)."""
        self.role = RaftRole.LEADER
        self.leader = self.name
        self.votes = ()
        self.progress = {peer: FollowerProgress(self.log.last_index + 1) for peer in self.peers}
        self.active = set()
        self.round = 0
        self.round_began = {}
        self.lease_forfeited = False
        self.cancel_timer(RaftTimer.ELECTION)
        self.set_timer(RaftTimer.HEARTBEAT)
        if self.options.check_quorum:
            self.set_timer(RaftTimer.QUORUM)
        if self.options.appends_no_op:
            self.append(NoOp())
        if self.options.eager:
            self.send_heartbeats()

    def check_quorum(self) -> None:
        """Step down unless a majority replied during the last election timeout (6.2)."""
        heard = {*self.active, self.name}
        self.active = set()
        if self.has_quorum(heard):
            self.set_timer(RaftTimer.QUORUM)
        else:
            self.become_follower(None)
