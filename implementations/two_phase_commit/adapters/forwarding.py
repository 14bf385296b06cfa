"""Replays `two-phase-commit-forwarding` on `implementations.two_phase_commit`."""

from __future__ import annotations

from collections.abc import Hashable, Mapping
from dataclasses import replace
from itertools import takewhile
from operator import attrgetter
from typing import Any

from ....models.atomic_commit import two_phase_forwarding as spec
from ....models.atomic_commit.two_phase_system import Decision, DecisionNotice
from ....traces.adapter import StepRefused
from ... import sessions
from ... import two_phase_commit as core
from ...storage import Log
from .system import VOCABULARY, C, T, TwoPhaseCommitSession


def decision_image(sender: Any, to: Any, notice: core.DecisionNotice) -> Any:
    """The coordinator decides, participants forward."""
    decision = Decision(notice.decision.value)
    return spec.Forward(sender, to, decision) if sender else DecisionNotice(to, decision)


class ForwardingSession(TwoPhaseCommitSession):
    """Processes that crash stay down; the spec shows them as they were when they crashed."""

    vocabulary = replace(
        VOCABULARY,
        spec=spec.TwoPhaseCommitForwarding,
        needs=(sessions.Need.NO_LOSS, sessions.Need.BOUNDED_DELAY),
        wire={core.DecisionNotice: decision_image, core.Acknowledgement: None},
        actions={
            **VOCABULARY.actions,
            "proceed": core.Proceed(T),
            "proceed_coordinator": core.Proceed(T),
        },
    )
    termination = core.Termination.FORWARDING

    def recover(self, name: str, log: Log) -> tuple[Any, tuple[core.Effect, ...]]:
        """Refused: the spec has no restarts."""
        raise StepRefused(f"{name} stays down")

    def state(self) -> Mapping[str, Any]:
        """The spec's variables. A decided transaction without anybody to await is forgotten."""
        coordinator = self.sites[C]
        own = coordinator.core.transactions.get(T)
        decided = coordinator.past(core.Decided)
        decision = own.decision if own else next(map(attrgetter("decision"), decided), None)
        return {
            "coordinator": "decided" if decided else own.phase if own else "idle",
            "yes_votes": own.yes if own else (),
            "no_votes": own.no if own else (),
            "coordinator_decision": decision,
            "phase": self.each(phase),
            "vote": self.each(lambda site: site.first.get("vote")),
            "decision": self.each(lambda site: known(site).decision),
            "owing": {name for name in self.names if known(self.sites[name]).owes_forwarding},
        }


class SimulatedSession(ForwardingSession):
    """The same with time-outs as long as the cores need them."""

    def run_out(self, name: str, key: Hashable = None) -> None:
        """An uncertain participant's timer starts again while a decision may still come."""
        site, wait = self.sites[name], core.SetTimer(T, core.Wait.DECISION)
        if site.timers and wait in site.history:
            shown = self.state()
            since = takewhile((name, wait).__ne__, reversed(self.chronicle))
            if (
                any(isinstance(getattr(e, "message", None), core.DecisionNotice) for _, e in since)
                or (self.sites[C].up and shown["coordinator_decision"] is None)
                or any(self.sites[one].up for one in shown["owing"])
            ):
                self.carry_out(site, (wait,))
                return
        super().run_out(name, key)

    def unsettled(self) -> str:
        """A running participant without a decision. The coordinator may wait for a dead one."""
        running = (name for name in self.names if self.sites[name].up)
        waiting = (name for name in running if not self.sites[name].past(core.Decided))
        return next((f"{name} is undecided" for name in waiting), "")


def phase(site: sessions.Site) -> str:
    """A participant's phase. One that crashed before its application voted was still working."""
    name = known(site).phase.value
    return "working" if name == "voting" else name


def known(site: sessions.Site) -> core.ParticipantTransaction:
    """What a participant knows or knew of the transaction."""
    transaction: core.ParticipantTransaction = site.core.transactions[T]
    return transaction


adapter = sessions.InProcess(ForwardingSession, simulated=SimulatedSession)
