"""A versioned configuration store with compare-and-set, which pushes changes to watchers."""

import asyncio
import json
from collections import defaultdict
from dataclasses import dataclass
from urllib.parse import quote, unquote

STORE = "store"
KEEP = 5  # versions of a key that stay on disk, for audits and rollbacks


@dataclass(frozen=True)
class Entry:
    version: int = 0
    value: str | None = None


@dataclass(frozen=True)
class Subscribe:
    watcher: str


@dataclass(frozen=True)
class Update:
    key: str
    version: int
    value: str


class Conflict(Exception):
    """The key is not at the version that the caller expected."""


class Disk:
    """Named JSON files. Each call is atomic, and durable once it returns."""

    def __init__(self):
        self.files = {}

    async def read(self, name, default=None):
        await asyncio.sleep(0.001)
        return json.loads(self.files[name]) if name in self.files else default

    async def write(self, name, content):
        text = json.dumps(content)
        await asyncio.sleep(0.001)
        self.files[name] = text

    async def remove(self, name):
        await asyncio.sleep(0.001)
        self.files.pop(name, None)

    async def names(self, prefix):
        await asyncio.sleep(0.001)
        return sorted(name for name in self.files if name.startswith(prefix))


def folder(key):
    return f"keys/{quote(key, safe='')}/"


class Store:
    """The server. Each request runs in a task of its own, after `recover` has returned."""

    def __init__(self, disk, send):
        self.disk = disk
        self.send = send
        self.entries = {}
        self.watchers = set()
        self.key_locks = defaultdict(asyncio.Lock)
        self.watchers_lock = asyncio.Lock()

    async def recover(self):
        self.watchers = set(await self.disk.read("watchers", []))
        for name in await self.disk.names("keys/"):  # oldest first, so the latest wins
            key = unquote(name.split("/")[1])
            self.entries[key] = Entry(*await self.disk.read(name))
        for watcher in sorted(self.watchers):  # we may have died between a write and its push
            self.push(watcher, self.entries)

    def get(self, key):
        return self.entries.get(key, Entry())

    async def compare_and_set(self, key, expected, value):
        """Set the key if it is at version `expected` (0: absent), and return the new version."""
        async with self.key_locks[key]:
            current = self.get(key)
            if current.version != expected:
                raise Conflict(f"{key} is at version {current.version}, not {expected}")
            entry = Entry(expected + 1, value)
            name = f"{folder(key)}{entry.version:012d}"
            await self.disk.write(name, [entry.version, entry.value])
            self.entries[key] = entry
            for watcher in sorted(self.watchers):
                self.push(watcher, {key: entry})
            await self.prune(key)
            return entry.version

    async def prune(self, key):
        for name in (await self.disk.names(folder(key)))[:-KEEP]:
            await self.disk.remove(name)

    async def on_subscribe(self, message):
        async with self.watchers_lock:
            if message.watcher not in self.watchers:
                await self.disk.write("watchers", sorted(self.watchers | {message.watcher}))
                self.watchers.add(message.watcher)
            self.push(message.watcher, self.entries)

    def push(self, watcher, entries):
        for key, entry in entries.items():
            self.send(watcher, Update(key, entry.version, entry.value))


class Watcher:
    """A client's copy. It is kept on disk, so that the client can start while the store is down."""

    def __init__(self, name, disk, send):
        self.name = name
        self.disk = disk
        self.send = send
        self.cache = {}
        self.lock = asyncio.Lock()

    async def recover(self):
        saved = await self.disk.read("cache", {})
        self.cache = {key: Entry(*fields) for key, fields in saved.items()}
        self.subscribe()

    def subscribe(self):
        self.send(STORE, Subscribe(self.name))

    def get(self, key):
        return self.cache.get(key, Entry())

    async def on_update(self, update):
        async with self.lock:
            if update.version <= self.get(update.key).version:
                return
            cache = {**self.cache, update.key: Entry(update.version, update.value)}
            await self.disk.write("cache", {k: [e.version, e.value] for k, e in cache.items()})
            self.cache = cache
