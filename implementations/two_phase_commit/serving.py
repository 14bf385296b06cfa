"""Transactions across PostgreSQL databases, by two-phase commit."""

from __future__ import annotations

from collections.abc import Coroutine
from typing import Any

from quorate.runtime.contract import Discard, RecordCodec
from quorate.runtime.node.config import ConfigError
from quorate.runtime.node.node import NodeRuntime
from quorate.runtime.postgres.records import CommitStage, TransactionName
from quorate.runtime.postgres.transactions import TransactionService

from .coordinator import Coordinator
from .effects import Decided, VoteRequested
from .events import CastVote, Forget, Request
from .messages import Decision, Vote
from .participant import Participant
from .records import CODEC, DecisionRecord, StartRecord, YesRecord


class TwoPhaseService(TransactionService):
    """Each node coordinates the transactions that it is sent, and votes for its database."""

    def __init__(self, node: NodeRuntime) -> None:
        super().__init__(node)
        if node.options.get("termination", "cooperative") != "cooperative":
            raise ConfigError("on a real network, only termination=cooperative is safe")
        self.coordinator = node.host(Coordinator, part="coordinator")
        self.participant = node.host(Participant)
        self.coordinator.on_effect = self._on_decision
        self.participant.on_effect = self._on_request
        self.attach(f"presumption={node.options.get('presumption', 'nothing')}", self.coordinator)

    @staticmethod
    def codec(variant: str) -> RecordCodec[Any]:
        """See `TransactionService`."""
        return CODEC

    @staticmethod
    def stage(record: Any, node: str, part: str) -> CommitStage | None:
        """See `TransactionService`."""
        if isinstance(record, DecisionRecord):
            commits = record.decision is Decision.COMMIT
            return CommitStage.COMMITTED if commits else CommitStage.ABORTED
        return {StartRecord: CommitStage.BEGUN, YesRecord: CommitStage.PREPARED}.get(type(record))

    async def begin(self, name: TransactionName, participants: tuple[str, ...]) -> None:
        """See `TransactionService`."""
        self.coordinator.handle(Request(str(name), participants))

    def forget(self, name: TransactionName) -> bool:
        """See `TransactionService`. The coordinator forgets by itself, once it has all answers."""
        transaction = str(name)
        if transaction in self.coordinator.core.transactions:
            return False
        if "" in self.stages[name]:
            self.participant.handle(Forget(transaction, copies=False))
        for hosted in (self.coordinator, self.participant):
            hosted.journal.write([Discard((transaction,))])
        return True

    def _on_decision(self, effect: object) -> None:
        if isinstance(effect, Decided):
            self.decided(effect.transaction, commit=effect.decision is Decision.COMMIT)

    def _on_request(self, effect: object) -> Coroutine[Any, Any, None] | None:
        if not isinstance(effect, VoteRequested):
            return None
        name = effect.transaction
        cast = self.participant.handle
        return self.vote(name, lambda yes: cast(CastVote(name, Vote.YES if yes else Vote.NO)))


service = TwoPhaseService
