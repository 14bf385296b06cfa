"""One service on five stores."""

import asyncio
import os
import sqlite3
import tempfile
from pathlib import Path


class Service:
    """Changes one count at a time."""

    def __init__(self, store):
        self.store = store
        self.lock = asyncio.Lock()

    async def add(self, key, amount):
        """Return False if the count would be negative."""
        async with self.lock:
            count = await self.store.get(key) + amount
            if count >= 0:
                await self.store.put(key, count)
            return count >= 0


class Memory:
    """Counts in a dict."""

    def __init__(self):
        self.counts = {}

    async def open(self):
        pass

    def read(self, key):
        return self.counts.get(key, 0)

    def write(self, key, count):
        self.counts[key] = count

    async def get(self, key):
        await asyncio.sleep(0)
        return self.read(key)

    async def put(self, key, count):
        await asyncio.sleep(0)
        self.write(key, count)

    def close(self):
        pass


class Threads(Memory):
    """The same, reached in the threads of a pool."""

    async def get(self, key):
        return await asyncio.to_thread(self.read, key)

    async def put(self, key, count):
        await asyncio.to_thread(self.write, key, count)


class Files(Memory):
    """A file for each count."""

    def __init__(self):
        self.temporary = tempfile.TemporaryDirectory()
        self.folder = Path(self.temporary.name)

    def read(self, key):
        file = self.folder / key
        return int(file.read_text()) if file.exists() else 0

    def write(self, key, count):
        with open(self.folder / "next", "w") as file:
            file.write(str(count))
            file.flush()
            os.fsync(file.fileno())
        os.replace(self.folder / "next", self.folder / key)
        folder = os.open(self.folder, os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)

    def close(self):
        self.temporary.cleanup()


class Sqlite(Memory):
    """A row for each count."""

    def __init__(self):
        self.database = sqlite3.connect(":memory:")
        self.database.execute("CREATE TABLE counts (key TEXT PRIMARY KEY, count INT)")

    def read(self, key):
        rows = self.database.execute("SELECT count FROM counts WHERE key = ?", (key,)).fetchall()
        return rows[0][0] if rows else 0

    def write(self, key, count):
        with self.database:
            self.database.execute("REPLACE INTO counts VALUES (?, ?)", (key, count))

    def close(self):
        self.database.close()


class Sockets(Memory):
    """A dict behind a server on loopback, with a connection for each request."""

    async def open(self):
        self.server = await asyncio.start_server(self.serve, "127.0.0.1", 0)

    async def serve(self, reader, writer):
        if line := await reader.readline():
            key, *counts = line.decode().split()
            for count in counts:
                self.write(key, int(count))
            writer.write(b"%d\n" % self.read(key))
        writer.close()

    async def ask(self, line):
        reader, writer = await asyncio.open_connection(*self.server.sockets[0].getsockname())
        writer.write(f"{line}\n".encode())
        answer = await reader.readline()
        writer.close()
        return int(answer)

    async def get(self, key):
        return await self.ask(key)

    async def put(self, key, count):
        await self.ask(f"{key} {count}")

    def close(self):
        self.server.close()
