"""The two-phase commit system with a mapping to two-phase-commit, for its counterexamples."""

from __future__ import annotations

from ...language import Node, Set, assume, deliver, empty, refines, within
from .two_phase import Abort, Commit, Message, Prepared, TmState, TwoPhaseCommit
from .two_phase_system import PeerInquiry, PresumedOutcome, TwoPhaseCommitSystem, VoteReply


class TwoPhaseCommitMapped(TwoPhaseCommitSystem):
    """The runs of two-phase-commit-system in which peers answer only after the decision.

    In the others a prepared participant may learn of an abort from a peer while the coordinator is
    undecided. That is safe, but Gray and Lamport's protocol has no such step.
    """

    counted: Set[Node] = empty()  # history: the Yes votes that the coordinator has ever held

    @assume
    def decides_every_abort(self) -> bool:
        """The mapping needs a decision for every abort, which presumed abort omits in a crash."""
        return self.presumption is not PresumedOutcome.ABORT

    @deliver
    def receive_vote(self, message: VoteReply) -> None:
        """The coordinator records a vote, and a Yes enters the history (BHG 7.4, step 3)."""
        super().receive_vote(message)
        self.counted |= self.yes_votes

    @deliver
    def receive_peer_inquiry(self, message: PeerInquiry) -> None:
        """A peer answers, once the coordinator has decided (BHG 7.4)."""
        super().receive_peer_inquiry(message)
        within(len(self.coordinator_decisions) > 0, "answers of peers before the decision")

    @refines(TwoPhaseCommit)
    def two_phase_commit(self) -> TwoPhaseCommit:
        """A Yes vote is a Prepared message, and a decision is its broadcast."""
        sent: Set[Message] = {Prepared(one) for one in self.participants if self.voted_yes(one)}
        decided = TmState.INIT
        if self.coordinator_committed():
            sent |= {Commit()}
            decided = TmState.COMMITTED
        if self.coordinator_aborted():
            sent |= {Abort()}
            decided = TmState.ABORTED
        return TwoPhaseCommit(
            rms=self.participants,
            rm_state={one: self.rm_state(one) for one in self.participants},
            tm_state=decided,
            tm_prepared=Set(self.counted),
            messages=sent,
        )
