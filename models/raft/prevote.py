"""Raft with PreVote: a server starts a new term only if it could win the election."""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Map,
    Node,
    Set,
    assume,
    at_most,
    choose,
    crash,
    deliver,
    drop,
    each,
    empty,
    parameter,
    record,
    require,
    step_property,
    step_witness,
    timeout,
    volatile,
    within,
)
from ..environment import Copy
from .spec import Message, Raft, RequestVote, Term


@record
class PreVote:
    """Asks whether the receiver would grant this request. The sender has not yet begun its term."""

    request: RequestVote


@record
class PreVoteReply:
    """A grant for the proposed `term`, or a refusal with the voter's own `term`."""

    sender: Node
    to: Node
    term: Term
    vote_granted: bool


PreVoteMessage = PreVote | PreVoteReply


def receiver(message: PreVoteMessage) -> Node:
    """The destination of a message."""
    return message.request.to if isinstance(message, PreVote) else message.to


class RaftPreVote(Raft):
    """A server asks whether it would be elected before it increments its term.

    Ongaro, "Consensus: Bridging Theory and Practice" (2014), section 9.6. With `pre_vote` off this
    is Raft. With it on, `time_out` asks for pre-votes, and a majority of them starts the election.

    Left out: time. A server that has heard from a leader refuses pre-votes, whatever term it has
    seen since, until its own election timeout, which may come at any moment. The network is
    unordered, so the new messages can travel in a separate set with its own bound.
    """

    pre_vote: bool = parameter(False)
    max_pre_votes: int = parameter(0, at_least=0, at_most=24)  # PreVote and replies in flight

    @assume
    def pre_votes_have_room(self) -> bool:
        """PreVote needs max_pre_votes above 0, to hold the requests and replies in flight."""
        return not self.pre_vote or self.max_pre_votes > 0

    # Volatile state: the pre-votes received (empty unless asking), and contact with a leader
    pre_votes: Map[Node, Set[Node]] = volatile(each(empty()))
    hears_leader: Map[Node, bool] = volatile(each(False))

    polls: Annotated[Set[PreVoteMessage], at_most("max_pre_votes")] = empty()  # pre-votes in flight

    @timeout
    def time_out(self, server: Node) -> None:
        """A follower or candidate hears from no leader, and asks for pre-votes (9.6)."""
        if self.pre_vote:
            self.ask_for_pre_votes(server)
        else:
            super().time_out(server)

    @deliver
    def receive_pre_vote(self, message: PreVote) -> None:
        """A server without a live leader grants a pre-vote if it could grant the vote (9.6)."""
        self.take_poll(message)
        request = message.request
        server = request.to
        require(self.up[server])
        newer = request.term > self.current_term[server]
        granted = newer and not self.has_leader(server) and self.up_to_date(server, request)
        self.answer_pre_vote(request, granted)

    @deliver
    def receive_pre_vote_reply(self, message: PreVoteReply) -> None:
        """A server counts a pre-vote, or learns a newer term from a refusal (9.6)."""
        self.take_poll(message)
        server = message.to
        require(self.up[server])
        if not message.vote_granted:
            self.see_term(server, message.term)
        elif len(self.pre_votes[server]) > 0 and self.answers(server, message):
            self.pre_votes[server].add(message.sender)
            self.campaign_if_electable(server)

    @crash
    def crash_node(self, node: Node) -> None:
        """A server crashes. If it cannot restart, the messages to it are dropped."""
        super().crash_node(node)
        if self.is_gone(node):
            self.network = Set(m for m in self.network if m.to != node)
            self.polls = Set(m for m in self.polls if receiver(m) != node)

    @drop
    def lose_poll(self, message: PreVoteMessage) -> None:
        """The network loses a PreVote or its reply."""
        require(message in self.polls)
        require(self.lossy)
        self.polls.discard(message)

    # Rules

    def ask_for_pre_votes(self, server: Node) -> None:
        """Return to follower and propose the next term, without changing term or vote."""
        require(self.up[server])
        require(not self.leads(server))
        within(self.current_term[server] < self.max_term, "higher terms")
        self.become_follower(server)
        self.pre_votes[server] = {server}
        self.hears_leader[server] = False
        for peer in self.peers(server):
            self.poll(
                PreVote(
                    RequestVote(
                        sender=server,
                        to=peer,
                        term=self.current_term[server] + 1,
                        last_log_index=len(self.log[server]),
                        last_log_term=self.last_log_term(server),
                    )
                )
            )
        self.campaign_if_electable(server)

    def answer_pre_vote(self, request: RequestVote, granted: bool) -> None:
        """A grant carries the proposed term; a refusal carries the voter's own."""
        term = request.term if granted else self.current_term[request.to]
        self.poll(PreVoteReply(request.to, request.sender, term, granted))

    def campaign_if_electable(self, server: Node) -> None:
        """Start the election once a quorum has granted pre-votes."""
        if self.has_quorum(server, self.pre_votes[server]):
            self.pre_votes[server] = empty()
            super().time_out(server)

    def has_leader(self, server: Node) -> bool:
        """The server leads, or has heard from a leader since its last election timeout."""
        return self.leads(server) or self.hears_leader[server]

    def answers(self, server: Node, message: PreVoteReply) -> bool:
        """The granted pre-vote is for the term that the server would begin."""
        return message.term == self.current_term[server] + 1

    def follow(self, server: Node) -> None:
        """A server that hears from the leader of its term has a live leader."""
        super().follow(server)
        self.hears_leader[server] = self.pre_vote

    def become_follower(self, server: Node) -> None:
        """Abandon any round of pre-votes."""
        super().become_follower(server)
        self.pre_votes[server] = empty()

    def poll(self, message: PreVoteMessage) -> None:
        """Put a message into the network, which must have room for it."""
        if not self.is_gone(receiver(message)):
            within(
                message in self.polls or len(self.polls) < self.max_pre_votes,
                "more pre-votes in flight",
            )
            self.polls.add(message)

    def send(self, message: Message) -> None:
        """Drop messages to a server that has crashed permanently."""
        if not self.is_gone(message.to):
            super().send(message)

    def is_gone(self, server: Node) -> bool:
        """The server has crashed permanently, so messages to it need no room in the network."""
        return self.pre_vote and self.crash_stop and not self.up[server]

    def take_poll(self, message: PreVoteMessage) -> None:
        """Take a message out of the network; a duplicating network may keep a copy."""
        require(message in self.polls)
        if not self.duplicating:
            self.polls.discard(message)
        elif not self.keeps_copies:
            copy = choose({Copy.STAYS, Copy.GONE})
            if copy == Copy.GONE:
                self.polls.discard(message)

    # Lemmas

    @step_property
    def leader_grants_none(self, after: RaftPreVote) -> bool:
        """A leader never grants a pre-vote (9.6)."""
        return all(
            message in self.polls
            or not isinstance(message, PreVoteReply)
            or not message.vote_granted
            or not self.leads(message.sender)
            for message in after.polls
        )

    @step_witness
    def leader_is_kept(self, after: RaftPreVote) -> bool:
        """A server refuses a pre-vote only because it has a live leader (9.6)."""
        return any(
            isinstance(message, PreVote)
            and (self.duplicating or message not in after.polls)
            and message.request.term > self.current_term[message.request.to]
            and self.has_leader(message.request.to)
            and self.up_to_date(message.request.to, message.request)
            and self.refuses(message.request, after)
            for message in self.polls
        )

    def refuses(self, request: RequestVote, after: RaftPreVote) -> bool:
        """The step sends a refusal of this request for a pre-vote."""
        server = request.to
        refusal = PreVoteReply(server, request.sender, self.current_term[server], False)
        return refusal in after.polls and refusal not in self.polls
