"""Enhanced three-phase commit (E3PC): a quorum that is connected never blocks."""

from __future__ import annotations

from typing import Annotated

from ...language import (
    Map,
    Node,
    Set,
    between,
    crash,
    deliver,
    each,
    empty,
    is_quorum,
    partition,
    require,
    timeout,
    within,
)
from ..environment import CrashRestart, FifoNetwork
from .three_phase_sites import (
    Accept,
    Attempt,
    Counter,
    Decision,
    DecisionNotice,
    Inquiry,
    Message,
    Number,
    Numbered,
    QuorumCommit,
    Report,
    Role,
    State,
    Vote,
    VoteReply,
    VoteRequest,
)

__all__ = [
    "Accept",
    "Attempt",
    "Counter",
    "Decision",
    "DecisionNotice",
    "Inquiry",
    "Message",
    "Number",
    "Numbered",
    "QuorumThreePhaseCommit",
    "Report",
    "Role",
    "State",
    "Vote",
    "VoteReply",
    "VoteRequest",
]


class QuorumThreePhaseCommit(QuorumCommit, FifoNetwork[Message], CrashRestart):
    """Three-phase commit in which a majority of the sites decides, one transaction.

    Keidar and Dolev, 'Increasing the Resilience of Distributed and Replicated Database Systems'
    (JCSS 57(3), 1998), sections 4 and 5. The coordinator, itself a site, collects votes,
    pre-commits, and commits once a quorum has pre-committed. After each change of connectivity the
    connected sites elect a leader. It collects their states, moves them to pre-committed or
    pre-aborted, and decides once a quorum has moved.

    The network splits into two sides; messages between them are lost. A membership service names
    members and leader, once after each change. Messages sent before a change do not arrive after
    the election (view synchrony); otherwise two leaders could wait for each other.
    """

    # The environment: on which side a site is, and whether that changed since the last election.
    far_side: Set[Node] = empty()
    changed: Map[Node, bool] = each(False)
    regroupings: Annotated[int, between(0, "max_regroupings")] = 0

    # Voting

    @deliver
    def receive_vote_request(self, sender: Node, to: Node, vote: Vote) -> None:
        """A site votes; no is a decision."""
        self.receive(sender, to, VoteRequest())
        self.on_vote_request(sender, to, vote)

    @deliver
    def receive_vote(self, sender: Node, to: Node, message: VoteReply) -> None:
        """The last yes makes the coordinator pre-commit; a no aborts."""
        self.receive(sender, to, message)
        self.on_vote(sender, to, message)

    # Recovery: section 5 of the paper

    @timeout
    def elect(self, leader: Node) -> None:
        """After a change of connectivity, a site that knows the transaction leads its side.

        Earlier messages among the members are discarded.
        """
        require(self.up[leader] and self.changed[leader])
        require(self.state[leader] is not State.INITIAL)
        others = Set(s for s in self.sites if s != leader and self.connected(leader, s))
        self.changed[leader] = False
        for site in others:
            self.changed[site] = False
            self.cut(leader, site)
            for other in others:
                self.cut(site, other)
        self.lead(leader, others)

    @deliver
    def receive_inquiry(self, sender: Node, to: Node) -> None:
        """A site follows the new leader; one that has not voted aborts first."""
        self.receive(sender, to, Inquiry())
        self.on_inquiry(sender, to)

    @deliver
    def receive_counter(self, sender: Node, to: Node, message: Counter) -> None:
        """With the last counter the leader numbers its election."""
        self.receive(sender, to, message)
        self.on_counter(sender, to, message)

    @deliver
    def receive_number(self, sender: Node, to: Node, message: Numbered) -> None:
        """A site that follows the sender takes the number, and reports."""
        self.receive(sender, to, message)
        self.on_number(sender, to, message)

    @deliver
    def receive_report(self, sender: Node, to: Node, message: Report) -> None:
        """With the last report the leader applies the rule."""
        self.receive(sender, to, message)
        self.on_report(sender, to, message)

    @deliver
    def receive_attempt(self, sender: Node, to: Node, message: Attempt) -> None:
        """A site that follows the sender in this election moves to the target, and accepts."""
        self.receive(sender, to, message)
        self.on_attempt(sender, to, message)

    @deliver
    def receive_accept(self, sender: Node, to: Node, message: Accept) -> None:
        """The leader counts an acceptance, and decides once it has a quorum."""
        self.receive(sender, to, message)
        self.on_accept(sender, to, message)

    @deliver
    def receive_decision(self, sender: Node, to: Node, message: DecisionNotice) -> None:
        """A site receives the decision. A notice that contradicts its state is refused."""
        self.receive(sender, to, message)
        self.on_decision(to, message)

    # Failures

    @partition
    def regroup(self, node: Node) -> None:
        """A site changes sides; messages between the sides are lost."""
        within(self.regroupings < self.max_regroupings, "more changes of sides")
        self.regroupings += 1
        if node in self.far_side:
            self.far_side.discard(node)
        else:
            self.far_side.add(node)
        self.changed = each(True)
        for other in self.sites:
            if not self.same_side(node, other):
                self.cut(node, other)

    @crash
    def crash_node(self, node: Node) -> None:
        """A site crashes; messages to and from it are lost."""
        super().crash_node(node)
        self.changed = each(True)
        for other in self.sites:
            self.cut(node, other)

    def recover(self, node: Node) -> None:
        """A restarted site waits for the next election."""
        self.changed = each(True)

    def cut(self, one: Node, other: Node) -> None:
        """Drop all messages between two sites."""
        self.channels[one][other] = empty()
        self.channels[other][one] = empty()

    def same_side(self, one: Node, other: Node) -> bool:
        """No partition separates the two sites."""
        return (one in self.far_side) == (other in self.far_side)

    def connected(self, one: Node, other: Node) -> bool:
        """Both sites are up and on the same side."""
        return self.up[one] and self.up[other] and self.same_side(one, other)

    def dispatch(self, sender: Node, to: Node, message: Message) -> None:
        """Send a message, or drop it if the sites are not connected."""
        if self.connected(sender, to):
            self.send(sender, to, message)

    # The promises are in invariants/commit_termination.py.

    def left_alone(self, site: Node) -> bool:
        """No election or message is pending for the site."""
        return not self.changed[site] and not any(
            self.connected(site, s)
            and (self.role[s] is not Role.FOLLOWING or len(self.channels[s][site]) > 0)
            for s in self.sites
        )

    def in_quorum(self, site: Node) -> bool:
        """The site is connected to a quorum, counting itself."""
        return is_quorum(Set(s for s in self.sites if self.connected(site, s)), self.sites)
