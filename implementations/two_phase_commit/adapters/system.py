"""Replays `two-phase-commit-system` on `implementations.two_phase_commit`, one transaction."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from quorate.harness import sessions
from quorate.language.ir.nodes import Kind
from quorate.models.atomic_commit import two_phase_system as spec
from quorate.runtime.contract import FollowUpEffect
from quorate.runtime.storage import StorageLog

from ... import two_phase_commit as core

T = "t"  # the only transaction
C = "coordinator"
CAST = {f"vote_{vote.value}": core.CastVote(T, vote) for vote in core.Vote}
OUTCOMES = {core.Decision.COMMIT: "committed", core.Decision.ABORT: "aborted"}

VOCABULARY = sessions.Vocabulary.of(
    core,
    spec=spec.TwoPhaseCommitSystem,
    others=(C,),
    begin=core.Enlist(T, C),
    timers=sessions.TimerEffects(ran_out=core.TimedOut),
    wire={core.DecisionRequest: (spec.PeerInquiry, spec.Inquiry)},
    actions={
        "request_commit": lambda self, _: self.feed(C, core.Request(T, self.names)),
        "decide": core.Decide(T),
    },
    once=("request_commit",),
    demands=dict.fromkeys(CAST, core.VoteRequested),
    answers={core.VoteRequested: lambda self, _: CAST.get(self.label.action)},
)


class TwoPhaseCommitSession(sessions.CoreSession[sessions.UnorderedNetwork]):
    """One coordinator, its participants, and the network between them."""

    vocabulary = VOCABULARY
    termination = core.TerminationMode.COOPERATIVE

    @property
    def options(self) -> core.TwoPhaseOptions:
        """The variant that the parameters and flaws of a trace name."""
        presumption = self.parameters.get("presumption", core.PresumedOutcome.NOTHING).value
        flaws = frozenset(core.TwoPhaseFlaw(flaw) for flaw in self.flaws)
        return core.TwoPhaseOptions(core.PresumedOutcome(presumption), self.termination, flaws)

    def create(self, name: str) -> Any:
        """A coordinator or a participant."""
        return core.Coordinator(self.options) if name == C else core.Participant(name, self.options)

    def recover(self, name: str, log: StorageLog) -> tuple[Any, tuple[core.Effect, ...]]:
        """Recover a core. A participant's application remembers its unfinished transaction."""
        if name == C:
            return core.Coordinator.recover(core.load(log), self.options)
        return core.Participant.recover(name, core.load(log), self.options, unfinished=[(T, C)])

    def observe(self, site: sessions.NodeUnderTest) -> None:
        """The first vote is history: an abort before the vote is a No."""
        site.note(vote=getattr(site.core.transactions.get(T), "vote", None))

    def crash(self, name: str) -> None:
        """A vote counts even if the site crashes in the step that casts it."""
        self.observe(self.sites[name])
        super().crash(name)

    def effects(self) -> Iterable[str]:
        """A step that no driver would ask for, or an `Ended` that is early or missing."""
        for name, site in self.sites.items():
            asked = {effect.event for effect in site.past(FollowUpEffect)}
            if not asked >= {*site.past(core.Decide), *site.past(core.Proceed)}:
                yield f"{name} goes on before it has said that it is ready"
        site = self.sites[C]
        has_forgotten = bool(site.past(core.Request)) and not known(site)
        if not site.crashes and has_forgotten != bool(site.past(core.Ended)):
            yield "the coordinator does not end the transaction when it forgets it"

    def unsettled(self) -> str:
        """A running participant without a decision, or a coordinator that has not ended."""
        for name, site in self.sites.items():
            own = known(site)
            if own and (name == C or not site.past(core.Decided) or own.decision is None):
                return f"{name} has not finished the transaction"
        return ""

    def state(self) -> Mapping[str, Any]:
        """The spec's variables. A crashed site's volatile state has its initial values."""
        own = known(self.sites[C])
        unknown = "forgotten" if self.sites[C].up and self.taken[Kind.REQUEST] else "idle"
        return {
            "coordinator": called(own, unknown),
            "yes_votes": own.yes if own else (),
            "no_votes": own.no if own else (),
            "acknowledged": own.acknowledged if own else (),
            "state": self.each(lambda site: called(known(site), "working")),
            "vote": self.each(lambda site: site.first.get("vote")),
            **self.each_and(C, log=last_record, decisions=sessions.ever(core.Decided, "decision")),
        }


def known(site: sessions.NodeUnderTest) -> Any:
    """A site's state of the transaction; None if it is down or has none."""
    return site.running and site.running.transactions.get(T)


def called(own: Any, unknown: str) -> str:
    """The spec's name for a transaction's state, or `unknown` for None."""
    return OUTCOMES.get(own.decision, own.phase.value) if own else unknown


def last_record(site: sessions.NodeUnderTest) -> Any:
    """The spec's name for the last durable record. The spec has no end records."""
    for record in reversed(site.surviving(core.load)):
        match record:
            case core.StartRecord():
                return "start"
            case core.YesRecord():
                return "yes"
            case core.DecisionRecord():
                return record.decision
    return "none"


adapter = sessions.InProcess(TwoPhaseCommitSession)
