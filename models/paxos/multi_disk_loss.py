"""Multi-Paxos whose acceptors can lose their disks, including their promises."""

from __future__ import annotations

from typing import Annotated

from ...language import Map, between, crash, deliver, each, parameter, require, within, witness
from .multi import Accept, MultiPaxos, Prepare
from .voting import Acceptor


class MultiPaxosDiskLoss(MultiPaxos):
    """An acceptor that has lost its disk never promises or votes again.

    Chandra, Griesemer and Redstone, 'Paxos Made Live' (2007), section 5.1, except that a non-voting
    member stays one. Left out: disk losses of replicas, which can fetch the chosen commands again.
    """

    max_losses: int = parameter(1, at_least=0, at_most=4)

    losses: Annotated[int, between(0, "max_losses")] = 0  # how many disks were lost
    # The highest slot proposed when the acceptor lost its disk; -1 while it has one.
    lost_at: Map[Acceptor, Annotated[int, between(-1, "slots")]] = each(-1)

    @crash
    def lose_disk(self, acceptor: Acceptor) -> None:
        """An acceptor loses its promise and its votes, and detects the loss."""
        require(self.max_bal[acceptor] >= 0)  # else there is nothing to lose
        within(self.losses < self.max_losses, "more lost disks")
        self.losses += 1
        self.max_bal[acceptor] = -1
        for slot in range(1, self.slots + 1):
            self.votes[acceptor][slot] = None
        self.lost_at[acceptor] = max((accept.slot for accept in self.accepts), default=0)

    @deliver
    def phase_1b(self, acceptor: Acceptor, prepare: Prepare) -> None:
        """An acceptor that has its disk promises."""
        require(self.takes_part(acceptor))
        super().phase_1b(acceptor, prepare)

    @deliver
    def phase_2b(self, acceptor: Acceptor, accept: Accept) -> None:
        """An acceptor that has its disk votes as asked."""
        require(self.takes_part(acceptor))
        super().phase_2b(acceptor, accept)

    def takes_part(self, acceptor: Acceptor) -> bool:
        """The acceptor is a voting member."""
        return self.lost_at[acceptor] == -1

    @witness
    def chosen_without(self) -> bool:
        """A command is chosen in a ballot that an acceptor without its disk never promised."""
        return any(
            self.is_chosen(accept)
            and any(
                not self.takes_part(a) and not self.has_promised(a, accept.ballot)
                for a in self.acceptors
            )
            for accept in self.accepts
        )
