"""Cuts what a client sends into round trips, each with one statement at most."""

from __future__ import annotations

import codecs
import re
from dataclasses import dataclass, field
from functools import cache

from quorate.support.omissions import BaseKind, Variant

from ..contract import Request
from . import display, messages, sql
from .messages import HEADER, decoded, encoded, message
from .queries import Query, query_of

_BATCHED = b"PBDECd"
"""The messages after which a client neither waits nor is gone."""
_EXECUTING = frozenset(b"QEFc")
_ENCRYPTION = messages.TLS_REQUEST, messages.GSS_REQUEST
_CODECS = {"SJIS": "cp932", "KOI8R": "koi8-r", "KOI8U": "koi8-u"}


@dataclass(slots=True)
class Prepared:
    """A query with the counted types of its parameters, and the RowDescription of its result."""

    query: Query = field(default_factory=lambda: query_of(""))
    types: bytes = b""
    description: bytes = b""


@dataclass(eq=False, repr=False)
class Statement(Request):
    """A round trip. `kinds` has the letter of each message; the first of a connection has none."""

    kinds: bytes = b""
    prepared: Prepared = field(default_factory=Prepared)
    bound: bytes = b""
    """The end of the Bind message, from the formats of the parameters on."""
    codec: str = "utf-8"
    defers_commit: bool = False
    """True if an `ImplicitCommit` follows it."""

    @property
    def query(self) -> Query:
        """The text as the program has written it."""
        return self.prepared.query

    @property
    def sql(self) -> bytes:
        """The text in UTF-8."""
        return encoded(self.query.text)

    @property
    def text(self) -> str:
        """See `Request`."""
        if self.kinds == b"S":
            return "(end of the pipeline)"
        if self.kinds.endswith((b"c", b"f")):
            return "(the data of COPY)"
        if self.kinds == b"F":
            return "(a call on a large object)"
        return display.statement_text(self.query.text, self.bound, self.prepared.types, self.codec)

    def name(self, uncontrolled: str, kind: BaseKind = Variant.SERVER_TIMING) -> None:
        """Say that something in it is not controlled: by default, that real time has a part."""
        if (omission := kind.of(uncontrolled)) not in self.omissions:
            self.omissions += (omission,)


class StatementReader:
    """Follows one client's messages, and its prepared statements."""

    def __init__(self, rules: int) -> None:
        self._rules = rules
        self.has_said_goodbye = False
        self._codec = "utf-8"
        self._escapes_quotes = False
        self._buffer = bytearray()
        self._has_started = False
        self._batch: list[bytes] = []
        self._batch_executes = False
        self._sync_may_commit = False
        self._prepared: dict[bytes, Prepared] = {}
        self._portals: dict[bytes, tuple[Prepared, bytes]] = {}

    def note_parameters(self, responses: bytes) -> None:
        """Follow the encoding and the syntax of strings, which come as ParameterStatus."""
        if rest := responses.partition(b"client_encoding\0")[2]:
            self._codec = _codec(rest.partition(b"\0")[0].decode())
        if rest := responses.partition(b"standard_conforming_strings\0")[2]:
            self._escapes_quotes = rest.startswith(b"off")

    def query(self, sent: bytes) -> Query:
        """Read a Query or a Parse message."""
        text = decoded(sent[_text_of(sent)], self._codec)
        if self._escapes_quotes:  # The standard spelling is as long, so edits keep their places.
            text = re.sub(r"(\\\\)|\\'", lambda found: found[1] or "''", text)
        return query_of(text)

    def read(self, data: bytes) -> list[Statement]:
        """The round trips that some more bytes complete."""
        self._buffer += data
        if not self._has_started:
            return self._opening()
        found = []
        arrived = messages.take_messages(self._buffer)
        is_pipeline = self._sync_may_commit or sum(sent[0] in b"EQ" for sent in arrived) > 1
        beginning = b"PBQES" if is_pipeline and self._rules > 2 else b"PBQE"
        for sent in arrived:
            if self._batch_executes and sent[0] in beginning:
                found.append(self._ended_by(messages.FLUSH))  # Others can run within a pipeline.
            if sent[0] in b"HS" and self._batch and self._batch[-1].startswith(b"d"):
                continue  # The server ignores these during COPY.
            if sent[0] not in _BATCHED:
                found.append(self._ended_by(sent))
            else:
                self._batch.append(sent)
                self._batch_executes |= sent.startswith(b"E")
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
        kinds = bytes([sent[0] for sent in batch])
        is_point = not _EXECUTING.isdisjoint(kinds) or (kinds == b"S" and self._sync_may_commit)
        self._sync_may_commit = last == messages.FLUSH and (self._sync_may_commit or is_point)
        self._batch = []
        self._batch_executes = False
        self.has_said_goodbye = last.startswith(b"X")
        statement = Statement(b"".join(batch), is_point, kinds=kinds, codec=self._codec)
        for sent in batch:
            if sent[0] in b"QPBDE":
                self._follow(sent, statement)
        statement.is_point &= not statement.query.is_unnoticed
        return statement

    def _follow(self, sent: bytes, statement: Statement) -> None:
        name, _, rest = sent[HEADER:].partition(b"\0")
        match sent[:1]:
            case b"Q":
                statement.prepared = Prepared(self.query(sent))
            case b"P":
                statement.prepared = Prepared(self.query(sent), rest.partition(b"\0")[2])
                self._prepared[name] = statement.prepared
            case b"B":
                source, _, statement.bound = rest.partition(b"\0")
                statement.prepared = self._prepared.get(source) or Prepared()
                self._portals[name] = statement.prepared, statement.bound
            case b"D" if name.startswith(b"S") and name[1:] in self._prepared:
                statement.prepared = self._prepared[name[1:]]
            case b"E" if name in self._portals:
                statement.prepared, statement.bound = self._portals[name]


def with_edits(sent: bytes, edits: list[sql.Edit], codec: str) -> bytes:
    """A Query or a Parse message after edits of its text."""
    part = _text_of(sent)
    text = encoded(sql.edited(decoded(sent[part], codec), edits), codec)
    return message(sent[:1], sent[HEADER : part.start] + text + sent[part.stop :])


def _text_of(sent: bytes) -> slice:
    start = HEADER if sent.startswith(b"Q") else sent.index(0, HEADER) + 1
    return slice(start, sent.index(0, start))


@cache
def _codec(encoding: str) -> str:
    try:
        return codecs.lookup(_CODECS.get(encoding, encoding.replace("WIN", "cp"))).name
    except LookupError:
        return "utf-8"
