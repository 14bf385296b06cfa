"""Two-phase commit in which participants and coordinator forget a finished transaction."""

from __future__ import annotations

from ...language import (
    Map,
    Node,
    Set,
    action,
    deliver,
    each,
    empty,
    require,
    timeout,
    volatile,
    witness,
)
from .two_phase_system import (
    CoordinatorLog,
    CoordinatorState,
    Decision,
    DecisionNotice,
    Log,
    PeerInquiry,
    PresumedOutcome,
    State,
    TwoPhaseCommitSystem,
    VoteRequest,
)


class TwoPhaseCommitForgetting(TwoPhaseCommitSystem):
    """The system of `two-phase-commit-system`, with garbage collection at any permitted time.

    The rules are those of `Forget` and `Ended` in `implementations.two_phase_commit`. A participant
    first forgets all but the outcome, and erases that too once old messages have expired. A site
    that has erased the transaction cannot tell it from a new one.

    Left out: a crash that undoes the discarding of log entries (it leads to the state of a site
    that crashed before it discarded them).
    """

    # The participant keeps only the outcome. Recovery reads the whole transaction back.
    forgotten: Map[Node, bool] = volatile(each(False))

    # History: those that have ever forgotten, and those that have erased and not voted Yes since.
    released: Set[Node] = empty()
    erased: Set[Node] = empty()

    # Garbage collection

    @action
    def forget_transaction(self, participant: Node) -> None:
        """A participant forces its decision and keeps only that, once all have decided.

        The coordinator's end is permission too, except under presumed commit.
        """
        require(self.has_decided(participant) and not self.forgotten[participant])
        require(
            all(len(self.decisions[p]) > 0 for p in self.participants)
            or (self.ended() and self.presumption is not PresumedOutcome.COMMIT)
        )
        self.released.add(participant)
        self.keep_outcome(participant)

    @action
    def erase(self, participant: Node) -> None:
        """A participant waits until all messages have expired, then drops outcome and log."""
        require(self.has_decided(participant))
        require(self.released == self.participants and self.ended())
        self.network = empty()
        self.drop_all(participant)

    @action
    def erase_coordinator(self) -> None:
        """The coordinator discards its log entries, whatever is still in flight."""
        require(self.ended())
        require(self.coordinator_log is not CoordinatorLog.NONE)
        self.coordinator_log = CoordinatorLog.NONE

    # A participant that knows nothing of the transaction

    @deliver
    def vote_yes(self, message: VoteRequest) -> None:
        """A participant votes Yes, also on an erased transaction that it takes for a new one."""
        super().vote_yes(message)
        self.erased.discard(message.to)

    @deliver
    def receive_decision(self, message: DecisionNotice) -> None:
        """A participant takes the decision; on an unknown transaction it only acknowledges it."""
        if self.knows_nothing(message.to):
            self.receive(message)
            require(self.reachable(message.to))
            if message.decision is Decision.ABORT:
                self.refuse(message.to)
            self.acknowledge(message.to, message.decision)
        else:
            super().receive_decision(message)

    @deliver
    def receive_peer_inquiry(self, message: PeerInquiry) -> None:
        """A peer answers; Abort on an unknown transaction, as it believes it has not voted."""
        require(message in self.network)
        if self.knows_nothing(message.to):
            self.refuse(message.to)
        super().receive_peer_inquiry(message)

    @timeout
    def time_out_working(self, participant: Node) -> None:
        """A participant times out waiting for VOTE-REQ; an erased transaction has no timer."""
        require(participant not in self.erased)
        super().time_out_working(participant)

    def recover(self, node: Node) -> None:
        """Recovery finds nothing of an erased transaction, but reports a later refusal."""
        if node not in self.erased:
            super().recover(node)
        elif self.log[node] is Log.ABORT:
            self.take(node, Decision.ABORT)

    # Rules and helpers

    def ended(self) -> bool:
        """True if the coordinator is up and has finished with the transaction."""
        return self.coordinator is CoordinatorState.FORGOTTEN

    def knows_nothing(self, participant: Node) -> bool:
        """True if the participant has recorded nothing since it erased the transaction."""
        return participant in self.erased and self.state[participant] is State.WORKING

    def remembers_yes(self, participant: Node) -> bool:
        """The vote is erased with the rest."""
        return participant not in self.erased and super().remembers_yes(participant)

    def keep_outcome(self, participant: Node) -> None:
        """The participant forces its decision record and drops everything else."""
        self.forgotten[participant] = True
        committed = self.state[participant] is State.COMMITTED
        self.log[participant] = Log.COMMIT if committed else Log.ABORT

    def drop_all(self, participant: Node) -> None:
        """The participant keeps nothing of the transaction."""
        self.erased.add(participant)
        self.forgotten[participant] = False
        self.state[participant] = State.WORKING
        self.log[participant] = Log.NONE

    def refuse(self, participant: Node) -> None:
        """The participant records an abort; its application has no work and is not told."""
        self.state[participant] = State.ABORTED
        self.log[participant] = Log.ABORT

    @witness
    def commit_erased(self) -> bool:
        """A committed transaction is gone from every log."""
        gone = self.erased == self.participants and self.coordinator_log is CoordinatorLog.NONE
        return gone and self.coordinator_committed()
