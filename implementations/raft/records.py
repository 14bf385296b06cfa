"""Records of the log on disk, and their durable form.

The newest `TermRecord` holds; an `EntriesRecord` replaces the Raft log from `first` on; a
`CheckpointRecord` replaces everything before it.

NOTE(one-write): a step may write several records: a term, entries, a commit index. Each says which
`part` of how many it is, and recovery takes all of them or none. A crash between two therefore
leaves the state before the step, which the specs have too.
"""

from __future__ import annotations

import json
from base64 import b64decode, b64encode
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any, TypeAlias

from quorate.runtime.contract import DamagedRecordError, LocalError, decoding, storable
from quorate.runtime.contract.schema import conform

from .configuration import Configuration
from .messages import Command, Entry, NoOp, Payload, Snapshot

WHOLE = (1, 1)
"""The `part` of a record that is a complete write."""

_ENCODER = json.JSONEncoder(sort_keys=True, separators=(",", ":"), check_circular=False)


@dataclass(frozen=True)
class TermRecord:
    """currentTerm and votedFor (Figure 2), and commitIndex if configurations depend on it.

    Figure 2 lets a restart forget commitIndex. A server that acts on a configuration only once it
    is committed must not: it would vote in a configuration that others have left behind.
    """

    term: int
    voted_for: str | None
    commit: int = 0
    part: tuple[int, int] = WHOLE


@dataclass(frozen=True)
class EntriesRecord:
    """Entries that replace the Raft log from index `first` on (5.3)."""

    first: int
    entries: tuple[Entry, ...]
    part: tuple[int, int] = WHOLE


@dataclass(frozen=True)
class CheckpointRecord:
    """The whole persistent state, written when a snapshot replaces a prefix of the log (7)."""

    term: int
    voted_for: str | None
    snapshot: Snapshot
    entries: tuple[Entry, ...]
    commit: int = 0


Record: TypeAlias = TermRecord | EntriesRecord | CheckpointRecord
_KINDS = {TermRecord: "term", EntriesRecord: "entries", CheckpointRecord: "checkpoint"}


def completed(records: Iterable[Record]) -> Iterator[Record]:
    """Yield the records of completely written steps. Raises DamagedRecordError."""
    step: list[Record] = []
    for record in records:
        number, parts = _part_of(record)
        if number == 1:
            step = []
        elif not step or _part_of(step[-1]) != (number - 1, parts):
            raise DamagedRecordError(f"part {number} of {parts} of a step lacks the part before it")
        step.append(record)
        if number == parts:
            yield from step


def _part_of(record: Record) -> tuple[int, int]:
    return WHOLE if isinstance(record, CheckpointRecord) else record.part


def encode(record: Record) -> bytes:
    """The record as canonical JSON in UTF-8. Raises LocalError if `decode` would refuse it."""
    record = storable(record, Record)
    try:
        return _ENCODER.encode(_fields(record)).encode()
    except (TypeError, ValueError) as error:
        raise LocalError(f"cannot store the record: {error}") from error


def _fields(record: Record) -> dict[str, object]:
    fields = {name: _plain(value) for name, value in vars(record).items() if name != "part"}
    if (part := _part_of(record)) != WHOLE:
        fields["part"] = _part({"part": part})
    return {"record": _KINDS[type(record)], **fields}


def _plain(value: Any) -> Any:
    """A field of a record for JSON. A dataclass is stored under the names of its fields."""
    match value:
        case Entry():
            return _entry(value)
        case int():
            return _number(value)
        case tuple():
            return [_plain(one) for one in value]
        case bytes():
            return b64encode(value).decode()
        case str() | None:
            return value
    return {name: _plain(getattr(value, name)) for name in value.__match_args__}


def decode(entry: bytes) -> Record:
    """The inverse of `encode`. Raises DamagedRecordError."""
    with decoding(entry):
        fields: dict[str, Any] = json.loads(entry)
        match fields["record"]:
            case "term":
                term = _number(fields["term"])
                vote = conform(fields["voted_for"], str | None)
                return TermRecord(term, vote, _number(fields["commit"]), _part(fields))
            case "entries":
                first = _number(fields["first"])
                entries = _entries(fields["entries"])
                return EntriesRecord(first, entries, _part(fields))
            case "checkpoint":
                term = _number(fields["term"])
                vote = conform(fields["voted_for"], str | None)
                snapshot = _read_snapshot(fields["snapshot"])
                entries = _entries(fields["entries"])
                return CheckpointRecord(term, vote, snapshot, entries, _number(fields["commit"]))
            case other:
                raise ValueError(f"unknown kind {other!r}")


def _part(fields: dict[str, Any]) -> tuple[int, int]:
    number, parts = map(_number, fields.get("part", WHOLE))
    if not 1 <= number <= parts:
        raise ValueError(f"there is no part {number} of {parts}")
    return number, parts


def _entry(entry: Entry) -> dict[str, object]:
    match entry.payload:
        case Command(data, client, sequence):
            fields: dict[str, object] = {"data": b64encode(data).decode()}
            if client is not None:
                fields |= {"client": client, "sequence": _number(sequence)}
        case NoOp():
            fields = {}
        case Configuration():
            fields = {"configuration": _plain(entry.payload)}
    return {"term": _number(entry.term), **fields}


def _entries(written: list[dict[str, Any]]) -> tuple[Entry, ...]:
    return tuple(Entry(_number(fields["term"]), _payload(fields)) for fields in written)


def _payload(fields: dict[str, Any]) -> Payload:
    if "configuration" in fields:
        return _read_configuration(fields["configuration"])
    if "data" not in fields:
        return NoOp()
    data = b64decode(fields["data"], validate=True)
    client = conform(fields.get("client"), str | None)
    return Command(data, client, _number(fields.get("sequence", 0)))


def _read_configuration(fields: dict[str, Any]) -> Configuration:
    keys = "voters", "outgoing", "retired"
    return Configuration(*(conform(fields[key], tuple[str, ...]) for key in keys))


def _read_snapshot(fields: dict[str, Any]) -> Snapshot:
    return Snapshot(
        _number(fields["last_index"]),
        _number(fields["last_term"]),
        _read_configuration(fields["configuration"]),
        tuple((conform(client, str), _number(last)) for client, last in fields["sessions"]),
        b64decode(fields["data"], validate=True),
    )


def _number(value: object) -> int:
    if not isinstance(value, int) or isinstance(value, bool) or value < 0:
        raise TypeError(f"{value!r} is not a non-negative integer")
    return value
