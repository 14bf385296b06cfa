"""Leases from Scaling Memcache at Facebook (NSDI 2013), for one key."""
from dataclasses import dataclass

import quorate.language as q


@dataclass
class Reader:
    pc: str = "idle"
    token: int | None = None
    value: int | None = None


class Memcache(q.Spec):
    clients: q.Nodes
    max_writes: int = q.parameter(2)
    max_tokens: int = q.parameter(3)
    no_leases: bool = q.flaw("a set is accepted whatever its token")

    db: int = 0
    cached: int | None = None
    lease: int | None = None
    tokens: int = 0
    deletes: int = 0
    readers: dict[q.Node, Reader] = q.each(Reader())

    def invalidate(self):
        self.cached = self.lease = None

    @q.request
    def miss(self, c: q.Node):
        r = self.readers[c]
        q.require(r.pc == "idle")
        q.require(self.cached is None and self.lease is None)
        q.within(self.tokens < self.max_tokens, "more leases")
        self.tokens += 1
        r.token = self.lease = self.tokens
        r.pc = "select"

    @q.action
    def select(self, c: q.Node):
        r = self.readers[c]
        q.require(r.pc == "select")
        r.value, r.pc = self.db, "fill"

    @q.action
    def fill(self, c: q.Node):
        r = self.readers[c]
        q.require(r.pc == "fill")
        assert r.value is not None, f"{c} has read nothing"
        if self.no_leases or r.token == self.lease:
            self.cached = r.value
            self.lease = None
        self.readers[c] = Reader()

    @q.request
    def update(self):
        q.within(self.db < self.max_writes, "more writes")
        self.db += 1
        self.deletes += 1

    @q.action
    def mcsqueal(self):
        """The daemon that tails the commit log deletes the key."""
        q.require(self.deletes > 0)
        self.deletes -= 1
        self.invalidate()

    @q.timeout
    def evict(self):
        self.invalidate()

    @q.invariant
    def no_stale_set(self):
        """A stale value has a delete on its way."""
        return self.deletes > 0 or self.cached in (None, self.db)

    @q.witness
    def last_write_cached(self):
        return self.cached == self.max_writes
