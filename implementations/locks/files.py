"""A file server that refuses the writes of earlier lock holders (Burrows 2006, 2.4)."""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Self

from quorate.runtime import contract


@dataclass(frozen=True)
class Write:
    """Replace the file that a lock guards. A client numbers its writes from 1."""

    lock: str
    token: int
    number: int
    data: str


@dataclass(frozen=True)
class Written:
    """The reply to one copy of a write; a client passes it on as an effect."""

    lock: str
    token: int
    number: int
    accepted: bool


@dataclass(frozen=True)
class FileRecord:
    """The record of an accepted write."""

    writer: str
    write: Write


def _key(file: FileRecord) -> str:
    """Each write has a key, so that it is discarded after its successor is stored."""
    return json.dumps((file.write.lock, file.write.token, file.write.number))


CODEC = contract.JsonCodec({"file": FileRecord}, _key)


class FileServer(contract.BaseCore[object]):
    """One file for each lock. Without `sequencers` it stands for a server that ignores tokens."""

    interface = contract.CoreInterface(messages=Write | Written, journal=CODEC.journal)

    def __init__(
        self,
        records: Iterable[FileRecord] = (),
        *,
        sequencers: bool = True,
        flaws: Iterable[str] = (),
    ) -> None:
        """Start from the stored records."""
        contract.switch_to_flawed(self, flaws)
        self.sequencers = sequencers
        self.files = {file.write.lock: file for file in records}

    def token(self, lock: str) -> int:
        """The token of the last accepted write, or 0."""
        return self.files[lock].write.token if lock in self.files else 0

    def report(self) -> dict[str, Any]:
        """The number of files."""
        return {"files": len(self.files)}

    @classmethod
    def _open(
        cls, setup: contract.NodeSetup, records: Sequence[FileRecord]
    ) -> tuple[Self, Sequence[object]]:
        return cls(records, sequencers=setup.get("sequencers", bool, True), flaws=setup.flaws), ()

    def _handle(self, event: object) -> list[object]:
        match event:
            case contract.Received(sender, Write(lock, token, number) as write):
                new = FileRecord(sender, write)
                old = self.files.get(lock)
                if old and self.sequencers and self._is_stale(new, old):
                    return [contract.Send(sender, Written(lock, token, number, accepted=False))]
                self.files[lock] = new
                stored: list[object] = [contract.Persist(new)]
                # A driver that calls the constructor need not know `Discard`.
                if old and self._from_setup and _key(old) != _key(new):
                    stored.append(contract.Discard((_key(old),)))
                return [*stored, contract.Send(sender, Written(lock, token, number, accepted=True))]
            case contract.Received(sender, message):
                raise contract.RemoteError(f"{sender} sent {message!r}, which is no write")
        raise contract.LocalError(f"a file server cannot handle {event!r}")

    def _is_stale(self, new: FileRecord, old: FileRecord) -> bool:
        if (new.writer, new.write.token) == (old.writer, old.write.token):
            return new.write.number < old.write.number
        return new.write.token < old.write.token
