"""Messages, events, effects and records of quorum-based commit."""

from __future__ import annotations

import json
from dataclasses import dataclass
from enum import Enum

from quorate.runtime.contract import Discard, LocalError, Received, RecordCodec, Send, storable

from .messages import AskVote, Decide, Forget, Notify, Persist, Vote, VoteCast, VoteRequest


class QuorumState(Enum):
    """A site's state in a transaction, with Skeen's letters."""

    INITIAL = "q"
    UNCERTAIN = "w"
    PRE_COMMITTED = "pc"
    PRE_ABORTED = "pa"
    COMMITTED = "c"
    ABORTED = "a"


@dataclass(frozen=True, slots=True)
class Inquire:
    """Leader to site: I was elected; report."""

    transaction: str


@dataclass(frozen=True, slots=True)
class Counter:
    """Answer to Inquire: the last election that the site took part in."""

    transaction: str
    last_elected: int


@dataclass(frozen=True, slots=True)
class Number:
    """Leader to site: this election has a number higher than all that I was told."""

    transaction: str
    number: int


@dataclass(frozen=True, slots=True)
class Report:
    """Answer to Number: the state, and the last attempt that the site took part in.

    `number` identifies the election, so that a later one ignores the report. Older releases send
    None; such a report must not outlive its election.
    """

    transaction: str
    state: QuorumState
    last_attempt: int
    number: int | None = None


@dataclass(frozen=True, slots=True)
class Attempt:
    """Leader to site: move to pc or to pa, in election `number`."""

    transaction: str
    number: int
    target: QuorumState


@dataclass(frozen=True, slots=True)
class Accept:
    """Answer to Attempt: I have moved."""

    transaction: str
    number: int


QuorumMessage = VoteRequest | Vote | Inquire | Counter | Number | Report | Attempt | Accept | Decide


@dataclass(frozen=True, slots=True)
class QuorumBegin:
    """The application starts a transaction; `sites` includes the coordinator, which votes yes."""

    transaction: str
    sites: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Elected:
    """The membership service: `members` are connected, and this site, one of them, leads."""

    transaction: str
    members: frozenset[str]


QuorumEvent = QuorumBegin | Received[QuorumMessage] | VoteCast | Elected | Forget


@dataclass(frozen=True, slots=True)
class QuorumEntered:
    """The durable state of a transaction. Its last record counts."""

    transaction: str
    sites: tuple[str, ...]
    state: QuorumState
    last_elected: int
    last_attempt: int


QuorumEffect = Persist[QuorumEntered] | Send[QuorumMessage] | AskVote | Notify | Discard


class _QuorumRecordCodec(RecordCodec[QuorumEntered]):
    """The transaction is the key. A foreign entry raises LocalError."""

    def to_entry(self, record: QuorumEntered) -> tuple[str, bytes]:
        record = storable(record, QuorumEntered)
        fields = (list(record.sites), record.state.value, record.last_elected, record.last_attempt)
        return record.transaction, json.dumps(fields).encode()

    def from_entry(self, key: str, entry: bytes) -> QuorumEntered:
        try:
            sites, state, elected, attempt = json.loads(entry)
            if not all(isinstance(site, str) for site in sites):
                raise TypeError("sites are strings")
            return QuorumEntered(key, tuple(sites), QuorumState(state), int(elected), int(attempt))
        except (ValueError, TypeError) as error:
            raise LocalError(f"not a record of quorum commit: {entry!r}") from error


CODEC = _QuorumRecordCodec()
persist = CODEC.persist
load = CODEC.load
