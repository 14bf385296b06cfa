"""RAMP-Fast (Bailis et al., SIGMOD 2014). One item per partition, and one reader of all items."""

from __future__ import annotations

from dataclasses import dataclass, field

from quorate.language import Node, Nodes, choose, deliver, each, flaw, invariant, parameter, request, require, within, witness
from quorate.models.environment import UnorderedNetwork


@dataclass(frozen=True)
class Version:
    ts: int = 0
    siblings: frozenset[Node] = frozenset()


@dataclass(frozen=True)
class Prepare:
    item: Node
    version: Version


@dataclass(frozen=True)
class Prepared:
    item: Node
    ts: int


@dataclass(frozen=True)
class Commit:
    item: Node
    ts: int


@dataclass(frozen=True)
class Get:
    item: Node
    ts: int | None = None


@dataclass(frozen=True)
class Got:
    item: Node
    version: Version


@dataclass
class Txn:
    writes: frozenset[Node]
    prepared: set[Node] = field(default_factory=set)


class RampFast(UnorderedNetwork[Prepare | Prepared | Commit | Get | Got]):
    items: Nodes
    max_txns: int = parameter(2)
    one_round: bool = flaw("the reader returns what its first round found")

    versions: dict[Node, set[Version]] = each({Version()})
    last_commit: dict[Node, int] = each(0)
    txns: list[Txn] = []
    rounds: int = 0
    result: dict[Node, Version] = {}
    returned: bool = False

    @request
    def put_all(self) -> None:
        within(len(self.txns) < self.max_txns, "more writers")
        writes = frozenset({choose(self.items), choose(self.items)})
        self.txns.append(Txn(writes))
        for item in writes:
            self.send(Prepare(item, Version(len(self.txns), writes - {item})))

    @request
    def get_all(self) -> None:
        require(self.rounds == 0)
        self.rounds = 1
        for item in self.items:
            self.send(Get(item))

    @deliver
    def handle(self, message: Prepare | Prepared | Commit | Get | Got) -> None:
        self.receive(message)
        match message:
            case Prepare(item, version):
                self.versions[item].add(version)
                self.send(Prepared(item, version.ts))
            case Prepared(item, ts):
                txn = self.txns[ts - 1]
                txn.prepared.add(item)
                if txn.prepared == txn.writes:
                    for target in txn.writes:
                        self.send(Commit(target, ts))
            case Commit(item, ts):
                self.last_commit[item] = max(self.last_commit[item], ts)
            case Get(item, None):
                self.send(Got(item, self._lookup(item, self.last_commit[item])))
            case Get(item, ts):
                self.send(Got(item, self._lookup(item, ts)))
            case Got(item, version):
                self.result[item] = version
                if len(self.result) == len(self.items):
                    self._end_round()

    def _lookup(self, item: Node, ts: int) -> Version:
        [version] = [v for v in self.versions[item] if v.ts == ts]
        return version

    def _end_round(self) -> None:
        latest = {
            item: max((v.ts for v in self.result.values() if item in v.siblings), default=0)
            for item in self.items
        }
        behind = {item: ts for item, ts in latest.items() if ts > self.result[item].ts}
        if self.one_round or self.rounds == 2 or not behind:
            self.returned = True
            return
        self.rounds = 2
        for item, ts in behind.items():
            self.result.pop(item)
            self.send(Get(item, ts))

    @invariant
    def no_fractured_read(self) -> bool:
        """Whoever sees one write of a transaction sees the others, or later ones."""
        if not self.returned:
            return True
        return all(self.result[s].ts >= v.ts for v in self.result.values() for s in v.siblings)

    @witness
    def repaired(self) -> bool:
        return self.returned and self.rounds == 2
