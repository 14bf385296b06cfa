"""Two-phase commit with a backup coordinator that drives termination."""

from __future__ import annotations

from enum import Enum

from ...language import Node, Set, deliver, empty, record, require, timeout
from .two_phase_system import Decision, DecisionNotice, State, TwoPhaseCommitSystem


class BackupState(Enum):
    """The state of the backup coordinator."""

    IDLE = "idle"
    ASKING = "asking"
    COMMITTED = "committed"
    ABORTED = "aborted"


@record
class BackupInquiry:
    """Backup to participant: DECISION-REQ."""

    to: Node


@record
class UncertainReport:
    """Participant to backup: it voted Yes and knows no decision."""

    sender: Node


@record
class DecisionReport:
    """Participant to backup: its decision."""

    decision: Decision


BackupMessage = BackupInquiry | UncertainReport | DecisionReport


class TwoPhaseCommitBackup(TwoPhaseCommitSystem):
    """The system of `two-phase-commit-system` and a backup that takes over from the coordinator.

    A message-passing version of `BTM` in `2PCwithBTM` of tlaplus/Examples (Demirbas). There the
    backup reads all states in one step and the coordinator never times out. Here it forwards a
    decision that a participant knows, aborts participants that have not voted, and otherwise waits.
    It never decides by itself, so it needs no log. It does not crash.
    """

    # The backup: its state, the participants that reported uncertainty, and its messages.
    backup: BackupState = BackupState.IDLE
    uncertain: Set[Node] = empty()
    backup_network: Set[BackupMessage] = empty()

    @timeout
    def take_over(self) -> None:
        """The coordinator is down: the backup asks all participants."""
        require(not self.coordinator_up)
        require(self.backup is BackupState.IDLE)
        self.backup = BackupState.ASKING
        self.inquire()

    @deliver
    def receive_backup_inquiry(self, message: BackupInquiry) -> None:
        """A participant reports its decision, aborts if it has not voted, or is uncertain."""
        self.receive_backup(message)
        participant = message.to
        require(self.reachable(participant))
        if self.state[participant] is State.WORKING:
            self.abort_alone(participant)
        if self.state[participant] is State.UNCERTAIN:
            self.backup_network.add(UncertainReport(participant))
        else:
            self.backup_network.add(DecisionReport(self.outcome(participant)))

    @deliver
    def receive_uncertain_report(self, message: UncertainReport) -> None:
        """The backup notes the report and waits: the coordinator may have decided either way."""
        self.receive_backup(message)
        if self.backup is BackupState.ASKING:
            self.uncertain.add(message.sender)

    @deliver
    def receive_decision_report(self, message: DecisionReport) -> None:
        """The backup forwards a reported decision. A conflicting report is refused."""
        self.receive_backup(message)
        if self.backup is BackupState.ASKING:
            self.pass_on(message.decision)
        else:
            committed = self.backup is BackupState.COMMITTED
            require(committed == (message.decision is Decision.COMMIT))

    @timeout
    def time_out_reports(self) -> None:
        """The backup asks again, because a silent participant may have committed."""
        require(self.backup is BackupState.ASKING)
        self.inquire()

    def inquire(self) -> None:
        """The backup asks all participants."""
        for participant in self.participants:
            self.backup_network.add(BackupInquiry(participant))

    def pass_on(self, decision: Decision) -> None:
        """The backup sends the decision to all participants."""
        committed = decision is Decision.COMMIT
        self.backup = BackupState.COMMITTED if committed else BackupState.ABORTED
        for participant in self.participants:
            self.send(DecisionNotice(participant, decision))

    def receive_backup(self, message: BackupMessage) -> None:
        """Take a message out of the backup's network."""
        require(message in self.backup_network)
        if not self.duplicating:
            self.backup_network.discard(message)
