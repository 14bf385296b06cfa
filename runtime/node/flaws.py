"""Known mistakes about sessions. The store keeps them, since one command holds many clients'."""

from __future__ import annotations

from collections.abc import Collection

from .store import KeyValueStore, OperationBatch, Result, StoreOperation

_NO_DEDUP = "no_client_dedup"
_FORGETS = "snapshot_without_sessions"
OF_SESSIONS = frozenset({_NO_DEDUP, _FORGETS})


def store_with(flaws: Collection[str]) -> KeyValueStore:
    """A store with those of the flaws that are its own."""
    return _FlawedStore(flaws) if OF_SESSIONS & {*flaws} else KeyValueStore()


class _FlawedStore(KeyValueStore):
    def __init__(self, flaws: Collection[str]) -> None:
        super().__init__()
        self._flaws = flaws

    def _execute_once(self, operation: StoreOperation, batch: OperationBatch) -> Result:
        if _NO_DEDUP in self._flaws:
            return self._execute(operation, batch)
        return super()._execute_once(operation, batch)

    def snapshot(self) -> bytes:
        if _FORGETS in self._flaws:
            for session, (_, result) in list(self.sessions.items()):
                self.sessions[session] = 0, result
        return super().snapshot()
