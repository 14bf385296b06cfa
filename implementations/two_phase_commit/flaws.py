"""Known mistakes in two-phase commit, each an override of one rule; see `TwoPhaseOptions.flaws`."""

from __future__ import annotations

from dataclasses import replace

from quorate.runtime.contract import FlawedVariant, Persist

from .backup import BackupCoordinator, BackupTransaction
from .coordinator import Coordinator, CoordinatorTransaction
from .effects import Effect, ProceedWhenSent
from .messages import Decision
from .options import TwoPhaseFlaw, TwoPhaseOptions
from .participant import Participant, ParticipantPhase, ParticipantTransaction, _Step
from .records import Record

_Effects = tuple[Effect, ...]
_BackupStep = tuple[BackupTransaction | None, _Effects]


class FlawedOptions(TwoPhaseOptions, FlawedVariant, of=TwoPhaseOptions):
    """The mistake in the records that a presumption may omit."""

    @property
    def logs_start(self) -> bool:
        omits = self.has(TwoPhaseFlaw.PRESUMED_COMMIT_NO_COLLECTING_RECORD)
        return not omits and super().logs_start


class FlawedCoordinator(Coordinator, FlawedVariant, of=Coordinator):
    """Mistakes in taking, logging and forgetting the decision."""

    def _all_voted_yes(self, state: CoordinatorTransaction) -> bool:
        if self.has(TwoPhaseFlaw.MISSING_VOTE):
            return len(state.yes) >= len(state.participants) - 1
        return super()._all_voted_yes(state)

    def _decision_record(
        self, transaction: str, state: CoordinatorTransaction
    ) -> tuple[Persist[Record], ...]:
        writes = super()._decision_record(transaction, state)
        if self.has(TwoPhaseFlaw.DECISION_NOT_FORCED):
            return tuple(replace(write, forced=False) for write in writes)
        return writes

    def _write_ahead(self, record: _Effects, notices: _Effects) -> _Effects:
        if self.has(TwoPhaseFlaw.DECISION_NOT_FORCED):
            return (*notices, *record)
        return super()._write_ahead(record, notices)

    def _may_forget(self, state: CoordinatorTransaction) -> bool:
        committed = state.decision is Decision.COMMIT
        hasty = committed and self.has(TwoPhaseFlaw.PRESUMED_ABORT_FORGETS_COMMIT)
        return hasty or super()._may_forget(state)


class FlawedParticipant(Participant, FlawedVariant, of=Participant):
    """Mistakes in the uncertainty period, in forwarding and in forgetting."""

    def _force_yes(self, record: Record) -> Effect:
        if self.has(TwoPhaseFlaw.YES_NOT_FORCED):
            return Persist(record, forced=False)
        return super()._force_yes(record)

    def _time_out_uncertain(self, transaction: str, state: ParticipantTransaction) -> _Step:
        if self.has(TwoPhaseFlaw.HEURISTIC_COMMIT):
            return self._decided(transaction, state, Decision.COMMIT)
        if self.has(TwoPhaseFlaw.ABORT_AFTER_YES):
            return self._decided(transaction, state, Decision.ABORT)
        return super()._time_out_uncertain(transaction, state)

    def _uncertain_peer(self, transaction: str, state: ParticipantTransaction | None) -> _Step:
        gives_up = self.has(TwoPhaseFlaw.PEER_READY_MEANS_ABORT)
        if gives_up and state and state.phase is ParticipantPhase.UNCERTAIN:
            return self._decided(transaction, state, Decision.ABORT)
        return super()._uncertain_peer(transaction, state)

    def _recover_uncertain(
        self, transaction: str, state: ParticipantTransaction
    ) -> tuple[ParticipantTransaction, _Effects]:
        if self.has(TwoPhaseFlaw.RECOVER_READY_ABORTS):
            return self._decided(transaction, state, Decision.ABORT)
        return super()._recover_uncertain(transaction, state)

    def _forward(
        self, transaction: str, state: ParticipantTransaction, decision: Decision
    ) -> _Step:
        if not self.has(TwoPhaseFlaw.DELIVER_BEFORE_FORWARD):
            return super()._forward(transaction, state, decision)
        assert state.coordinator is not None
        after, effects = self._acknowledging(transaction, state, state.coordinator, decision)
        return replace(after, owes_forwarding=True), (*effects, ProceedWhenSent(transaction))

    def _proceed(self, transaction: str, state: ParticipantTransaction | None) -> _Step:
        if state and state.decision and state.owes_forwarding:
            sends = self._forwards(transaction, state, state.decision)
            return replace(state, owes_forwarding=False), sends
        return super()._proceed(transaction, state)

    def _forget(
        self, transaction: str, state: ParticipantTransaction | None, *, copies: bool
    ) -> _Step:
        copies = copies and not self.has(TwoPhaseFlaw.FORGET_DROPS_OUTCOME)
        outcome, effects = super()._forget(transaction, state, copies=copies)
        return outcome, () if copies and self.has(TwoPhaseFlaw.FORGET_NOT_FORCED) else effects


class FlawedBackup(BackupCoordinator, FlawedVariant, of=BackupCoordinator):
    """A backup that decides from the participants' states, as if no message were in flight."""

    def _keep_waiting(self, transaction: str, state: BackupTransaction) -> _BackupStep:
        all_uncertain = state.uncertain >= set(state.participants)
        if all_uncertain and self.has(TwoPhaseFlaw.BACKUP_TM_READS_STATE):
            return self._pass_on(transaction, state, Decision.COMMIT)
        return super()._keep_waiting(transaction, state)

    def _ask_again(self, transaction: str, state: BackupTransaction) -> _BackupStep:
        if self.has(TwoPhaseFlaw.BACKUP_TM_READS_STATE):
            # A silent participant counts as failed, although it may have committed.
            return self._pass_on(transaction, state, Decision.ABORT)
        return super()._ask_again(transaction, state)
