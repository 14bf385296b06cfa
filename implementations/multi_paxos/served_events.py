"""The lines of a served replica's event log: promises, proposals, votes and executions."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any
from zlib import crc32

from quorate.runtime.contract import Persist, Send, Start

from ..paxos.messages import Ballot
from .effects import Restore
from .messages import Accept, Command, Value
from .records import PromiseRecord, VoteRecord
from .replica import PaxosReplica

Line = dict[str, Any]


class PaxosStepLogger:
    """Describes a core's steps. Commands appear as checksums, and clients' data never."""

    def __init__(self, core: PaxosReplica) -> None:
        self._core = core
        self._led: Ballot | None = None
        self._executed = 0

    def __call__(self, event: object, effects: Sequence[Any]) -> Iterator[Line]:
        """The lines for the step that the core has just taken."""
        core = self._core
        ledger = self._core.ledger
        if type(event) is Start:
            yield {"event": "Start", "acceptors": core.acceptors}
        records = [one.record for one in effects if type(one) is Persist]
        for record in records:
            if type(record) is PromiseRecord:
                yield {"event": "Promise", "ballot": _ballot(record.ballot)}
        if (leading := core.leadership) and leading.leads and leading.ballot != self._led:
            self._led = leading.ballot
            quorum = sorted(leading.promised_by)
            yield {"event": "Lead", "ballot": _ballot(leading.ballot), "quorum": quorum}
        sent = (one.message for one in effects if type(one) is Send)
        votes = [one for one in records if type(one) is VoteRecord]
        own = [one for one in votes if one.ballot.proposer == core.name]
        for proposal in {one.slot: one for one in (*own, *sent) if _proposes(one)}.values():
            yield _line("Propose", proposal)
        yield from (_line("Vote", one) for one in votes)
        self._executed = max([self._executed, *(x.slot for x in effects if type(x) is Restore)])
        for slot in range(self._executed + 1, ledger.executed + 1):
            if slot in ledger.chosen:
                value = _checksum(ledger.chosen[slot])
                yield {"event": "Execute", "slot": slot, "value": value, "after": self._executed}
                self._executed = slot


def _proposes(one: object) -> bool:
    return isinstance(one, Accept | VoteRecord)


def _line(event: str, one: Accept | VoteRecord) -> Line:
    ballot = _ballot(one.ballot)
    return {"event": event, "ballot": ballot, "slot": one.slot, "value": _checksum(one.value)}


def _ballot(ballot: Ballot) -> tuple[int, str]:
    return ballot.round, ballot.proposer


def _checksum(value: Value) -> int:
    return crc32(value.operation.encode()) if isinstance(value, Command) else 0
