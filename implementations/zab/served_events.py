"""The lines of a served server's event log: one for each step of the model `zab-served`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from quorate.runtime.contract import Persist, Refusal, Start

from .disk import AcceptedEpoch, CurrentEpoch, last_zxid
from .events import Broadcast, Deliver, Restore
from .messages import Transaction, Zxid
from .replica import ZabPhase, ZabReplica

Line = dict[str, Any]


class ZabStepLogger:
    """Describes a replica's steps by zxids. Clients' data never appears."""

    def __init__(self, replica: ZabReplica) -> None:
        self._replica = replica
        self._saved = last_zxid(replica.disk.history)
        self._led = 0

    def __call__(self, event: object, effects: Sequence[Any]) -> Iterator[Line]:
        """The lines for the step that the core has just taken."""
        replica = self._replica
        disk = self._replica.disk
        last = last_zxid(disk.history)
        if type(event) is Start:
            yield {"event": "Start", "members": replica.options.members}
        for record in (one.record for one in effects if type(one) is Persist):
            if type(record) is AcceptedEpoch:
                yield {"event": "Promise", "epoch": record.epoch}
            elif type(record) is CurrentEpoch:
                yield {"event": "SaveEpoch", "epoch": record.epoch}
            elif type(record) is Transaction:
                yield _line("SaveProposal", record.zxid)
            elif last != self._saved:
                yield _line("SaveHistory", last)
        self._saved = last
        proposed = last_zxid(replica.memory)
        if replica.leads and replica.phase is ZabPhase.SYNCHRONIZATION:
            if self._led != disk.accepted_epoch:
                self._led = disk.accepted_epoch
                yield _line("Lead", proposed)
        elif replica.is_primary and type(getattr(event, "request", None)) is Broadcast:
            yield from [] if type(effects[-1]) is Refusal else [_line("Broadcast", proposed)]
        for effect in effects:
            if type(effect) is Deliver:
                yield _line("Deliver", effect.transaction.zxid)
            elif type(effect) is Restore:
                yield _line("Restore", effect.snapshot.zxid)


def _line(event: str, zxid: Zxid) -> Line:
    return {"event": event, "zxid": zxid}
