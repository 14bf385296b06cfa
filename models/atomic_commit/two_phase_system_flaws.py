"""Known mistakes in the two-phase commit system and its variants."""

from __future__ import annotations

from ...language import Node, Set, action, deliver, empty, flaw, require, timeout
from .two_phase_backup import BackupState, TwoPhaseCommitBackup, UncertainReport
from .two_phase_forgetting import TwoPhaseCommitForgetting
from .two_phase_forwarding import TwoPhaseCommitForwarding
from .two_phase_system import Decision, Log, State, TwoPhaseCommitSystem, Uncertain


class FlawedTwoPhaseCommitSystem(TwoPhaseCommitSystem):
    """Two-phase commit with mistakes in termination, recovery and logging."""

    abort_after_yes: bool = flaw("C02: an uncertain participant times out and aborts alone")
    heuristic_commit: bool = flaw("C03: an uncertain participant times out and commits alone")
    peer_ready_means_abort: bool = flaw("C04: a peer that is uncertain too is taken for an abort")
    recover_ready_aborts: bool = flaw("C05: a participant with a yes record aborts at recovery")
    decision_not_forced: bool = flaw("C06: the decision is sent before its record is forced")
    yes_not_forced: bool = flaw("C07: YES is sent before the yes record is forced")
    missing_vote: bool = flaw("C08: the coordinator commits with one vote missing")
    presumed_abort_forgets_commit: bool = flaw(
        "C09: a commit is forgotten before all have acknowledged it"
    )
    presumed_commit_no_collecting_record: bool = flaw(
        "C10: no record is forced before the vote requests are sent"
    )

    @timeout
    def time_out_uncertain(self, participant: Node) -> None:
        """An uncertain participant times out; with C02 or C03 it decides instead of asking."""
        if self.heuristic_commit or self.abort_after_yes:
            require(not self.timely)
            require(self.up[participant])
            require(self.state[participant] is State.UNCERTAIN)
            self.take(participant, Decision.COMMIT if self.heuristic_commit else Decision.ABORT)
        else:
            super().time_out_uncertain(participant)

    @deliver
    def receive_uncertain(self, message: Uncertain) -> None:
        """A participant hears that a peer is uncertain too; with C04 it aborts."""
        super().receive_uncertain(message)
        if self.peer_ready_means_abort and self.state[message.to] is State.UNCERTAIN:
            self.take(message.to, Decision.ABORT)

    def recover(self, node: Node) -> None:
        """C05 aborts in spite of a yes record."""
        if self.recover_ready_aborts and self.log[node] is Log.YES:
            self.take(node, Decision.ABORT)
        else:
            super().recover(node)

    def logs_decision(self, decision: Decision) -> bool:
        """C06 forces no decision record."""
        return not self.decision_not_forced and super().logs_decision(decision)

    def force_yes_record(self, participant: Node) -> None:
        """C07 forces no yes record."""
        if not self.yes_not_forced:
            super().force_yes_record(participant)

    def can_commit(self) -> bool:
        """C08 is off by one."""
        if self.missing_vote:
            return len(self.yes_votes) + 1 >= len(self.participants)
        return super().can_commit()

    def awaits(self, decision: Decision) -> bool:
        """C09 does not wait for acknowledgements of a commit."""
        if self.presumed_abort_forgets_commit and decision is Decision.COMMIT:
            return False
        return super().awaits(decision)

    def logs_start(self) -> bool:
        """C10 forces no collecting record."""
        return not self.presumed_commit_no_collecting_record and super().logs_start()


class FlawedTwoPhaseCommitBackup(TwoPhaseCommitBackup):
    """A backup that decides by itself, as if it could read all states at once."""

    backup_tm_reads_state: bool = flaw(
        "C12: the backup decides from the states it is told: all uncertain is commit, silence abort"
    )

    @deliver
    def receive_uncertain_report(self, message: UncertainReport) -> None:
        """The backup notes an uncertain participant; with C12 it commits once all are."""
        super().receive_uncertain_report(message)
        if (
            self.backup_tm_reads_state
            and self.backup is BackupState.ASKING
            and self.uncertain == self.participants
        ):
            self.pass_on(Decision.COMMIT)

    @timeout
    def time_out_reports(self) -> None:
        """The backup times out; with C12 it aborts instead of asking again."""
        if self.backup_tm_reads_state:
            require(self.backup is BackupState.ASKING)
            self.pass_on(Decision.ABORT)
        else:
            super().time_out_reports()


class FlawedTwoPhaseCommitForgetting(TwoPhaseCommitForgetting):
    """Garbage collection that keeps too little."""

    forget_drops_outcome: bool = flaw("a participant keeps nothing while messages may still arrive")
    forget_not_forced: bool = flaw("a participant forgets without forcing its decision record")

    def keep_outcome(self, participant: Node) -> None:
        """The outcome is dropped, or kept in memory only."""
        if self.forget_drops_outcome:
            self.drop_all(participant)
        elif self.forget_not_forced:
            self.forgotten[participant] = True
        else:
            super().keep_outcome(participant)


class FlawedTwoPhaseCommitForwarding(TwoPhaseCommitForwarding):
    """A broadcast that is not uniform: `ACP_NB_WRONG_TLC` of tlaplus/Examples."""

    deliver_before_forward: bool = flaw("C11: a participant decides before it forwards")

    owing: Set[Node] = empty()  # participants that have decided and not yet forwarded

    def relay(self, participant: Node, decision: Decision) -> None:
        """C11 decides now and forwards later."""
        if self.deliver_before_forward:
            self.take(participant, decision)
            self.owing.add(participant)
        else:
            super().relay(participant, decision)

    @action
    def proceed(self, participant: Node) -> None:
        """A participant takes its second step; with C11 that is the forwarding."""
        if participant in self.owing:
            require(self.up[participant])
            self.owing.discard(participant)
            self.forward(participant)
        else:
            super().proceed(participant)

    def decision_may_come(self) -> bool:
        """Time-outs also wait for a postponed forwarding."""
        return super().decision_may_come() or any(self.up[p] for p in self.owing)
