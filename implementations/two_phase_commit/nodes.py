"""The sites of two-phase commit as free nodes of `two-phase-commit-system`."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...harness.nodes.base import ClientRequest
from ...harness.nodes.cores import CoreNode
from .. import two_phase_commit as commit

TRANSACTION = "transaction"
COORDINATOR = "coordinator"
BACKUP = "backup"
_OUTCOMES = {commit.Decision.COMMIT: "committed", commit.Decision.ABORT: "aborted"}


class TwoPhaseNode(CoreNode[Any]):
    """The coordinator, its backup, or a participant whose application mostly votes Yes."""

    def start(self) -> None:
        """A participant's application has worked for the transaction before the first start."""
        self.outcome: str | None = None
        options: dict[str, object] = {"presumption": str(self.parameters["presumption"]).lower()}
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
            self.outcome = _OUTCOMES[effect.decision]

    def state(self) -> Mapping[str, Any]:
        """See `FreeNode`."""
        if self.name == BACKUP:
            return {}
        own = self.core.transactions.get(TRANSACTION)
        if self.name == COORDINATOR:
            return {"coordinator": self.outcome or ("collecting" if own else "idle")}
        return {"state": self.outcome or own.phase.value}
