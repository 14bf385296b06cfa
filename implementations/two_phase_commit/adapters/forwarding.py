"""Replays `two-phase-commit-forwarding` on `implementations.two_phase_commit`."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Mapping
from dataclasses import replace
from typing import Any

from quorate.harness import sessions
from quorate.harness.adapter import StepRefused
from quorate.models.atomic_commit import two_phase_forwarding as spec
from quorate.models.atomic_commit.two_phase_system import Decision, DecisionNotice
from quorate.runtime.storage import StorageLog

from ... import two_phase_commit as core
from .system import VOCABULARY, C, T, TwoPhaseCommitSession

AWAIT_DECISION = core.SetTimer(T, core.TimerKind.DECISION)


def decision_image(sender: Any, to: Any, notice: core.DecisionNotice) -> Any:
    """The coordinator decides, participants forward."""
    decision = Decision(notice.decision.value)
    return spec.Forward(sender, to, decision) if sender else DecisionNotice(to, decision)


class ForwardingSession(TwoPhaseCommitSession):
    """Processes that crash stay down; the spec shows them as they were when they crashed."""

    vocabulary = replace(
        VOCABULARY,
        spec=spec.TwoPhaseCommitForwarding,
        needs=(sessions.NetworkGuarantee.NO_LOSS, sessions.NetworkGuarantee.BOUNDED_DELAY),
        wire={core.DecisionNotice: decision_image, core.Acknowledgement: None},
        actions={
            **VOCABULARY.actions,
            "proceed": core.Proceed(T),
            "proceed_coordinator": core.Proceed(T),
        },
    )
    termination = core.TerminationMode.FORWARDING

    def recover(self, name: str, log: StorageLog) -> tuple[Any, tuple[core.Effect, ...]]:
        """Refused: the spec has no restarts."""
        raise StepRefused(f"{name} stays down")

    def effects(self) -> Iterable[str]:
        """The spec has no acknowledgements, but each promises a decision."""
        yield from super().effects()
        for name, site in self.sites.items():
            if site.sent(core.Acknowledgement) and not site.past(core.Decided):
                yield f"{name} acknowledges before it has decided"

    def state(self) -> Mapping[str, Any]:
        """The spec's variables. A decided transaction without anybody to await is forgotten."""
        coordinator = self.sites[C]
        own = coordinator.core.transactions.get(T)
        decided = coordinator.past(core.Decided)
        decision = own.decision if own else next((record.decision for record in decided), None)
        undecided = own.phase if own else "idle"
        return {
            "coordinator": "decided" if decided else undecided,
            "yes_votes": own.yes if own else (),
            "no_votes": own.no if own else (),
            "coordinator_decision": decision,
            "phase": self.each(phase),
            "vote": self.each(lambda site: site.first.get("vote")),
            "decision": self.each(lambda site: known(site).decision),
            "owing": {name for name in self.names if known(self.sites[name]).owes_forwarding},
        }


class SimulatedForwarding(ForwardingSession):
    """Adds time-outs that outlast all forwarding, as the cores require."""

    def run_out(self, name: str, key: Hashable = None) -> None:
        """An uncertain participant's timer starts again while a decision may still come."""
        site = self.sites[name]
        if site.timers and AWAIT_DECISION in site.history and self.may_still_hear(name):
            self.carry_out(site, (AWAIT_DECISION,))
        else:
            super().run_out(name, key)

    def may_still_hear(self, name: str) -> bool:
        """True if a decision was sent since the site's timer started, or is yet to be sent."""
        for entry in reversed(self.chronicle):
            if entry == (name, AWAIT_DECISION):
                break
            if isinstance(getattr(entry[1], "message", None), core.DecisionNotice):
                return True
        shown = self.state()
        collecting = self.sites[C].up and shown["coordinator_decision"] is None
        return collecting or any(self.sites[node].up for node in shown["owing"])

    def unsettled(self) -> str:
        """A running participant without a decision. The coordinator may wait for a dead one."""
        running = (name for name in self.names if self.sites[name].up)
        waiting = (name for name in running if not self.sites[name].past(core.Decided))
        return next((f"{name} is undecided" for name in waiting), "")


def phase(site: sessions.NodeUnderTest) -> str:
    """A participant's phase. One that crashed before its application voted was still working."""
    name = known(site).phase.value
    return "working" if name == "voting" else name


def known(site: sessions.NodeUnderTest) -> core.ParticipantTransaction:
    """A participant's state of the transaction; after a crash, its last one."""
    transaction: core.ParticipantTransaction = site.core.transactions[T]
    return transaction


adapter = sessions.InProcess(ForwardingSession, synchronous=True, simulated=SimulatedForwarding)
