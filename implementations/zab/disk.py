"""The records of a server, and the durable state that they add up to."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import assert_never

from quorate.runtime.contract import Discard, JsonCodec, Persist

from .events import Effects
from .messages import ZERO, Change, Entry, Snapshot, Transaction, Zxid


@dataclass(frozen=True)
class AcceptedEpoch:
    """The promise to follow no leader of an earlier epoch."""

    epoch: int


@dataclass(frozen=True)
class CurrentEpoch:
    """The history before this record came from the leader of the epoch."""

    epoch: int


@dataclass(frozen=True)
class StartRecord:
    """The server has started for the `count`-th time."""

    count: int


@dataclass(frozen=True)
class CheckpointRecord:
    """The whole durable state. It overrides any earlier records that a crash has left behind."""

    number: int
    accepted_epoch: int
    current_epoch: int
    starts: int
    history: Change


Write = Change | CurrentEpoch | Transaction | Snapshot
Record = Change | CurrentEpoch | Transaction | AcceptedEpoch | StartRecord | CheckpointRecord

_RECORDS = "record"


def _slot(number: int) -> str:
    """The key of a checkpoint. Two take turns, since the old one goes after the new is written."""
    return f"checkpoint {number % 2}"


CODEC: JsonCodec[Record] = JsonCodec(
    {
        "accepted-epoch": AcceptedEpoch,
        "current-epoch": CurrentEpoch,
        "change": Change,
        "transaction": Transaction,
        "started": StartRecord,
        "checkpoint": CheckpointRecord,
    },
    key=lambda record: _slot(record.number) if isinstance(record, CheckpointRecord) else _RECORDS,
)
persist = CODEC.persist
load = CODEC.load


def last_zxid(history: Sequence[Entry]) -> Zxid:
    """The zxid of the last entry, or ZERO."""
    return history[-1].zxid if history else ZERO


def count_up_to(history: Sequence[Entry], zxid: Zxid) -> int:
    """The number of entries that are not later than a zxid."""
    return bisect_right(history, zxid, key=lambda one: one.zxid)


def split(history: Sequence[Entry]) -> tuple[tuple[Transaction, ...], Snapshot | None]:
    """The transactions of a history, and the snapshot before them."""
    snapshot = history[0] if history and isinstance(history[0], Snapshot) else None
    return tuple(one for one in history if isinstance(one, Transaction)), snapshot


def compact(history: list[Entry], snapshot: Snapshot) -> None:
    """Put a snapshot in the place of the entries that it stands for."""
    history[: count_up_to(history, snapshot.zxid)] = [snapshot]


def apply(history: list[Entry], change: Change) -> None:
    """Change a history in place. A transaction that it has is not appended again."""
    if change.snapshot is not None:
        history[:] = [change.snapshot]
    elif change.keep is not None:
        del history[count_up_to(history, change.keep) :]
    history.extend(change.append[count_up_to(change.append, last_zxid(history)) :])


class DurableState:
    """The state that survives a crash. The history is in the order of its zxids."""

    def __init__(self, records: Iterable[Record]) -> None:
        self.accepted_epoch = self.current_epoch = self.starts = self.checkpoints = 0
        self.history: list[Entry] = []
        for record in records:
            self.write(record)

    def save(self, write: Write) -> Effects:
        """Apply a write, and return its effects. One with a snapshot begins the log anew."""
        if isinstance(write, Snapshot):
            compact(self.history, write)
        elif isinstance(write, Change) and write.snapshot is not None:
            apply(self.history, write)
        else:
            return [self.write(write)]
        old = self.checkpoints
        history = Change(ZERO, *split(self.history))
        new = CheckpointRecord(
            old + 1, self.accepted_epoch, self.current_epoch, self.starts, history
        )
        return [self.write(new), Discard((_RECORDS, _slot(old)))]

    def write(self, record: Record) -> Persist[Record]:
        """Apply a record, and return the effect that makes it durable."""
        match record:
            case AcceptedEpoch(epoch):
                self.accepted_epoch = epoch
            case CurrentEpoch(epoch):
                self.current_epoch = epoch
            case Change():
                apply(self.history, record)
            case Transaction():
                self.history.append(record)
            case StartRecord(count):
                self.starts = count
            case CheckpointRecord(number, accepted, current, starts, history):
                self.accepted_epoch = accepted
                self.current_epoch = current
                self.checkpoints = number
                self.starts = starts
                apply(self.history, history)
            case _:
                assert_never(record)
        return Persist(record)
