"""Known mistakes in quorum commit."""

from __future__ import annotations

from ...language import Node, Set, flaw, is_quorum
from .three_phase_late import LateQuorumCommit, Packet
from .three_phase_quorum import QuorumThreePhaseCommit
from .three_phase_sites import Accept, Attempt, QuorumCommit, State


class SkeenQuorumCommit(QuorumCommit):
    """Sites that can follow the protocol that E3PC improves on, over any network.

    Skeen, 'A Quorum-Based Commit Protocol' (1982). A site never changes between pre-committed and
    pre-aborted, so a connected quorum can block.
    """

    def by_skeen(self) -> bool:
        """The sites follow Skeen's protocol. A spec overrides this to switch it on."""
        return False

    def goal(self, leader: Node, members: Set[Node]) -> State | None:
        """Skeen's rule ignores the order of attempts."""
        if self.by_skeen():
            return self.plain_rule(leader, members)
        return super().goal(leader, members)

    def plain_rule(self, leader: Node, members: Set[Node]) -> State | None:
        """Skeen: a quorum of pc and w pre-commits, one of pa and w pre-aborts, else it blocks."""
        pre_committed = Set(s for s in members if self.reported(leader, s) is State.PRE_COMMITTED)
        pre_aborted = Set(s for s in members if self.reported(leader, s) is State.PRE_ABORTED)
        if len(pre_committed) > 0 and is_quorum(members - pre_aborted, self.sites):
            return State.PRE_COMMITTED
        if is_quorum(members - pre_committed, self.sites):
            return State.PRE_ABORTED
        return None

    def movable(self, site: Node) -> bool:
        """Skeen's attempts move only uncertain sites."""
        return not self.by_skeen() or self.state[site] is State.UNCERTAIN

    def move_members(self, leader: Node, goal: State, members: Set[Node]) -> None:
        """Members that reported the goal count towards the quorum at once."""
        if self.by_skeen():
            there = Set(s for s in members if self.reported(leader, s) is goal)
            self.stand_down(leader)
            self.accepted[leader] = there
            self.attempt(leader, goal, members - {leader})
        else:
            super().move_members(leader, goal, members)

    def accept_own_attempt(self, leader: Node, goal: State) -> None:
        """A leader that cannot move still asks the others to."""
        if self.movable(leader):
            super().accept_own_attempt(leader, goal)

    def on_attempt(self, sender: Node, to: Node, message: Attempt) -> None:
        """A site that cannot move accepts only if it is in the target state already."""
        if self.movable(to):
            super().on_attempt(sender, to, message)
        elif (
            self.follows(to, sender)
            and self.last_elected[to] == message.number
            and self.state[to] is message.target
        ):
            self.dispatch(to, sender, Accept(message.number))


class FlawedQuorumThreePhaseCommit(QuorumThreePhaseCommit, SkeenQuorumCommit):
    """Quorum commit that can block after a second failure."""

    quorum3pc_lost_quorum_blocks: bool = flaw("D06: Skeen's rule, without the two counters")

    def by_skeen(self) -> bool:
        """D06 is Skeen's protocol."""
        return self.quorum3pc_lost_quorum_blocks


class FlawedLateQuorumCommit(LateQuorumCommit):
    """Quorum commit that relies on view synchrony without having it."""

    late_report_counts: bool = flaw("a leader counts a report of an earlier election")

    def is_current(self, message: Packet) -> bool:
        """The election of a report is not checked."""
        return self.late_report_counts or super().is_current(message)
