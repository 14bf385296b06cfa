"""Known mistakes in three-phase and quorum commit, switched on by the cores' argument `flaws`."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace

from quorate.runtime.contract import FlawedVariant

from .messages import Decision, SiteState
from .participant import Participant, ParticipantTransaction, _Step
from .quorum import QuorumSite, QuorumTransaction, _decided_among, _is_quorum, _to
from .quorum_messages import Accept, Attempt, QuorumEffect, QuorumState, Report
from .termination import TerminationAction

_QuorumStep = tuple[QuorumTransaction, tuple[QuorumEffect, ...]]
_NO_COUNTERS = "quorum3pc_lost_quorum_blocks"


class FlawedParticipant(Participant, FlawedVariant, of=Participant):
    """Mistakes in termination and recovery."""

    def _termination_rule(self, states: set[SiteState]) -> TerminationAction:
        ruling = super()._termination_rule(states)
        if self.has("uncertain_means_commit") and states <= {SiteState.UNCERTAIN}:
            return TerminationAction.COMMIT
        if self.has("backup_skips_phase1") and ruling is TerminationAction.PREPARE_OTHERS:
            return TerminationAction.COMMIT
        if self.has("mixed_means_abort") and ruling is TerminationAction.PREPARE_OTHERS:
            return TerminationAction.ABORT
        return ruling

    def _recover_undecided(self, name: str, known: ParticipantTransaction) -> _Step:
        if self.has("recover_p_commits") and known.state is SiteState.PREPARED:
            return self._settle(name, known, Decision.COMMIT)
        if self.has("recover_aborts"):
            return self._settle(name, known, Decision.ABORT)
        return super()._recover_undecided(name, known)


def rule(states: Iterable[SiteState], flaws: frozenset[str]) -> TerminationAction:
    """The termination rule of a participant that has these flaws."""
    return Participant("", flaws=flaws)._termination_rule(set(states))


class FlawedQuorumSite(QuorumSite, FlawedVariant, of=QuorumSite):
    """Counts late reports, or runs Skeen's protocol of 1982, which moves only uncertain sites."""

    def _is_current(self, known: QuorumTransaction, report: Report) -> bool:
        return self.has("late_report_counts") or super()._is_current(known, report)

    def _decision_rule(self, reports: Iterable[Report], sites: int) -> QuorumState | None:
        if self.has(_NO_COUNTERS):
            return plain_rule(reports, sites)
        return super()._decision_rule(reports, sites)

    def _recovery_attempt(
        self,
        name: str,
        known: QuorumTransaction,
        target: QuorumState,
        reports: Mapping[str, Report],
    ) -> _QuorumStep:
        if not self.has(_NO_COUNTERS):
            return super()._recovery_attempt(name, known, target, reports)
        if known.state is QuorumState.UNCERTAIN:
            known = replace(known, state=target, last_attempt=known.last_elected)
        states = {site: report.state for site, report in reports.items()} | {self.site: known.state}
        there = frozenset(site for site, state in states.items() if state is target)
        after, effects = self._decide_on_quorum(name, known, target, there)
        return after, (*_to(reports, Attempt(name, known.last_elected, target)), *effects)

    def _accept(self, known: QuorumTransaction, sender: str, attempt: Attempt) -> _QuorumStep:
        if not self.has(_NO_COUNTERS) or known.state is QuorumState.UNCERTAIN:
            return super()._accept(known, sender, attempt)
        accept = Accept(attempt.transaction, attempt.number)
        return known, _to([sender], accept) if known.state is attempt.target else ()


def plain_rule(reports: Iterable[Report], sites: int) -> QuorumState | None:
    """Skeen 1982: a quorum of pc and w pre-commits, one of pa and w pre-aborts, else it blocks."""
    known = tuple(reports)
    decided = _decided_among(known)
    if decided is not None:
        return decided
    states = [report.state for report in known]
    uncertain = states.count(QuorumState.UNCERTAIN)
    pre_committed = states.count(QuorumState.PRE_COMMITTED)
    if pre_committed and _is_quorum(pre_committed + uncertain, sites):
        return QuorumState.PRE_COMMITTED
    if _is_quorum(states.count(QuorumState.PRE_ABORTED) + uncertain, sites):
        return QuorumState.PRE_ABORTED
    return None
