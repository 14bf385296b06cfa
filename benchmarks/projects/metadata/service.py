"""File metadata with read leases. One worker applies all requests, each journalled before it shows."""
import asyncio
import json

TERM = 10  # seconds of a lease, on a clock that server and clients share


class Disk:
    """A journal with a buffer in the process, and a snapshot that is replaced atomically."""

    def __init__(self):
        self.journal, self.buffer, self.snapshot = [], [], None

    async def io(self):
        await asyncio.sleep(0.001)

    async def open(self):
        self.buffer = []
        await self.io()
        return self.snapshot, list(self.journal)

    def append(self, line):
        self.buffer.append(line)

    async def flush(self):
        await self.io()
        self.journal += self.buffer
        self.buffer = []

    async def write_snapshot(self, text):
        await self.io()
        self.snapshot = text

    async def truncate(self):
        await self.io()
        self.journal = []


class Server:
    def __init__(self, disk, send, clock):
        self.disk, self.send, self.clock = disk, send, clock
        self.lsn = 0
        self.files = {}  # path -> {"version", "size"}
        self.leases = {}  # path -> {client: until}
        self.pending = {}  # path -> size; not acknowledged yet, so in memory only
        self.queue = asyncio.Queue()
        self.worker = None

    async def start(self):
        snapshot, lines = await self.disk.open()
        if snapshot:
            self.lsn, self.files, self.leases = json.loads(snapshot)
        for record in map(json.loads, lines):
            if record["lsn"] > self.lsn:
                self._apply(record)
        self.worker = asyncio.create_task(self._work())

    def stat(self, path):
        return self.files.get(path, {"version": 0, "size": 0})

    async def call(self, name, *arguments):
        """Run lookup, update, released, sweep or checkpoint, and return its result."""
        done = asyncio.get_running_loop().create_future()
        self.queue.put_nowait((getattr(self, "_" + name), arguments, done))
        return await done

    async def _work(self):
        while True:
            handler, arguments, done = await self.queue.get()
            result = await handler(*arguments)
            if not done.done():
                done.set_result(result)

    def _apply(self, record):
        self.lsn, path = record["lsn"], record["path"]
        if record["op"] == "lease":
            self.leases.setdefault(path, {})[record["client"]] = record["until"]
        elif record["op"] == "release":
            self.leases.get(path, {}).pop(record["client"], None)
        else:
            self.files[path] = {"version": self.stat(path)["version"] + 1, "size": record["size"]}
            self.leases.pop(path, None)

    async def _log(self, op, path, **fields):
        record = {"lsn": self.lsn + 1, "op": op, "path": path, **fields}
        self.disk.append(json.dumps(record))
        await self.disk.flush()
        self._apply(record)

    def _holders(self, path):
        now = self.clock()
        return [client for client, until in self.leases.get(path, {}).items() if until > now]

    async def _lookup(self, client, path):
        attributes = self.stat(path)
        if path not in self.pending:  # no new lease while a writer waits
            until = self.clock() + TERM
            await self._log("lease", path, client=client, until=until)
            self.send(client, {"type": "grant", "path": path, "until": until, **attributes})
        return attributes

    async def _update(self, path, size):
        if path in self.pending:
            return "busy"
        self.pending[path] = size
        holders = self._holders(path)
        for client in holders:
            self.send(client, {"type": "recall", "path": path, "version": self.stat(path)["version"]})
        if holders:
            return "waiting"
        await self._commit(path)
        return "done"

    async def _commit(self, path):
        await self._log("set", path, size=self.pending[path])
        del self.pending[path]

    async def _released(self, client, path, version):
        if version == self.stat(path)["version"] and client in self.leases.get(path, {}):
            await self._log("release", path, client=client)

    async def _sweep(self, path):
        """Commit the waiting update, if every lease is back or has run out."""
        if path in self.pending and not self._holders(path):
            await self._commit(path)

    async def _checkpoint(self):
        await self.disk.write_snapshot(json.dumps([self.lsn, self.files, self.leases]))
        await self.disk.truncate()


class Client:
    """A cache. A client that starts again takes a new name."""

    def __init__(self, name, send, clock):
        self.name, self.send, self.clock = name, send, clock
        self.cache = {}
        self.floor = {}  # path -> the lowest version that may still be cached

    def cached(self, path):
        grant = self.cache.get(path)
        return grant if grant and grant["until"] > self.clock() else None

    def handle(self, message):
        path, version = message["path"], message["version"]
        if message["type"] == "recall":
            self.floor[path] = max(self.floor.get(path, 0), version + 1)
            self.cache.pop(path, None)
            self.send("server", {"type": "released", "client": self.name, "path": path, "version": version})
        elif version >= self.floor.get(path, 0):
            self.cache[path] = message
