"""Variants of the protocol, and the names of the mistakes in `flaws.py`."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum

from quorate.runtime.contract import switch_to_flawed

from .messages import Decision


class PresumedOutcome(Enum):
    """The outcome assumed for an unknown transaction, which saves records and messages.

    NOTHING: two-phase commit as in BHG 7.4; both outcomes are logged and acknowledged.
    ABORT: aborts are neither logged by the coordinator nor acknowledged; no start record.
    COMMIT: commits are not acknowledged; the start ("collecting") record must be forced.
    Mohan, Lindsay, Obermarck 1986, sections 3 and 4.
    """

    NOTHING = "nothing"
    ABORT = "abort"
    COMMIT = "commit"


class TerminationMode(Enum):
    """The protocol by which an uncertain participant reaches a decision.

    COOPERATIVE: it asks coordinator and peers, and blocks while nobody knows (BHG 7.4).
    FORWARDING: each site forwards the decision to all others before deciding, so a time-out
    means that nobody decided: Abort. Needs a synchronous network that loses nothing between
    running processes, and time-outs longer than the forwarding takes (Babaoglu and Toueg 1993).
    The coordinator logs its start and its decision under every presumption.
    """

    COOPERATIVE = "cooperative"
    FORWARDING = "forwarding"


class TwoPhaseFlaw(Enum):
    """Known mistakes, for checking the checkers; the values are the names in specs and traces."""

    ABORT_AFTER_YES = "abort_after_yes"
    HEURISTIC_COMMIT = "heuristic_commit"
    PEER_READY_MEANS_ABORT = "peer_ready_means_abort"
    RECOVER_READY_ABORTS = "recover_ready_aborts"
    DECISION_NOT_FORCED = "decision_not_forced"
    YES_NOT_FORCED = "yes_not_forced"
    MISSING_VOTE = "missing_vote"
    PRESUMED_ABORT_FORGETS_COMMIT = "presumed_abort_forgets_commit"
    PRESUMED_COMMIT_NO_COLLECTING_RECORD = "presumed_commit_no_collecting_record"
    DELIVER_BEFORE_FORWARD = "deliver_before_forward"
    BACKUP_TM_READS_STATE = "backup_tm_reads_state"
    FORGET_DROPS_OUTCOME = "forget_drops_outcome"
    FORGET_NOT_FORCED = "forget_not_forced"


@dataclass(frozen=True)
class TwoPhaseOptions:
    """A variant; every process of a system must run the same one."""

    presumption: PresumedOutcome = PresumedOutcome.NOTHING
    termination: TerminationMode = TerminationMode.COOPERATIVE
    flaws: frozenset[TwoPhaseFlaw] = frozenset()

    def __post_init__(self) -> None:
        switch_to_flawed(self, self.flaws)

    @property
    def logs_start(self) -> bool:
        """True if the coordinator forces a start record before it asks for votes."""
        return not self._saves_records

    def logs_decision(self, decision: Decision) -> bool:
        """True if the coordinator forces a record of this decision."""
        return not self._saves_records or decision is Decision.COMMIT

    @property
    def _saves_records(self) -> bool:
        # Forwarding sends Commit before it is logged, so an empty log would not imply Abort.
        cooperative = self.termination is TerminationMode.COOPERATIVE
        return self.presumption is PresumedOutcome.ABORT and cooperative

    def acknowledged(self, decision: Decision) -> bool:
        """True if the coordinator waits for acknowledgements of this decision."""
        match self.presumption:
            case PresumedOutcome.NOTHING:
                return True
            case PresumedOutcome.ABORT:
                return decision is Decision.COMMIT
            case PresumedOutcome.COMMIT:
                return decision is Decision.ABORT

    @property
    def presumed(self) -> Decision:
        """The answer to an inquiry about a transaction that the coordinator knows nothing of.

        Abort is safe under NOTHING too: a commit is kept until all participants have acknowledged
        it, and after that none of them asks.
        """
        return Decision.COMMIT if self.presumption is PresumedOutcome.COMMIT else Decision.ABORT
