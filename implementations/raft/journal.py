"""Writes a server's records to a log with group commit, and reads them back."""

from __future__ import annotations

from collections.abc import Iterable

from quorate.runtime.contract import DamagedRecordError, Persist, RecordLog

from .effects import Effect
from .records import CheckpointRecord, Record, decode, encode


class RaftJournal:
    """A server's records, stored under the number of their generation.

    A checkpoint starts a new generation and discards the old one. A crash leaves the old
    generation, the checkpoint, or both, and recovery works from each.
    """

    def __init__(self, log: RecordLog) -> None:
        self._log = log
        entries = log.entries()
        self._generation = _generation(entries[-1][0]) if entries else 0
        if entries and entries[0][0] != entries[-1][0]:
            for old in sorted({_generation(key) for key, _ in entries} - {self._generation}):
                log.discard(str(old))

    def write(self, effects: Iterable[Effect]) -> tuple[Effect, ...]:
        """Write every record among the effects, forcing at most once; returns the other effects.

        Group commit: pass the effects of many events together, and carry out what is returned
        afterwards. Moving a record before an earlier send is safe, the reverse is not. Records
        after the last forced one are not forced with it.
        """
        effects = tuple(effects)
        records = [effect for effect in effects if isinstance(effect, Persist)]
        last = max((at for at, record in enumerate(records) if record.forced), default=-1)
        for at, effect in enumerate(records):
            self._append(effect.record)
            if at == last:
                self._log.force()
        return tuple(effect for effect in effects if not isinstance(effect, Persist))

    def load(self) -> tuple[Record, ...]:
        """All records, oldest first, for `recover`. Raises DamagedRecordError."""
        return tuple(decode(entry) for _, entry in self._log.entries())

    def _append(self, record: Record) -> None:
        old = self._generation
        if isinstance(record, CheckpointRecord):
            self._generation += 1
        self._log.append(str(self._generation), encode(record), forced=False)
        if self._generation != old:
            self._log.discard(str(old))


def _generation(key: str) -> int:
    if not key.isdecimal():
        raise DamagedRecordError(f"the log has a key {key!r}, which is not a generation")
    return int(key)
