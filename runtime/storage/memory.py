"""An in-memory log that can simulate crashes."""

from __future__ import annotations


class MemoryLog:
    """A `StorageLog` whose `crash` loses unforced operations.

    Invariants: 1. `durable()` is the state at the last force. 2. A crash keeps that and the next
    `kept` operations, as if the operating system had flushed them.
    """

    def __init__(self) -> None:
        self._durable: list[tuple[str, bytes]] = []
        # (key, entry), or (key, None) for a discarded key
        self._pending: list[tuple[str, bytes | None]] = []

    def copy(self) -> MemoryLog:
        """An independent log with the same entries, forced and not."""
        copied = MemoryLog()
        copied._durable = self._durable[:]
        copied._pending = self._pending[:]
        return copied

    def append(self, key: str, entry: bytes, *, forced: bool) -> None:
        """Add an entry; see `StorageLog.append`."""
        self._pending.append((key, entry))
        if forced:
            self.force()

    def force(self) -> None:
        """Make every operation so far durable."""
        _apply(self._durable, self._pending)
        self._pending = []

    def entries(self) -> tuple[tuple[str, bytes], ...]:
        """All entries, those not yet durable included."""
        if not self._pending:
            return tuple(self._durable)
        entries = list(self._durable)
        _apply(entries, self._pending)
        return tuple(entries)

    def discard(self, key: str) -> None:
        """Drop all entries of a key."""
        self._pending.append((key, None))

    def durable(self) -> tuple[tuple[str, bytes], ...]:
        """The entries that a crash cannot lose."""
        return tuple(self._durable)

    def unforced(self) -> int:
        """The number of operations that a crash can lose."""
        return len(self._pending)

    def crash(self, *, kept: int = 0) -> None:
        """Lose all unforced operations except the first `kept`.

        Raises ValueError if `kept` is negative or more than there are.
        """
        if not 0 <= kept <= len(self._pending):
            raise ValueError(f"kept={kept}: {len(self._pending)} operations are not forced")
        _apply(self._durable, self._pending[:kept])
        self._pending = []


def _apply(entries: list[tuple[str, bytes]], operations: list[tuple[str, bytes | None]]) -> None:
    for key, entry in operations:
        if entry is None:
            entries[:] = [item for item in entries if item[0] != key]
        else:
            entries.append((key, entry))
