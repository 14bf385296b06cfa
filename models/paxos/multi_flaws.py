"""Known mistakes in Multi-Paxos."""

from __future__ import annotations

from typing import Annotated

from ...language import Set, action, at_most, empty, flaw, require
from .multi import Accept, MultiPaxos, PaxosReplica, Promise, Vote
from .multi_disk_loss import MultiPaxosDiskLoss
from .voting import Acceptor


class FlawedMultiPaxos(MultiPaxos):
    """Multi-Paxos with mistakes in the handling of earlier slots."""

    multi_gap_skip: bool = flaw(
        "P17: a replica executes a slot although an earlier one is not chosen"
    )
    multi_repropose_highest_only: bool = flaw(
        "P18: of the votes reported, only those in the last slot count"
    )
    multi_gap_never_filled: bool = flaw("P19: a new leader leaves the gaps that it finds")

    def is_next(self, replica: PaxosReplica, slot: int) -> bool:
        """P17 allows any later slot."""
        if self.multi_gap_skip:
            return slot > self.last_slot[replica]
        return super().is_next(replica, slot)

    def latest(self, promises: Set[Promise], slot: int) -> Vote | None:
        """P18 overlooks the votes in a slot if a later slot has any."""
        if self.multi_repropose_highest_only and any(
            promise.votes[later] is not None
            for promise in promises
            for later in range(1, self.slots + 1)
            if later > slot
        ):
            return None
        return super().latest(promises, slot)

    def fill_gap(self, ballot: int, slot: int) -> None:
        """P19 proposes no no-ops."""
        if not self.multi_gap_never_filled:
            super().fill_gap(ballot, slot)


class FlawedMultiPaxosDiskLoss(MultiPaxosDiskLoss):
    """An acceptor that rejoins by the rule of 'Paxos Made Live' (2007), section 5.1.

    The rule is read strictly: the acceptor waits for a slot that had no accept request when the
    disk was lost, and has learned all commands up to that slot. It lacks only its promise.
    """

    mark_nonvoting_rejoin: bool = flaw("P16: it votes again when it has seen a later slot decided")

    # An acceptor that has rejoined may promise a ballot twice.
    promises: Annotated[Set[Promise], at_most("ballots * (len(acceptors) + max_losses)")] = empty()

    @action
    def rejoin(self, acceptor: Acceptor, accept: Accept) -> None:
        """An acceptor votes again after it sees a slot chosen that was opened after its loss.

        It learns the commands up to that slot from a leader, and stores them as its own votes.
        """
        require(self.mark_nonvoting_rejoin)
        require(accept in self.accepts)
        require(not self.takes_part(acceptor))
        require(accept.slot > self.lost_at[acceptor])
        told = Set(a for a in self.accepts if a.ballot == accept.ballot and a.slot <= accept.slot)
        require(all(self.is_chosen(one) for one in told))
        for one in told:
            self.votes[acceptor][one.slot] = Vote(one.ballot, one.value)
        self.max_bal[acceptor] = accept.ballot
        self.lost_at[acceptor] = -1
