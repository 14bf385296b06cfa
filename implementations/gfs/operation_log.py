"""The master's operation log and its backup (sections 2.6.3 and 5.1.3)."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from hashlib import sha256
from typing import Any, Self

from quorate.runtime import contract

from .messages import Entry, Logged
from .options import GfsOptions


def handle_of(path: str, index: int) -> str:
    """A chunk's name. It is derived, since a restored master could use a counter's value twice."""
    return sha256(f"{index}:{path}".encode(errors="surrogatepass")).hexdigest()[:32]


def _key(entry: Entry) -> str:
    return f"{handle_of(entry.path, entry.index)}.{entry.issued}.{entry.version}"


CODEC = contract.JsonCodec({"chunk": Entry}, _key)


class OperationLog:
    """The latest entry of each chunk. It replaces the one before, so no checkpoint is needed."""

    def __init__(self, records: Iterable[Entry] = ()) -> None:
        self.entries = {handle_of(one.path, one.index): one for one in records}

    def write(self, entry: Entry) -> list[object]:
        """The effects that log an entry. A late one lowers neither number."""
        handle = handle_of(entry.path, entry.index)
        old = self.entries.get(handle)
        if old is None:
            self.entries[handle] = entry
            return [contract.Persist(entry)]
        issued = max(old.issued, entry.issued)
        version = max(old.version, entry.version)
        new = self.entries[handle] = replace(old, issued=issued, version=version)
        return [] if new == old else [contract.Persist(new), contract.Discard((_key(old),))]


class GfsLogBackup(OperationLog, contract.BaseCore[object]):
    """The core that keeps the log on a second machine. A master can start from a copy of it."""

    interface = contract.CoreInterface(
        messages=Entry | Logged, receives=Entry, clock=True, journal=CODEC.journal
    )

    def report(self) -> dict[str, Any]:
        """The number of chunks."""
        return {"chunks": len(self.entries)}

    @classmethod
    def _open(
        cls, setup: contract.NodeSetup, records: Sequence[Entry]
    ) -> tuple[Self, Sequence[object]]:
        setup.fill(GfsOptions)  # It needs none, but all sites get the same.
        return cls(records), ()

    def _handle(self, event: object) -> list[object]:
        match event:
            case contract.Received(sender, Entry() as entry):
                return [*self.write(entry), contract.Send(sender, Logged(entry))]
            case contract.Clock():
                return []
        raise contract.LocalError(f"a backup cannot handle {event!r}")
