"""Raft's elections under fairness: the timing that they need, and the faults that stop them."""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Node,
    Set,
    action,
    assume,
    between,
    deliver,
    empty,
    parameter,
    partition,
    require,
    step_witness,
    strong_fairness,
    timeout,
    weak_fairness,
    witness,
)
from .prevote import PreVoteMessage, RaftPreVote, receiver
from .spec import Message, RequestVote, Role


class RaftProgress(RaftPreVote):
    """Servers hold elections without end, with timers that are slower than messages.

    The timing requirement of section 5.6 is the guard `is_due`: a timer runs out only while no
    message is in flight, and not at a server that a leader's heartbeats reach. Without `spread`,
    several may run out at the same moment. Up to `max_early` time-outs ignore all this.

    The protocol uses only the differences of terms, so `renumber` subtracts the lowest, and
    `max_term` bounds how far terms are apart.

    Left out: log entries, so every server can be elected; duplicates.
    """

    spread: bool = parameter(True)  # no two election timers run out at the same moment (5.2)
    max_early: int = parameter(0, at_least=0)  # election time-outs that may come at any moment
    one_way_cut: bool = parameter(False)  # one server may stop receiving, and go on sending

    @assume
    def elections_only(self) -> bool:
        """Progress needs max_log = 0, heartbeats on and duplicating off."""
        return self.max_log == 0 and self.heartbeats and not self.duplicating

    deaf: Node | None = None  # the server that receives nothing
    together: Set[Node] = empty()  # without `spread`: those that have timed out at this moment
    early: Annotated[int, between(0, "max_early")] = 0  # time-outs so far that came too early

    messages_arrive = weak_fairness(deliver, "renumber")
    # Strong fairness, because every message in flight disables the timers.
    leaders_act = strong_fairness("send_heartbeat", "step_down", each=True)
    timers_run = strong_fairness("time_out", "vote", per="server")  # a vote restarts the timer
    each_is_first = strong_fairness("time_out", per="server")  # none is always too late

    # Timers

    @timeout
    def time_out(self, server: Node) -> None:
        """An election timer runs out in its time (5.6)."""
        require(self.is_due(server))
        if not self.spread:
            self.together.add(server)
        super().time_out(server)

    @timeout
    def time_out_early(self, server: Node) -> None:
        """An election timer runs out before a late message or heartbeat arrives."""
        require(self.early < self.max_early and not self.is_due(server))
        require(not self.is_quiet() or self.is_idle())
        self.early += 1
        super().time_out(server)

    @timeout
    def send_heartbeat(self, server: Node, peer: Node) -> None:
        """A leader sends a heartbeat, after earlier messages have arrived."""
        require(self.is_idle())
        super().send_heartbeat(server, peer)

    @timeout
    def step_down(self, server: Node) -> None:
        """CheckQuorum: a leader steps down only if no majority can answer it."""
        require(self.is_idle())
        require(self.is_gone(server) or not self.majority_is_well())
        super().step_down(server)

    # Votes and refusals are separate actions, so that fairness can name the votes.

    @deliver
    def vote(self, server: Node, message: RequestVote) -> None:
        """A server grants its vote, which restarts its election timer (Figure 2)."""
        super().receive_request_vote(message)
        require(message.to == server and self.has_granted(message))

    @deliver
    def receive_request_vote(self, message: RequestVote) -> None:
        """A server refuses its vote."""
        super().receive_request_vote(message)
        require(not self.has_granted(message))

    # The environment

    @partition
    def deafen(self, server: Node) -> None:
        """All links to a server fail for good. Those from it still work."""
        require(self.one_way_cut and self.deaf is None)
        self.deaf = server
        self.network = Set(m for m in self.network if m.to != server)
        self.polls = Set(m for m in self.polls if receiver(m) != server)

    @action
    def renumber(self) -> None:
        """All terms move down by one. No server notices."""
        require(self.is_quiet() and not self.is_idle())
        for server in self.servers:
            self.current_term[server] = max(self.current_term[server] - 1, 0)
        for term in range(self.max_term):
            self.elected[term] = self.elected[term + 1]
        self.elected[self.max_term] = empty()

    # Rules and helpers

    def is_due(self, server: Node) -> bool:
        """The timing requirement lets the server's election timer run out now."""
        joins = len(self.together) > 0 and server not in self.together
        return (self.is_idle() or joins) and not self.gets_heartbeats(server)

    def gets_heartbeats(self, server: Node) -> bool:
        """A leader reaches the server, with a term that the server accepts."""
        return not self.is_gone(server) and any(
            self.leads(other) and self.current_term[other] >= self.current_term[server]
            for other in self.servers
        )

    def is_quiet(self) -> bool:
        """No message is in flight."""
        return not self.network and not self.polls

    def is_idle(self) -> bool:
        """Nothing is left to deliver or renumber. The term of a server down for good is unused."""
        terms = (self.current_term[s] for s in self.servers if self.up[s] or not self.crash_stop)
        return min(terms, default=0) == 0 and self.is_quiet()

    def is_gone(self, server: Node) -> bool:
        """Messages to a server that is down or deaf are lost."""
        return not self.up[server] or self.deaf == server

    def has_granted(self, request: RequestVote) -> bool:
        """The receiver has voted for the sender in the term of the request."""
        current = self.current_term[request.to] == request.term
        return current and self.voted_for[request.to] == request.sender

    def receive(self, message: Message) -> None:
        """A delivery takes time, so the moment of the last time-outs is over."""
        super().receive(message)
        self.together = empty()

    def take_poll(self, message: PreVoteMessage) -> None:
        """The delivery of a pre-vote takes time too."""
        super().take_poll(message)
        self.together = empty()

    # Progress

    def majority_is_well(self) -> bool:
        """A majority of the servers is up and receives messages."""
        return self.is_majority({server for server in self.servers if not self.is_gone(server)})

    def governs(self, server: Node) -> bool:
        """The server leads, and can exchange messages with a majority that is in its term."""
        term = self.current_term[server]
        group = {s for s in self.servers if not self.is_gone(s) and self.current_term[s] == term}
        return self.leads(server) and server in group and self.is_majority(group)

    # The promises are in invariants/progress.py.

    @witness
    def leader_governs(self) -> bool:
        """Some leader governs."""
        return any(self.governs(server) for server in self.servers)

    @witness
    def vote_is_split(self) -> bool:
        """An election has ended with several candidates and no leader."""
        candidates = {s for s in self.servers if self.role[s] is Role.CANDIDATE}
        leaderless = not any(self.leads(server) for server in self.servers)
        return len(candidates) > 1 and leaderless and self.is_quiet()

    @step_witness
    def leader_is_lost(self, after: RaftProgress) -> bool:
        """A leader that governs crashes or goes deaf."""
        return any(self.governs(server) and after.is_gone(server) for server in self.servers)
