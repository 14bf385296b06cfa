"""Caches hold read leases, and a server writes only when each is given up or has run out."""

from dataclasses import dataclass

from quorate.language import (
    Node,
    Nodes,
    Spec,
    action,
    deliver,
    drop,
    each,
    invariant,
    request,
    require,
    timeout,
    within,
    witness,
)

KEYS = ("profile", "settings")


@dataclass(frozen=True)
class Message:
    kind: str  # "get" and "ack" go to the server, "value" and "invalidate" to a cache
    key: str
    version: int = 0
    expires: int = 0


@dataclass
class Entry:
    version: int
    expires: int


class LeaseCache(Spec):
    """Each cache has a connection to the server that keeps the order of messages, and may break."""

    caches: Nodes
    lease_time: int = 2
    max_time: int = 2
    max_writes: int = 1
    max_reads: int = 3

    now: int = 0
    versions: dict[str, int] = {key: 0 for key in KEYS}
    leases: dict[tuple[Node, str], int] = {}
    writing: set[str] = set()
    entries: dict[Node, dict[str, Entry]] = each({})
    to_server: dict[Node, list[Message]] = each([])
    to_cache: dict[Node, list[Message]] = each([])
    reads: int = 0
    writes: int = 0

    def valid(self, cache: Node, key: str) -> bool:
        entry = self.entries[cache].get(key)
        return entry is not None and entry.expires > self.now

    def holders(self, key: str) -> list[Node]:
        return [cache for cache in self.caches if self.leases.get((cache, key), 0) > self.now]

    @request
    def miss(self, cache: Node, key: str) -> None:
        require(key in KEYS and not self.valid(cache, key))
        within(self.reads < self.max_reads, "more reads")
        self.reads += 1
        self.to_server[cache].append(Message("get", key))

    @deliver
    def server_receives(self, cache: Node) -> None:
        require(len(self.to_server[cache]) > 0)
        message = self.to_server[cache].pop(0)
        key = message.key
        if message.kind == "get" and key not in self.writing:
            expires = self.now + self.lease_time
            self.leases[cache, key] = expires
            self.to_cache[cache].append(Message("value", key, self.versions[key], expires))
        elif (
            message.kind == "ack" and key in self.writing and message.version == self.versions[key]
        ):
            self.leases.pop((cache, key), None)

    @deliver
    def cache_receives(self, cache: Node) -> None:
        require(len(self.to_cache[cache]) > 0)
        message = self.to_cache[cache].pop(0)
        if message.kind == "value":
            self.entries[cache][message.key] = Entry(message.version, message.expires)
        else:
            self.entries[cache].pop(message.key, None)
            self.to_server[cache].append(Message("ack", message.key, message.version))

    @request
    def begin_write(self, key: str) -> None:
        require(key in KEYS and key not in self.writing)
        within(self.writes < self.max_writes, "more writes")
        self.writes += 1
        self.writing.add(key)
        for cache in self.holders(key):
            self.to_cache[cache].append(Message("invalidate", key, self.versions[key]))

    @action
    def finish_write(self, key: str) -> None:
        require(key in self.writing and not self.holders(key))
        self.writing.remove(key)
        self.versions[key] += 1

    @timeout
    def tick(self) -> None:
        within(self.now < self.max_time, "more time")
        self.now += 1
        self.leases = {
            lease: expires for lease, expires in self.leases.items() if expires > self.now
        }

    @drop
    def disconnect(self, cache: Node) -> None:
        self.to_server[cache].clear()
        self.to_cache[cache].clear()

    @invariant
    def no_stale_reads(self) -> bool:
        return all(
            entry.version == self.versions[key]
            for cache in self.caches
            for key, entry in self.entries[cache].items()
            if entry.expires > self.now
        )

    @invariant
    def the_server_knows_every_valid_entry(self) -> bool:
        return all(
            cache in self.holders(key)
            for cache in self.caches
            for key in KEYS
            if self.valid(cache, key)
        )

    @witness
    def a_new_version_is_cached(self) -> bool:
        return any(
            entry.version > 0 for entries in self.entries.values() for entry in entries.values()
        )
