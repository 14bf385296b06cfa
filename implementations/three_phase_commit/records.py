"""The stored form of three-phase commit's records.

A record says which state a transaction has entered. Every record is to be durable before the
effects after it are carried out. Forcing the PreCommit record too is more than BHG ask for; it
lets a coordinator without one abort alone. The coordinator and the participant of one site may
share a log.
"""

from __future__ import annotations

import json

from quorate.runtime.contract import LocalError, RecordCodec, storable

from .messages import SiteState, StateRecord


class _RecordCodec(RecordCodec[StateRecord]):
    """The transaction is the key. A foreign entry raises LocalError."""

    def to_entry(self, record: StateRecord) -> tuple[str, bytes]:
        record = storable(record, StateRecord)
        if record.state is SiteState.INITIAL:
            raise LocalError(f"cannot store the initial state: {record}")
        fields = {
            "state": record.state.value,
            "coordinator": record.coordinator,
            "participants": list(record.participants),
        }
        return record.transaction, json.dumps(fields).encode()

    def from_entry(self, key: str, entry: bytes) -> StateRecord:
        try:
            fields = json.loads(entry)
            coordinator = fields["coordinator"]
            participants = tuple(fields["participants"])
            state = SiteState(fields["state"])
        except (ValueError, KeyError, TypeError) as error:
            raise LocalError(f"not a record of three-phase commit: {entry!r}") from error
        strings = all(isinstance(name, str) for name in (coordinator, *participants))
        if not strings or state is SiteState.INITIAL:
            raise LocalError(f"not a record of three-phase commit: {entry!r}")
        return StateRecord(key, state, coordinator, participants)


CODEC = _RecordCodec()
persist = CODEC.persist
load = CODEC.load
