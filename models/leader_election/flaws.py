"""Known mistakes in leader election."""

from __future__ import annotations

from ...language import Map, Node, flaw, require, timeout
from .bully import Bully, Status
from .bully_messages import Coordinator
from .chang_roberts import ChangRoberts
from .ring import Message, Number, RingLeaderElection, RingProcess


class FlawedRingLeaderElection(RingLeaderElection):
    """An election whose numbers are not unique, or not compared."""

    duplicate_ids: bool = flaw("E01: two processes may have the same number")
    no_comparison: bool = flaw("E02: lower numbers are passed on too")

    def all_different(self, numbers: Map[RingProcess, Number]) -> bool:
        """E01 allows any numbering."""
        return self.duplicate_ids or super().all_different(numbers)

    def outranks_receiver(self, message: Message) -> bool:
        """E02 has `!=` for `>`."""
        return super().outranks_receiver(message) or (
            self.no_comparison and message.number != self.number[message.to]
        )


class FlawedChangRoberts(ChangRoberts):
    """An election that trusts a network which loses messages."""

    lost_token: bool = flaw("E03: a lost message is not sent again")

    @timeout
    def resend(self, process: Node) -> None:
        """E03 has no timer."""
        require(not self.lost_token)
        super().resend(process)


class FlawedBully(Bully):
    """A bully that does not wait, or whose announcements can be confused."""

    bully_async: bool = flaw("E04: a node that does not answer in time is taken for dead")
    bully_no_recovery_check: bool = flaw("E05: the highest node leads as soon as it has restarted")
    leader_without_epoch: bool = flaw("E06: a halted node accepts the announcement of any election")

    @timeout
    def check(self, node: Node) -> None:
        """E04 ends the election at the first time-out."""
        super().check(node)
        if self.bully_async and self.status[node] is Status.HALTING:
            self.win(node)

    def recover(self, node: Node) -> None:
        """E05 does not wait for the others to halt."""
        super().recover(node)
        if self.bully_no_recovery_check and self.status[node] is Status.HALTING:
            self.win(node)

    def expects(self, message: Coordinator) -> bool:
        """E06 reads neither number of the announcement."""
        if self.leader_without_epoch:
            return self.status[message.to] is Status.WAITING and self.epoch[message.to] is not None
        return super().expects(message)
