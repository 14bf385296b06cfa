"""Chunked uploads: begin, put the chunks in any order, commit. Equal chunks are stored once.

A request is a tuple such as ("put", upload, index, data); the answer goes back through `send`.
"""

import asyncio
import hashlib
import json
from collections import defaultdict
from contextlib import asynccontextmanager

PAGE = 20  # names in one listing of the disk


class Disk:
    """A blob store. A call is atomic, and durable once it returns."""

    def __init__(self):
        self.blobs = {}

    async def load(self, name):
        await asyncio.sleep(0.001)
        return self.blobs.get(name)

    async def store(self, name, data):
        await asyncio.sleep(0.001)
        self.blobs[name] = data

    async def unlink(self, name):
        await asyncio.sleep(0.001)
        self.blobs.pop(name, None)

    async def page(self, prefix, after=""):
        await asyncio.sleep(0.001)
        return sorted(n for n in self.blobs if n.startswith(prefix) and n > after)[:PAGE]


async def listing(disk, prefix):
    names = []
    while page := await disk.page(prefix, names[-1] if names else ""):
        names += page
    return names


def chunk_name(data):
    return "chunks/" + hashlib.sha256(data).hexdigest()


class Server:
    def __init__(self, disk, send):
        self.disk, self.send = disk, send
        self.uploads = {}  # id -> {"state": "open" | "committed" | "gone", "count", "parts"}
        self.locks = defaultdict(asyncio.Lock)
        self.door = asyncio.Lock()  # the collector holds it, to keep new requests out
        self.active = 0
        self.idle = asyncio.Event()
        self.idle.set()

    async def recover(self):
        for name in await listing(self.disk, "uploads/"):
            self.uploads[name.removeprefix("uploads/")] = json.loads(await self.disk.load(name))
        await self.collect()  # a put may have died after storing its chunk

    @asynccontextmanager
    async def working_on(self, upload):
        async with self.door:
            self.active += 1
            self.idle.clear()
        try:
            async with self.locks[upload]:
                yield
        finally:
            self.active -= 1
            if not self.active:
                self.idle.set()

    async def handle(self, client, request):
        """Serve one request. The transport runs a task for each."""
        verb, upload, *arguments = request
        async with self.working_on(upload):
            answer = await getattr(self, f"do_{verb}")(upload, *arguments)
        self.send(client, (verb, upload, answer))

    def state(self, upload):
        return self.uploads[upload]["state"] if upload in self.uploads else "unknown"

    async def save(self, upload, record):
        await self.disk.store(f"uploads/{upload}", json.dumps(record))
        self.uploads[upload] = record

    async def do_begin(self, upload, count):
        if upload not in self.uploads:
            await self.save(upload, {"state": "open", "count": count, "parts": {}})
        return self.state(upload)

    async def do_put(self, upload, index, data):
        if self.state(upload) != "open":
            return self.state(upload)
        record, name = self.uploads[upload], chunk_name(data)
        if not 0 <= index < record["count"]:
            return "out of range"
        if await self.disk.load(name) is None:
            await self.disk.store(name, data)
        await self.save(upload, {**record, "parts": {**record["parts"], str(index): name}})
        return "stored"

    async def do_commit(self, upload):
        if self.state(upload) == "open":
            record = self.uploads[upload]
            if len(record["parts"]) < record["count"]:
                return "incomplete"
            await self.save(upload, {**record, "state": "committed"})
        return self.state(upload)

    async def do_read(self, upload):
        if self.state(upload) != "committed":
            return self.state(upload)
        parts = self.uploads[upload]["parts"]
        return b"".join([await self.disk.load(parts[index]) for index in sorted(parts, key=int)])

    async def do_delete(self, upload):
        if self.state(upload) in ("open", "committed"):
            await self.bury(upload)
        return self.state(upload)

    async def bury(self, upload):  # the tombstone stops late requests from reviving the id
        await self.save(upload, {"state": "gone", "count": 0, "parts": {}})

    async def expire(self, upload):
        """The host calls this when an upload's time to commit is over."""
        async with self.working_on(upload):
            if self.state(upload) == "open":
                await self.bury(upload)

    async def collect(self):
        """Remove the chunks that no upload refers to. The host calls this now and then."""
        async with self.door:
            await self.idle.wait()
            live = {name for record in self.uploads.values() for name in record["parts"].values()}
            for name in await listing(self.disk, "chunks/"):
                if name not in live:
                    await self.disk.unlink(name)
