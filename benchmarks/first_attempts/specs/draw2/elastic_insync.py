"""Elasticsearch's primary-backup replication, with the in-sync set kept by the master."""

from dataclasses import dataclass

from quorate.language import (
    Node, Nodes, action, deliver, each, flaw, invariant, parameter, request, require, timeout, within, witness,
)
from quorate.models.environment import UnorderedNetwork


@dataclass(frozen=True)
class Replicate:
    src: Node
    dst: Node
    term: int
    doc: int


@dataclass(frozen=True)
class ShardFailed:
    src: Node
    shard: Node
    term: int
    doc: int


@dataclass(frozen=True)
class Replicated:
    dst: Node
    shard: Node
    doc: int


@dataclass(frozen=True)
class ShardRemoved:
    dst: Node
    shard: Node
    doc: int


Message = Replicate | Replicated | ShardFailed | ShardRemoved


class ElasticInSync(UnorderedNetwork[Message]):
    """A write is acknowledged once each copy has it or has left the in-sync set."""

    shards: Nodes
    max_docs: int = parameter(1)
    max_term: int = parameter(2)
    fire_and_forget: bool = flaw("the primary does not wait for the master to fail a replica")

    master_term: int = 0
    stale: set[Node] = set()
    term: dict[Node, int] = each(0)
    primaries: set[Node] = set()
    docs: dict[Node, set[int]] = each(set())
    origin: list[tuple[Node, int]] = []  # per document: its primary, and the term
    waiting: dict[int, set[Node]] = {}
    reported: set[tuple[int, Node]] = set()
    acked: set[int] = set()

    @property
    def in_sync(self) -> set[Node]:
        return set(self.shards) - self.stale

    @timeout
    def promote(self, shard: Node) -> None:
        require(shard in self.in_sync and shard not in self.primaries)
        within(self.master_term < self.max_term, "more terms")
        self.master_term += 1
        self.term[shard] = self.master_term
        self.primaries.add(shard)

    @request
    def index(self, primary: Node) -> None:
        require(primary in self.primaries)
        doc = len(self.origin)
        within(doc < self.max_docs, "more documents")
        self.origin.append((primary, self.term[primary]))
        self.docs[primary].add(doc)
        self.waiting[doc] = self.in_sync - {primary}
        for replica in self.waiting[doc]:
            self.send(Replicate(primary, replica, self.term[primary], doc))

    @deliver
    def on_replicate(self, m: Replicate) -> None:
        self.receive(m)
        if m.term < self.term[m.dst]:
            return
        self.term[m.dst] = m.term
        self.primaries.discard(m.dst)
        self.docs[m.dst].add(m.doc)
        self.send(Replicated(dst=m.src, shard=m.dst, doc=m.doc))

    @timeout
    def give_up_on(self, doc: int, replica: Node) -> None:
        require(doc in self.waiting)
        require(replica in self.waiting[doc] and (doc, replica) not in self.reported)
        primary, term = self.origin[doc]
        self.reported.add((doc, replica))
        self.send(ShardFailed(primary, replica, term, doc))
        if self.fire_and_forget:
            self.waiting[doc].remove(replica)

    @deliver
    def on_shard_failed(self, m: ShardFailed) -> None:
        self.receive(m)
        if m.term == self.master_term:
            self.stale.add(m.shard)
            self.send(ShardRemoved(m.src, m.shard, m.doc))

    @deliver
    def on_response(self, m: Replicated | ShardRemoved) -> None:
        self.receive(m)
        if m.doc in self.waiting:
            self.waiting[m.doc].discard(m.shard)

    @action
    def acknowledge(self, doc: int) -> None:
        require(doc in self.waiting and not self.waiting[doc])
        del self.waiting[doc]
        self.acked.add(doc)

    @invariant
    def no_lost_write(self) -> bool:
        """Any copy that could be promoted has every acknowledged document."""
        return all(self.acked <= self.docs[s] for s in self.in_sync)

    @witness
    def acked_while_degraded(self) -> bool:
        return bool(self.acked and self.stale)
