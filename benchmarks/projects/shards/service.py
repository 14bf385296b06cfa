"""Moves shards between servers, under a configuration master.

    master -handoff-> source -install-> target -installed-> master -drop-> source

Each move of a shard has the next epoch of that shard. `send(to, kind, **fields)` may lose,
reorder or repeat messages. The receiver runs `on_<kind>(**fields)` in a task of its own.
"""

import asyncio
import json
from collections import defaultdict


class Files:
    """A directory of JSON files. Each call is atomic, and durable once it returns."""

    def __init__(self, initial=()):
        self.files = {name: json.dumps(content) for name, content in dict(initial).items()}

    async def load(self, name):
        await asyncio.sleep(0.001)
        return json.loads(self.files[name])

    async def store(self, name, content):
        text = json.dumps(content)
        await asyncio.sleep(0.001)
        self.files[name] = text

    async def remove(self, name):
        await asyncio.sleep(0.001)
        self.files.pop(name, None)

    async def names(self):
        await asyncio.sleep(0.001)
        return sorted(self.files)


def master_files(owners):
    """The disk of a new master, for a mapping from shard to server."""
    return Files({s: {"epoch": 0, "owner": owner, "target": None} for s, owner in owners.items()})


def server_files(shards):
    """The disk of a new server that owns these shards."""
    meta = {f"{shard}.meta": {"epoch": 0, "phase": "serving"} for shard in shards}
    return Files(meta | {f"{shard}.data": {} for shard in shards})


class Master:
    def __init__(self, files, send):
        self.files, self.send = files, send
        self.config = {}
        self.lock = asyncio.Lock()

    async def boot(self):
        for shard in await self.files.names():
            self.config[shard] = await self.files.load(shard)
        self.retry()

    def retry(self):
        """Repeats the handoff of every unfinished move. Also called periodically."""
        for shard, entry in self.config.items():
            if entry["target"] is not None:
                self.send(entry["owner"], "handoff", shard=shard, epoch=entry["epoch"], target=entry["target"])

    async def move(self, shard, target):
        async with self.lock:
            entry = self.config[shard]
            if entry["target"] is not None or entry["owner"] == target:
                return False
            epoch = entry["epoch"] + 1
            await self._set(shard, {**entry, "epoch": epoch, "target": target})
            self.send(entry["owner"], "handoff", shard=shard, epoch=epoch, target=target)
            return True

    async def on_installed(self, shard, epoch):
        async with self.lock:
            entry = self.config[shard]
            if entry["target"] is None or entry["epoch"] != epoch:
                return
            await self._set(shard, {"epoch": epoch, "owner": entry["target"], "target": None})
            # If this is lost, the source keeps a frozen copy, which is never served.
            self.send(entry["owner"], "drop", shard=shard, epoch=epoch)

    async def _set(self, shard, entry):
        await self.files.store(shard, entry)
        self.config[shard] = entry


class Server:
    """A shard is absent, serving or frozen here. The data file of an absent shard means nothing."""

    def __init__(self, files, send):
        self.files, self.send = files, send
        self.meta = defaultdict(lambda: {"epoch": 0, "phase": "absent"})
        self.locks = defaultdict(asyncio.Lock)

    async def boot(self):
        for name in await self.files.names():
            if name.endswith(".meta"):
                self.meta[name.removesuffix(".meta")] = await self.files.load(name)

    async def get(self, shard, key):
        async with self.locks[shard]:
            if self.meta[shard]["phase"] != "serving":
                raise LookupError(f"{shard} is not served here")
            return (await self.files.load(f"{shard}.data")).get(key)

    async def put(self, shard, key, value):
        """False tells the client to ask the master for the owner, and to try again."""
        async with self.locks[shard]:
            if self.meta[shard]["phase"] != "serving":
                return False
            data = await self.files.load(f"{shard}.data")
            await self.files.store(f"{shard}.data", {**data, key: value})
            return True

    async def on_handoff(self, shard, epoch, target):
        async with self.locks[shard]:
            if self.meta[shard]["phase"] == "serving" and epoch > self.meta[shard]["epoch"]:
                await self._enter(shard, epoch, "frozen")
            if self.meta[shard] == {"epoch": epoch, "phase": "frozen"}:
                data = await self.files.load(f"{shard}.data")
                self.send(target, "install", shard=shard, epoch=epoch, data=data)

    async def on_install(self, shard, epoch, data):
        async with self.locks[shard]:
            if epoch > self.meta[shard]["epoch"]:
                await self.files.store(f"{shard}.data", data)
                await self._enter(shard, epoch, "serving")
            self.send("master", "installed", shard=shard, epoch=epoch)

    async def on_drop(self, shard, epoch):
        async with self.locks[shard]:
            if self.meta[shard] != {"epoch": epoch, "phase": "frozen"}:
                return
            await self._enter(shard, epoch, "absent")
            for name in await self.files.names():  # the meta file stays, for its epoch
                if name.startswith(f"{shard}.") and not name.endswith(".meta"):
                    await self.files.remove(name)

    async def _enter(self, shard, epoch, phase):
        meta = {"epoch": epoch, "phase": phase}
        await self.files.store(f"{shard}.meta", meta)
        self.meta[shard] = meta
