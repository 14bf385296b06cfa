"""CockroachDB's Parallel Commits (Taft et al., SIGMOD 2020).

A transaction is committed as soon as its record is STAGING and all the
writes listed there have succeeded. Recovery must therefore make sure that a
write which it finds missing can never succeed.
"""

from dataclasses import dataclass, replace
from enum import StrEnum

from quorate.language import Node, Nodes, action, crash, deliver, each, flaw, invariant, request, require, timeout, witness
from quorate.models.environment import UnorderedNetwork

TXN_TS = 1


class Status(StrEnum):
    PENDING = "pending"
    STAGING = "staging"
    COMMITTED = "committed"
    ABORTED = "aborted"

    @property
    def final(self) -> bool:
        return self in (Status.COMMITTED, Status.ABORTED)


@dataclass(frozen=True)
class Record:
    status: Status = Status.PENDING
    in_flight: frozenset[Node] = frozenset()


@dataclass(frozen=True)
class KeyMessage:
    key: Node


@dataclass(frozen=True)
class Put(KeyMessage):
    pass


@dataclass(frozen=True)
class PutReply(KeyMessage):
    ts: int


@dataclass(frozen=True)
class QueryIntent(KeyMessage):
    pass


@dataclass(frozen=True)
class QueryReply(KeyMessage):
    found: bool


@dataclass(frozen=True)
class EndTxn:
    record: Record


@dataclass(frozen=True)
class Staged:
    pass


class ParallelCommits(UnorderedNetwork[Put | PutReply | QueryIntent | QueryReply | EndTxn | Staged]):
    keys: Nodes
    no_prevention: bool = flaw("QueryIntent does not bump the timestamp cache")

    record: Record = Record()
    intent: dict[Node, int | None] = each(None)
    ts_cache: dict[Node, int] = each(0)
    gateway: str = "idle"
    staged: bool = False
    written: dict[Node, int] = {}
    unverified: set[Node] | None = None

    def _finalize(self, status: Status) -> None:
        if not self.record.status.final:
            self.record = replace(self.record, status=status)

    @request
    def commit(self) -> None:
        require(self.gateway == "idle")
        self.gateway = "waiting"
        batch = [Put(key) for key in self.keys] + [EndTxn(Record(Status.STAGING, frozenset(self.keys)))]
        for message in batch:
            self.send(message)

    @deliver
    def at_range(self, message: Put | QueryIntent | EndTxn) -> None:
        self.receive(message)
        match message:
            case Put(key):
                ts = self.intent[key] = max(TXN_TS, self.ts_cache[key] + 1)
                self.send(PutReply(key, ts))
            case QueryIntent(key):
                found = self.intent[key] == TXN_TS
                if not (found or self.no_prevention):
                    self.ts_cache[key] = TXN_TS
                self.send(QueryReply(key, found))
            case EndTxn(Record(status=Status.STAGING) as record):
                if self.record.status is Status.PENDING:
                    self.record = record
                    self.send(Staged())
            case EndTxn(record):
                self._finalize(record.status)

    @deliver
    def at_gateway(self, message: PutReply | Staged) -> None:
        self.receive(message)
        if self.gateway != "waiting":
            return
        if isinstance(message, Staged):
            self.staged = True
        else:
            self.written[message.key] = message.ts

    @action
    def acknowledge(self) -> None:
        require(self.gateway == "waiting" and self.staged)
        require(self.written == {key: TXN_TS for key in self.keys})
        self.gateway = "acknowledged"
        self.send(EndTxn(Record(Status.COMMITTED)))

    @crash
    def gateway_dies(self) -> None:
        require(self.gateway == "waiting")
        self.gateway, self.staged, self.written = "dead", False, {}

    @timeout
    def push(self) -> None:
        require(self.gateway != "idle" and self.unverified is None and not self.record.status.final)
        if self.record.status is Status.PENDING:
            return self._finalize(Status.ABORTED)
        self.unverified = set(self.record.in_flight)
        for key in self.unverified:
            self.send(QueryIntent(key))

    @deliver
    def at_pusher(self, message: QueryReply) -> None:
        self.receive(message)
        self.unverified.discard(message.key)
        if not message.found:
            self._finalize(Status.ABORTED)
        elif not self.unverified:
            self._finalize(Status.COMMITTED)

    @invariant
    def acknowledged_stays(self) -> bool:
        return (self.gateway, self.record.status) != ("acknowledged", Status.ABORTED)

    @witness
    def recovered(self) -> bool:
        return self.gateway == "dead" and self.record.status is Status.COMMITTED
