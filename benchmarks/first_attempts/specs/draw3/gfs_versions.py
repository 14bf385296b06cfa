"""Stale replica detection in the Google File System (SOSP 2003, section 4.5)."""

from dataclasses import dataclass
from typing import TypedDict

from quorate.language import (
    Node,
    Nodes,
    action,
    choose,
    deliver,
    each,
    flaw,
    invariant,
    parameter,
    request,
    require,
    timeout,
    volatile,
    within,
    witness,
)
from quorate.models.environment import CrashRestart, UnorderedNetwork


class Chunk(TypedDict):
    version: int
    records: list[int]


@dataclass(frozen=True)
class Heartbeat:
    server: Node
    version: int


@dataclass(frozen=True)
class Clone:
    to: Node
    version: int
    records: tuple[int, ...]


class Gfs(UnorderedNetwork[Heartbeat | Clone], CrashRestart):
    """One chunk. The master does not fail, and a mutation is one step."""

    servers: Nodes
    max_leases: int = parameter(2)
    max_records: int = parameter(2)
    ignore_versions: bool = flaw("the master lists every server that reports the chunk")

    disk: dict[Node, Chunk] = each({"version": 0, "records": []})
    reported: dict[Node, bool] = volatile(each(False))
    version: int = 0
    locations: set[Node] = set()
    lease: tuple[Node, frozenset[Node]] | None = None
    acknowledged: list[int] = []

    @action
    def report(self, server: Node) -> None:
        require(self.up[server] and not self.reported[server])
        self.reported[server] = True
        self.send(Heartbeat(server, self.disk[server]["version"]))

    @deliver
    def on_heartbeat(self, beat: Heartbeat) -> None:
        self.receive(beat)
        if beat.version == self.version or self.ignore_versions:
            self.locations.add(beat.server)

    @action
    def grant_lease(self) -> None:
        live = {s for s in self.locations if self.up[s]}
        require(self.lease is None and len(live) > 0)
        within(self.version < self.max_leases, "more leases")
        self.version += 1
        for server in live:
            self.disk[server]["version"] = self.version
        primary = choose(live)
        self.locations &= live
        self.lease = primary, frozenset(live - {primary})

    @timeout
    def lease_expires(self) -> None:
        require(self.lease is not None)
        self.lease = None

    @request
    def record_append(self) -> None:
        require(self.lease is not None)
        primary, secondaries = self.lease
        group = [primary, *secondaries]
        require(all(self.up[s] for s in group))
        record = len(self.acknowledged)
        within(record < self.max_records, "more records")
        for server in group:
            self.disk[server]["records"].append(record)
        self.acknowledged.append(record)

    @action
    def re_replicate(self, source: Node, target: Node) -> None:
        require(self.lease is None and self.up[source])
        require(source in self.locations and target not in self.locations)
        within(not any(isinstance(m, Clone) for m in self.network), "several clones at once")
        chunk = self.disk[source]
        self.send(Clone(target, chunk["version"], tuple(chunk["records"])))

    @deliver
    def on_clone(self, clone: Clone) -> None:
        require(self.up[clone.to])
        self.receive(clone)
        if clone.version > self.disk[clone.to]["version"]:
            self.disk[clone.to] = Chunk(version=clone.version, records=list(clone.records))
            self.reported[clone.to] = False

    @invariant
    def no_stale_location(self) -> bool:
        """The master sends clients only to replicas that have every record."""
        for server in self.locations:
            if self.disk[server]["records"] != self.acknowledged:
                return False
        return True

    @witness
    def fully_replicated(self) -> bool:
        return len(self.acknowledged) == self.max_records and self.locations == set(self.servers)
