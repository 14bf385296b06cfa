"""A lock with leases and fencing tokens, and a storage server that honours the tokens.

Messages are dicts that go through `send(to, message)`, and may be lost, delayed or repeated.
The transport runs `handle` in a task of its own for each message, once `start` has returned.
"""

import asyncio
import copy
from dataclasses import dataclass, replace

LEASE_SECONDS = 30


class Disk:
    """A key-value store. A write is atomic, and durable once it returns."""

    def __init__(self):
        self.data = {}

    async def read(self, key, default=None):
        await asyncio.sleep(0.001)
        return copy.deepcopy(self.data.get(key, default))

    async def write(self, entries):
        entries = copy.deepcopy(entries)
        await asyncio.sleep(0.001)
        self.data.update(entries)


@dataclass(frozen=True)
class LockState:
    holder: str | None = None
    token: int = 0
    waiters: tuple[str, ...] = ()


class LockServer:
    """`set_timer(seconds, token)` arranges a later call of `lease_expired(token)`."""

    def __init__(self, disk, send, set_timer):
        self.disk, self.send, self.set_timer = disk, send, set_timer
        self.state = LockState()
        self.mutex = asyncio.Lock()

    async def start(self):
        self.state = await self.disk.read("lock", LockState())
        if self.state.holder is not None:
            self.set_timer(LEASE_SECONDS, self.state.token)

    async def handle(self, message):
        if message["type"] == "acquire":
            await self.acquire(message["client"])
        elif message["type"] == "release":
            await self.release(message["client"], message["token"])

    async def acquire(self, client):
        async with self.mutex:
            state = self.state
            if state.holder is None:
                await self._grant(client, ())
            elif state.holder == client:  # a retry: the grant may have been lost
                self.send(client, {"type": "grant", "token": state.token})
            elif client not in state.waiters:
                await self._commit(replace(state, waiters=(*state.waiters, client)))

    async def release(self, client, token):
        async with self.mutex:
            if self.state.holder == client and self.state.token == token:
                await self._hand_over()

    async def lease_expired(self, token):
        async with self.mutex:
            if self.state.holder is not None and self.state.token == token:
                await self._hand_over()

    async def _hand_over(self):
        waiters = self.state.waiters
        if waiters:
            await self._grant(waiters[0], waiters[1:])
        else:
            await self._commit(replace(self.state, holder=None))

    async def _grant(self, client, waiters):
        token = self.state.token + 1
        await self._commit(LockState(client, token, waiters))
        self.send(client, {"type": "grant", "token": token})
        self.set_timer(LEASE_SECONDS, token)

    async def _commit(self, state):
        await self.disk.write({"lock": state})
        self.state = state


class StorageServer:
    """Refuses a write whose token is older than the newest that it has seen."""

    def __init__(self, disk, send):
        self.disk, self.send = disk, send
        self.fence = 0
        self.mutex = asyncio.Lock()

    async def start(self):
        self.fence = await self.disk.read("fence", 0)

    async def handle(self, message):
        token, key = message["token"], "data/" + message["key"]
        async with self.mutex:
            if token < self.fence:
                return self._reply(message, ok=False)
            version = (token, message["seq"])
            old = await self.disk.read(key)
            if old is None or old["version"] < version:  # otherwise a repeat, or overtaken
                record = {"version": version, "value": message["value"]}
                await self.disk.write({key: record, "fence": token})
                self.fence = token
            self._reply(message, ok=True)

    def _reply(self, message, ok):
        reply = {"type": "result", "token": message["token"], "seq": message["seq"], "ok": ok}
        self.send(message["client"], reply)


class Client:
    """A name is used for one life of a client. Its caller repeats requests that get no answer."""

    def __init__(self, name, send):
        self.name, self.send = name, send
        self.token, self.seq, self.holding = 0, 0, False

    def acquire(self):
        self.send("lock", {"type": "acquire", "client": self.name})

    def write(self, key, value):
        if not self.holding:
            raise RuntimeError("the lock is not held")
        self.seq += 1
        stamp = {"client": self.name, "token": self.token, "seq": self.seq}
        self.send("storage", {"type": "write", "key": key, "value": value, **stamp})

    def release(self):
        if not self.holding:
            raise RuntimeError("the lock is not held")
        self.holding = False
        self.send("lock", {"type": "release", "client": self.name, "token": self.token})

    async def handle(self, message):
        if message["type"] == "grant" and message["token"] > self.token:
            self.token, self.seq, self.holding = message["token"], 0, True
        elif message["type"] == "result" and not message["ok"] and message["token"] == self.token:
            self.holding = False
