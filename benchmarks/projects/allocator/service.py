"""Unique ids: a master hands ranges of its pool to its members, which issue ids from them."""
import asyncio
from dataclasses import dataclass, replace

BUSY_AFTER = 4  # a node that has used this many ranges gets double ones


@dataclass(frozen=True)
class Ask:
    node: str
    seq: int


@dataclass(frozen=True)
class Range:
    node: str
    seq: int
    low: int
    high: int  # exclusive


@dataclass(frozen=True)
class Cursor:
    seq: int = 0  # of the last range that was accepted
    next: int = 0
    high: int = 0


class Store:
    """A key-value store. A commit writes all its keys or none."""

    def __init__(self):
        self.data = {}

    async def io(self):
        await asyncio.sleep(0.001)

    async def get(self, key, default=None):
        await self.io()
        return self.data.get(key, default)

    async def commit(self, changes):
        await self.io()
        self.data.update(changes)


class Master:
    """Keeps nothing in memory. Ids from `end` on belong to another master."""

    def __init__(self, store, send, size=1000, end=2**31):
        self.store, self.send, self.size, self.end = store, send, size, end
        self._lock = asyncio.Lock()

    async def admit(self, node):
        async with self._lock:
            members = await self.store.get("members", frozenset())
            await self.store.commit({"members": members | {node}})

    async def evict(self, node):
        """The node gets no more ranges. What it has is never handed out again."""
        async with self._lock:
            members = await self.store.get("members", frozenset())
            await self.store.commit({"members": members - {node}})

    async def on_ask(self, ask):
        async with self._lock:
            if ask.node not in await self.store.get("members", frozenset()):
                return
            grant = await self.store.get(("grant", ask.node))
            if grant is None or grant.seq < ask.seq:
                grant = await self._carve(ask)
            if grant is not None and grant.seq == ask.seq:
                self.send(ask.node, grant)

    async def _carve(self, ask):
        low = await self.store.get("top", 0)
        if low >= self.end:
            return None
        size = self.size * 2 if ask.seq > BUSY_AFTER else self.size
        grant = Range(ask.node, ask.seq, low, min(low + size, self.end))
        await self.store.commit({("grant", ask.node): grant, "top": grant.high})
        return grant


class Issuer:
    """A member. Its cursor is on disk before an id leaves it."""

    def __init__(self, name, store, send):
        self.name, self.store, self.send = name, store, send
        self.cursor = Cursor()
        self._lock = asyncio.Lock()

    @classmethod
    async def open(cls, name, store, send):
        issuer = cls(name, store, send)
        issuer.cursor = await store.get("cursor", Cursor())
        return issuer

    async def _move(self, cursor):
        await self.store.commit({"cursor": cursor})
        self.cursor = cursor

    async def next_id(self):
        """A new id, or None if the caller must try again once a range has come."""
        async with self._lock:
            cursor = self.cursor
            if cursor.next >= cursor.high:
                self.send("master", Ask(self.name, cursor.seq + 1))
                return None
            await self._move(replace(cursor, next=cursor.next + 1))
            return cursor.next

    async def on_range(self, grant):
        async with self._lock:
            if grant.seq > self.cursor.seq:
                await self._move(Cursor(grant.seq, grant.low, grant.high))
