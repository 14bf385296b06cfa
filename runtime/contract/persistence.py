"""Writes the records among a core's effects to a log, and reads them back for recovery."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any, Generic, Protocol, TypeVar

from .errors import DamagedRecordError, LocalError
from .interface import Discard, Persist
from .schema import conform

E = TypeVar("E")
R = TypeVar("R")


class RecordLog(Protocol):
    """Entries under keys (a transaction, an instance, a term), in the order they were appended.

    An entry is durable once a later `force`, or an append with `forced=True`, has returned. It
    then survives a crash of the process or the machine. A crash may lose any suffix of the other
    operations. `quorate.runtime.storage` has implementations.
    """

    def append(self, key: str, entry: bytes, *, forced: bool) -> None:
        """Add an entry. If `forced`, it and all earlier entries are durable on return."""

    def force(self) -> None:
        """Make all operations so far durable."""

    def entries(self) -> tuple[tuple[str, bytes], ...]:
        """All (key, entry) pairs, oldest first, including those that are not yet durable."""

    def discard(self, key: str) -> None:
        """Drop all entries of a key atomically; durable with the next force."""


class CoreJournal(Protocol):
    """Reads and writes one core's log, from its start to its crash."""

    def load(self) -> tuple[Any, ...]:
        """The records from which the core recovers, oldest first."""

    def write(self, effects: Iterable[Any], /) -> tuple[Any, ...]:
        """Store the records among some effects with at most one force; return the other effects."""


class RecordCodec(ABC, Generic[R]):
    """The stored form of a protocol's records."""

    @abstractmethod
    def to_entry(self, record: R) -> tuple[str, bytes]:
        """A record's key and bytes. Raises LocalError if `from_entry` would refuse them."""

    @abstractmethod
    def from_entry(self, key: str, entry: bytes) -> R:
        """The inverse of `to_entry`. Raises a ProtocolError for a damaged entry."""

    def persist(self, effects: Iterable[E], log: RecordLog) -> tuple[E, ...]:
        """Carry out `Persist` and `Discard` with at most one force; return the other effects.

        For group commit, pass the effects of many events together and carry out the result
        afterwards. Moving a record before an earlier send is safe; the reverse is not.
        """
        rest: list[E] = []
        writes: list[tuple[str, bytes | None]] = []  # All are encoded before any is written.
        force = False
        for effect in effects:
            if isinstance(effect, Persist):
                writes.append(self.to_entry(effect.record))
                force = force or effect.forced
            elif isinstance(effect, Discard):
                writes += ((key, None) for key in effect.keys)
            else:
                rest.append(effect)
        for key, entry in writes:
            if entry is None:
                log.discard(key)
            else:
                log.append(key, entry, forced=False)
        if force:
            log.force()
        return tuple(rest)

    def load(self, log: RecordLog) -> tuple[R, ...]:
        """All records of a log, oldest first. Raises a ProtocolError for a damaged entry."""
        return tuple(self.from_entry(key, entry) for key, entry in log.entries())

    def journal(self, log: RecordLog) -> CoreJournal:
        """`persist` and `load` on one log."""
        return _CodecJournal(self, log)


@dataclass(frozen=True)
class _CodecJournal:
    codec: RecordCodec[Any]
    log: RecordLog

    def load(self) -> tuple[Any, ...]:
        return self.codec.load(self.log)

    def write(self, effects: Iterable[Any], /) -> tuple[Any, ...]:
        return self.codec.persist(effects, self.log)


def storable(record: R, kind: Any) -> R:
    """The record with exactly the types that `kind` declares. Raises LocalError."""
    try:
        checked: R = conform(record, kind)
    except ValueError as error:
        raise LocalError(f"cannot store the record: {error}") from error
    return checked


@contextmanager
def decoding(entry: bytes) -> Iterator[None]:
    """Turn the errors of parsing a log entry into DamagedRecordError."""
    try:
        yield
    except (ValueError, KeyError, TypeError, AttributeError, RecursionError) as error:
        raise DamagedRecordError(f"not a record: {entry[:80]!r} ({error})") from error
