"""Transactions across PostgreSQL databases, by three-phase commit."""

from __future__ import annotations

from collections.abc import Collection, Coroutine
from dataclasses import dataclass
from typing import Any

from quorate.runtime.contract import RecordCodec
from quorate.runtime.node.driver import HostedCore
from quorate.runtime.node.node import NodeRuntime
from quorate.runtime.postgres.records import CommitStage, TransactionName
from quorate.runtime.postgres.transactions import CommitSettings, TransactionService

from . import quorum_messages, records
from .coordinator import Coordinator
from .messages import AskVote, Begin, Decision, Forget, Notify, StateRecord, VoteCast
from .participant import Participant
from .quorum import QuorumSite
from .quorum_messages import Elected, QuorumBegin

_STAGES = {"q": None, "c": CommitStage.COMMITTED, "a": CommitStage.ABORTED}


@dataclass(frozen=True)
class _ThreePhaseSettings(CommitSettings):
    quorum: bool = True  # false: Skeen's protocol of 1981, which a wrong timeout can split


class ThreePhaseService(TransactionService):
    """A majority of a transaction's nodes, the coordinator counted, always decides it."""

    settings_type = _ThreePhaseSettings
    site: HostedCore[Any]
    coordinator: HostedCore[Any]

    def __init__(self, node: NodeRuntime) -> None:
        super().__init__(node)
        assert isinstance(node.settings, _ThreePhaseSettings)
        self.by_quorum = node.settings.quorum
        if self.by_quorum:
            self.site = self.coordinator = node.host(QuorumSite)
        else:
            node.warn("with quorum=false, a pause or a partition can split a transaction")
            self.coordinator = node.host(Coordinator, part="coordinator")
            self.site = node.host(Participant, options={})
        self.site.on_effect = self.coordinator.on_effect = self._on_effect
        self.attach(f"quorum={str(self.by_quorum).lower()}", self.coordinator)

    @staticmethod
    def codec(variant: str) -> RecordCodec[Any]:
        """See `TransactionService`."""
        return quorum_messages.CODEC if variant == "quorum=true" else records.CODEC

    @staticmethod
    def stage(record: Any, node: str, part: str) -> CommitStage | None:
        """See `TransactionService`. The coordinator is the first of a quorum's sites."""
        coordinates = part if isinstance(record, StateRecord) else record.sites[:1] == (node,)
        if record.state.value == "w" and coordinates:
            return CommitStage.BEGUN
        return _STAGES.get(record.state.value, CommitStage.PREPARED)

    async def begin(self, name: TransactionName, participants: tuple[str, ...]) -> None:
        """See `TransactionService`. A quorum's coordinator votes yes by beginning."""
        transaction = str(name)
        own = self.node.name
        sites = tuple(dict.fromkeys((own, *participants)))
        if not self.by_quorum:
            self.coordinator.handle(Begin(transaction, participants))
        elif own not in participants:
            self.site.handle(QuorumBegin(transaction, sites))
        else:
            async with self.voting(name) as yes:
                if yes:
                    self.site.handle(QuorumBegin(transaction, sites))
                else:
                    self.decided(transaction, commit=False)

    def urge(self, name: TransactionName, reached: Collection[str]) -> None:
        """Lead an election. Rounds are of random length, so that two leaders seldom meet."""
        if self.by_quorum:
            members = {self.node.name, *reached}.intersection(self.site.core.state(str(name)).sites)
            if len(members) > 1:
                self.site.handle(Elected(str(name), frozenset(members)))

    def forget(self, name: TransactionName) -> bool:
        """See `TransactionService`."""
        for part in self.stages[name]:
            self.node.cores[part].handle(Forget(str(name)))
        return True

    def _on_effect(self, effect: object) -> Coroutine[Any, Any, None] | None:
        if isinstance(effect, AskVote):
            name = effect.transaction
            return self.vote(name, lambda yes: self.site.handle(VoteCast(name, yes)))
        if isinstance(effect, Notify):
            self.decided(effect.transaction, commit=effect.decision is Decision.COMMIT)
        return None


service = ThreePhaseService
