"""Cuts what a client sends into round trips, each with one statement at most."""

from __future__ import annotations

from dataclasses import dataclass

from ..contract import Request
from . import messages
from .messages import HEADER

_LAST = b"QSHFcfpX"
"""The messages after which a client waits, or is gone."""
_EXECUTING = frozenset(b"QEFc")
_ENCRYPTION = messages.TLS_REQUEST, messages.GSS_REQUEST


@dataclass(eq=False, repr=False)
class Statement(Request):
    """A round trip. `kinds` has the letter of each message; the first of a connection has none."""

    kinds: bytes = b""
    sql: bytes = b""
    bound: bytes = b""
    """The end of the Bind message, from the formats of the parameters on."""

    @property
    def text(self) -> str:
        """See `Request`."""
        return " ".join(self.sql.decode(errors="replace").split())


class StatementReader:
    """Follows one client's messages, and its prepared statements."""

    def __init__(self, *, has_started: bool = False) -> None:
        self._buffer = bytearray()
        self._has_started = has_started
        self._batch: list[bytes] = []
        self._prepared: dict[bytes, bytes] = {}
        self._portals: dict[bytes, tuple[bytes, bytes]] = {}

    def read(self, data: bytes) -> list[Statement]:
        """The round trips that some more bytes complete."""
        self._buffer += data
        if not self._has_started:
            return self._opening()
        found = []
        for sent in messages.take_messages(self._buffer):
            if self._batch and self._batch[-1].startswith(b"E") and sent[0] in b"PBQ":
                found.append(self._ended_by(messages.FLUSH))  # Others can run within a pipeline.
            if sent[0] in _LAST:
                found.append(self._ended_by(sent))
            else:
                self._batch.append(sent)
        return found

    def _opening(self) -> list[Statement]:
        if len(self._buffer) < max(int.from_bytes(self._buffer[:4]), 8):
            return []
        payload = bytes(self._buffer)
        self._buffer.clear()
        self._has_started = int.from_bytes(payload[4:8]) not in _ENCRYPTION
        return [Statement(payload, is_point=False)]

    def _ended_by(self, last: bytes) -> Statement:
        batch = [*self._batch, last]
        self._batch = []
        kinds = bytes([sent[0] for sent in batch])
        statement = Statement(b"".join(batch), not _EXECUTING.isdisjoint(kinds), kinds=kinds)
        for sent in batch:
            name, _, rest = sent[HEADER:].partition(b"\0")
            match sent[:1]:
                case b"Q":
                    statement.sql = name
                case b"P":
                    statement.sql = self._prepared[name] = rest.partition(b"\0")[0]
                case b"B":
                    prepared, _, bound = rest.partition(b"\0")
                    self._portals[name] = self._prepared.get(prepared, b""), bound
                case b"E":
                    statement.sql, statement.bound = self._portals.get(name, (b"", b""))
        return statement
