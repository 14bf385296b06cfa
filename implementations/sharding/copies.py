"""The durable copy of an arc: a snapshot, and the updates since."""

from __future__ import annotations

from quorate.runtime.contract import Discard, Persist

from .store_messages import Round, Snapshot, Update, log_key

SLACK = 16
"""Updates are compacted when they outweigh the snapshot's keys by this much."""


class DurableCopy:
    """An arc's data. `last` is the latest record, which a primary repeats to its backups."""

    def __init__(self, arc: int, epoch: int) -> None:
        self.last: Round = Snapshot(arc, epoch, 0, ())
        self.data: dict[str, str] = {}
        self._keys: set[str] = set()  # Those in the log.
        self._budget = SLACK

    def items(self) -> tuple[tuple[str, str], ...]:
        """Return the data as messages carry it."""
        return tuple(sorted(self.data.items()))

    def apply(self, record: Round) -> None:
        """Take a record that is in the log."""
        self.last = record
        self._keys.add(log_key(record))
        if isinstance(record, Snapshot):
            self.data = dict(record.data)
            self._budget = len(record.data) + SLACK
            return
        self._budget -= 1 + len(record.data)
        for key, value in record.data:
            if value is None:
                self.data.pop(key, None)
            else:
                self.data[key] = value

    def write(self, record: Round) -> list[object]:
        """Apply a new record, and return the effects that log it."""
        effects: list[object] = []
        # Compacting first leaves the update as the last record, and that is cheap to repeat.
        if isinstance(record, Update) and self._budget <= 0:
            effects = self.write(Snapshot(record.arc, record.epoch, self.last.serial, self.items()))
        self.apply(record)
        return [*effects, Persist(record), *self.sweep()]

    def sweep(self) -> list[object]:
        """Discard the records before a snapshot that is the last record."""
        old = self._keys - {log_key(self.last)}
        if isinstance(self.last, Update) or not old:
            return []
        self._keys -= old
        return [Discard(tuple(sorted(old)))]
