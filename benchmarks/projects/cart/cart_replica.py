"""A replicated shopping cart: an observed-remove set with a journal and snapshots.

Every addition gets a dot (item, replica, number). A replica's clock tells which dots it has
seen, so a dot that is seen but absent was removed. Replicas exchange their whole state.
"""

import asyncio
import json
from dataclasses import dataclass, field


class Disk:
    """Files of lines. `append` only fills the process's buffer, until `flush`."""

    def __init__(self):
        self.files, self.buffers = {}, {}

    async def wait(self):
        await asyncio.sleep(0.001)

    async def lines(self, name):
        await self.wait()
        return list(self.files.get(name, []))

    async def append(self, name, line):
        await self.wait()
        self.buffers.setdefault(name, []).append(line)

    async def flush(self, name):
        await self.wait()
        self.files[name] = self.files.get(name, []) + self.buffers.pop(name, [])

    async def replace(self, name, lines):
        """Swap the whole file atomically."""
        await self.wait()
        self.files[name] = list(lines)

    def process_died(self):
        self.buffers.clear()


@dataclass(frozen=True)
class Cart:
    dots: frozenset = frozenset()
    clock: dict = field(default_factory=dict)

    def has_seen(self, dot):
        _, replica, number = dot
        return number <= self.clock.get(replica, 0)

    def merged(self, other):
        dots = self.dots & other.dots
        dots |= {dot for dot in self.dots if not other.has_seen(dot)}
        dots |= {dot for dot in other.dots if not self.has_seen(dot)}
        clock = dict(self.clock)
        for replica, number in other.clock.items():
            clock[replica] = max(clock.get(replica, 0), number)
        return Cart(dots, clock)

    def after(self, change):
        match change:
            case {"add": item, "by": replica}:
                number = self.clock.get(replica, 0) + 1
                return Cart(self.dots | {(item, replica, number)}, {**self.clock, replica: number})
            case {"remove": item}:
                return Cart(frozenset(dot for dot in self.dots if dot[0] != item), self.clock)
            case {"merge": other}:
                return self.merged(Cart.decode(other))
        raise ValueError(f"unknown change: {change}")

    def encode(self):
        return {"dots": sorted(self.dots), "clock": dict(self.clock)}

    @staticmethod
    def decode(data):
        return Cart(frozenset(tuple(dot) for dot in data["dots"]), dict(data["clock"]))


class Replica:
    def __init__(self, name, disk, send):
        self.name, self.disk, self.send = name, disk, send
        self.cart = Cart()
        self.sequence = 0  # of the last change in the journal
        self.writing = asyncio.Lock()
        self.compacting = asyncio.Lock()

    async def recover(self):
        """Load the snapshot and replay what came after it, before any request is served."""
        for line in await self.disk.lines("snapshot"):
            snapshot = json.loads(line)
            self.cart, self.sequence = Cart.decode(snapshot["cart"]), snapshot["sequence"]
        for line in await self.disk.lines("journal"):
            sequence, change = json.loads(line)
            if sequence > self.sequence:
                self.cart, self.sequence = self.cart.after(change), sequence

    def items(self):
        return {item for item, _, _ in self.cart.dots}

    async def add(self, item):
        await self._commit({"add": item, "by": self.name})

    async def remove(self, item):
        await self._commit({"remove": item})

    async def gossip(self, peer):
        """One round of anti-entropy. Only what is durable leaves the replica."""
        self.send(peer, self.cart.encode())

    async def on_gossip(self, state):
        await self._commit({"merge": state})

    async def _commit(self, change):
        async with self.writing:
            cart = self.cart.after(change)
            if cart == self.cart:
                return
            await self.disk.append("journal", json.dumps([self.sequence + 1, change]))
            await self.disk.flush("journal")
            self.cart, self.sequence = cart, self.sequence + 1

    async def compact(self):
        """Write a snapshot while changes go on, then drop the journal lines that it covers."""
        async with self.compacting:
            covered = self.sequence
            snapshot = json.dumps({"cart": self.cart.encode(), "sequence": covered})
            await self.disk.replace("snapshot", [snapshot])
            await self._trim_journal(covered)

    async def _trim_journal(self, covered):
        async with self.writing:
            lines = await self.disk.lines("journal")
            await self.disk.replace("journal", [line for line in lines if json.loads(line)[0] > covered])
