"""The stored form of three-phase commit's records.

A record says which state a transaction has entered. Every record is to be durable before the
effects after it are carried out. Forcing the PreCommit record too is more than BHG ask for; it
lets a coordinator without one abort alone. The coordinator and the participant of one site may
share a log.
"""

from __future__ import annotations

import json

from ...runtime.contract import Codec, LocalError, storable
from .messages import Entered, State


class _RecordCodec(Codec[Entered]):
    """The transaction is the key. A foreign entry raises LocalError."""

    def to_entry(self, record: Entered) -> tuple[str, bytes]:
        record = storable(record, Entered)
        if record.state is State.INITIAL:
            raise LocalError(f"cannot store the initial state: {record}")
        fields = {
            "state": record.state.value,
            "coordinator": record.coordinator,
            "participants": list(record.participants),
        }
        return record.transaction, json.dumps(fields).encode()

    def from_entry(self, key: str, entry: bytes) -> Entered:
        try:
            fields = json.loads(entry)
            coordinator, participants = fields["coordinator"], tuple(fields["participants"])
            state = State(fields["state"])
        except (ValueError, KeyError, TypeError) as error:
            raise LocalError(f"not a record of three-phase commit: {entry!r}") from error
        strings = all(isinstance(name, str) for name in (coordinator, *participants))
        if not strings or state is State.INITIAL:
            raise LocalError(f"not a record of three-phase commit: {entry!r}")
        return Entered(key, state, coordinator, participants)


CODEC = _RecordCodec()
persist, load = CODEC.persist, CODEC.load
