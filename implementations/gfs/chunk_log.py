"""Replicas in a log and in memory, for a driver that has no folder for `ChunkFiles`."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Any

from quorate.runtime import contract

from .events import Damaged, SendData
from .messages import Clone, Collect, HasVersion, Mutation, Replica

Record = Clone | HasVersion | Mutation | Damaged | Collect
_VERSION = "1:"


class _ChunkCodec(contract.RecordCodec[Record]):
    """The key is the handle, after the version of this format."""

    form = contract.MessageCodec(Record)

    def to_entry(self, record: Record) -> tuple[str, bytes]:
        return _VERSION + record.handle, self.form.encode(record)

    def from_entry(self, key: str, entry: bytes) -> Record:
        if not key.startswith(_VERSION):
            raise contract.DamagedRecordError(f"the key {key!r} is not of this format")
        try:
            record: Record = self.form.decode(entry)
        except contract.RemoteError as error:
            raise contract.DamagedRecordError(f"not a record of chunk {key}: {error}") from error
        return record


_CODEC = _ChunkCodec()


class ChunkLog:
    """A chunkserver's `contract.CoreJournal`. It also turns `SendData` into `Send`."""

    def __init__(self, log: contract.RecordLog) -> None:
        """Read the log. Raises DamagedRecordError."""
        self._log = log
        self._replicas: dict[str, Replica] = {}
        self._data: dict[str, bytearray] = {}
        for record in _CODEC.load(log):
            if record.handle not in self._replicas and not isinstance(record, Clone | Collect):
                raise contract.DamagedRecordError(f"chunk {record.handle} changes before it exists")
            self._apply(record)

    def load(self) -> tuple[Replica, ...]:
        """The replicas, for a new `Chunkserver`."""
        return tuple(self._replicas.values())

    def write(self, effects: Iterable[Any], /) -> tuple[Any, ...]:
        """See `contract.CoreJournal`."""
        return _CODEC.persist(self._follow(effects), self._log)

    def _follow(self, effects: Iterable[object]) -> Iterator[object]:
        for effect in effects:
            if isinstance(effect, SendData):
                if effect.handle in self._data:  # A driver may ask after a later `Collect`.
                    data = self._data[effect.handle][effect.offset : effect.offset + effect.size]
                    yield contract.Send(effect.to, replace(effect.message, data=bytes(data)))
                continue
            yield effect
            if isinstance(effect, contract.Persist):
                self._apply(effect.record)
                if isinstance(effect.record, Collect):
                    yield contract.Discard((_VERSION + effect.record.handle,))

    def _apply(self, record: Record) -> None:
        replicas = self._replicas
        handle = record.handle
        match record:
            case Clone(_, version, data):
                self._data[handle] = bytearray(data)
                replicas[handle] = Replica(handle, version, len(data), intact=True)
            case HasVersion(_, version):
                replicas[handle] = replace(replicas[handle], version=version)
            case Mutation(_, offset, data):
                whole = self._data[handle]
                whole += bytes(max(offset - len(whole), 0))
                whole[offset : offset + len(data)] = data
                replicas[handle] = replace(replicas[handle], length=len(whole))
            case Damaged():
                replicas[handle] = Replica(handle, replicas[handle].version)
            case Collect():
                replicas.pop(handle, None)
                self._data.pop(handle, None)
