"""The sites of two-phase commit as free nodes, also with forwarding and forgetting."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from quorate.harness.nodes.base import ClientRequest
from quorate.harness.nodes.cores import CoreNode

from .. import two_phase_commit as commit

TRANSACTION = "transaction"
COORDINATOR = "coordinator"
BACKUP = "backup"
_HAS_DECIDED = "has decided"
_OUTCOMES = {commit.Decision.COMMIT: "committed", commit.Decision.ABORT: "aborted"}


class TwoPhaseNode(CoreNode[Any]):
    """The coordinator, its backup, or a participant whose application mostly votes Yes."""

    def start(self) -> None:
        """A participant's application has worked for the transaction before the first start."""
        self.decision: commit.Decision | None = None
        options = self.variant()
        if self.name == COORDINATOR:
            self.open(commit.Coordinator, self.nodes, **options)
        elif self.name == BACKUP:
            self.open(commit.BackupCoordinator, self.nodes, **options)
            self.set_timer("suspicion", self.random.randint(100, 2000))
        elif self.has_restarted:
            unfinished = [(TRANSACTION, COORDINATOR)]
            self.open(commit.Participant, self.nodes, unfinished=unfinished, **options)
        else:
            self.open(commit.Participant, self.nodes, **options)
            self.feed(commit.Enlist(TRANSACTION, COORDINATOR))

    def variant(self) -> dict[str, object]:
        """The options of the core."""
        return {"presumption": str(self.parameters["presumption"]).lower()}

    def request(self, request: ClientRequest) -> None:
        """See `FreeNode`."""
        self.call(commit.Request(TRANSACTION, self._participants()))

    def timeout(self, timer: str) -> None:
        """The backup suspects the coordinator, rightly or not."""
        self.call(commit.TakeOver(TRANSACTION, self._participants()))

    def _participants(self) -> tuple[str, ...]:
        return tuple(name for name in self.nodes if name not in (COORDINATOR, BACKUP))

    def carry_out(self, effect: object) -> None:
        """Vote, or take the outcome."""
        if isinstance(effect, commit.VoteRequested):
            vote = commit.Vote.YES if self.random.random() < 0.85 else commit.Vote.NO
            self.feed(commit.CastVote(TRANSACTION, vote))
        elif isinstance(effect, commit.Decided):
            self.decision = effect.decision

    def state(self) -> Mapping[str, Any]:
        """See `FreeNode`."""
        if self.name == BACKUP:
            return {}
        own = self.core.transactions.get(TRANSACTION)
        outcome = self.decision and _OUTCOMES[self.decision]
        if self.name == COORDINATOR:
            return {"coordinator": outcome or ("collecting" if own else "idle")}
        return {"state": outcome or own.phase.value}


class ForwardingNode(TwoPhaseNode):
    """A site of `two-phase-commit-forwarding`."""

    def variant(self) -> dict[str, object]:
        """See `TwoPhaseNode`."""
        return {"termination": "forwarding"}

    def state(self) -> Mapping[str, Any]:
        """See `FreeNode`."""
        [phase] = ["decided"] if self.decision else super().state().values()
        decision = self.decision and self.decision.name.lower()
        if self.name == COORDINATOR:
            return {"coordinator": phase, "coordinator_decision": decision}
        return {"phase": phase, "decision": decision}


class ForgettingNode(TwoPhaseNode):
    """The participants' applications tell each other of their decisions, and forget once all have.

    They never erase the outcome, since they cannot tell when the last message has expired.
    """

    def start(self) -> None:
        """See `FreeNode`."""
        self.undecided = set(self._participants())
        super().start()

    def carry_out(self, effect: object) -> None:
        """See `TwoPhaseNode`."""
        super().carry_out(effect)
        if isinstance(effect, commit.Decided) and self.name in self.undecided:
            for participant in self._participants():
                if participant != self.name:
                    self.send(participant, _HAS_DECIDED)
            self.receive(self.name, _HAS_DECIDED)

    def receive(self, sender: str, message: Any) -> None:
        """See `CoreNode`."""
        if message != _HAS_DECIDED:
            super().receive(sender, message)
        elif sender in self.undecided:
            self.undecided.remove(sender)
            if not self.undecided:
                self.call(commit.Forget(TRANSACTION))

    def state(self) -> Mapping[str, Any]:
        """See `FreeNode`."""
        if self.name == COORDINATOR:
            return super().state()
        return {**super().state(), "forgotten": not self.undecided}
