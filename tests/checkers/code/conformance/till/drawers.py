"""Services that move coins, right and with mistakes. `store` and `folder` outlast a crash."""

import asyncio
import fcntl
import json
import mmap
import os
import sqlite3
import threading
import time
from pathlib import Path


class Store:
    def __init__(self):
        self.data, self.lock = {"left": 2, "right": 0}, asyncio.Lock()

    async def add(self, **amounts):
        await asyncio.sleep(0.001)
        self.add_now(**amounts)

    def add_now(self, **amounts):
        self.data = {key: old + amounts.get(key, 0) for key, old in self.data.items()}


class Cache:
    async def get(self, key): ...


class PlainCache:
    def get(self, key): ...


class OneWrite:
    def __init__(self, store, folder, outside):
        self.store, self.folder, self.outside = store, Path(folder), outside
        self.cache, self.lock = Cache(), asyncio.Lock()

    async def start(self): ...

    async def reset(self, cache=None):
        self.cache = cache() if cache else self.cache

    def close(self): ...

    def totals(self):
        return self.store.data

    async def move(self):
        async with self.lock:
            if not self.totals()["left"]:
                raise LookupError
            await self.write()
            self.outside.receipt(self.totals()["right"])

    async def write(self):
        await self.store.add(left=-1, right=1)


class NeverWaits(OneWrite):
    async def write(self):
        self.store.add_now(left=-1, right=1)


class TwoWrites(OneWrite):
    async def write(self):
        await self.store.add(left=-1)
        await self.store.add(right=1)


class LocksTheStore(OneWrite):
    async def write(self):
        await self.store.lock.acquire()
        try:
            await super().write()
        finally:
            self.store.lock.release()


class RecordsLate(OneWrite):
    async def write(self):
        await super().write()
        await asyncio.sleep(0.001)


class CannotRestartAfterAMove(OneWrite):
    async def start(self):
        assert not self.totals()["right"]


class InABackgroundTask(TwoWrites):
    async def start(self):
        self.jobs = asyncio.Queue()
        self.worker = asyncio.create_task(self.work())

    async def work(self):
        while True:
            await self.jobs.get()
            await super().write()
            self.jobs.task_done()

    async def write(self):
        self.jobs.put_nowait(None)
        await self.jobs.join()


class AnswersFirst(OneWrite):
    async def move(self):
        self.task = asyncio.create_task(super().move())


class InAThread(OneWrite):
    def move(self):
        self.store.add_now(left=-1)
        time.sleep(0.001)
        self.store.add_now(right=1)
        self.outside.receipt(self.totals()["right"])


class InAJob(OneWrite):
    async def move(self):
        await asyncio.to_thread(InAThread.move, self)


class OneCallOfAnotherHost(OneWrite):
    async def write(self):
        await self.outside.transfer("left", "right")


class TwoCallsOfAnotherHost(OneWrite):
    async def write(self):
        await self.outside.transfer("left")
        await self.outside.transfer("right")


class WaitsForAnotherHost(OneWrite):
    async def write(self):
        await self.outside.submit(left=-1, right=1)


class TwoWritesBesideAnotherHost(TwoWrites):
    async def write(self):
        audit = asyncio.create_task(self.outside.audit())
        await super().write()
        await audit


class InTwoTimers(OneWrite):
    async def write(self):
        loop, done = asyncio.get_running_loop(), asyncio.Event()
        loop.call_later(0.001, lambda: self.store.add_now(left=-1))
        loop.call_later(0.002, lambda: self.store.add_now(right=1) or done.set())
        await done.wait()


class InItsOwnThread(OneWrite):
    async def write(self):
        loop, done = asyncio.get_running_loop(), asyncio.Event()

        def work():
            self.store.add_now(left=-1)
            time.sleep(0.001)
            self.store.add_now(right=1)
            loop.call_soon_threadsafe(done.set)

        threading.Thread(target=work).start()
        await done.wait()


class Listens(OneWrite):
    async def start(self):
        self.server = await asyncio.start_server(print, "127.0.0.1", 7000)

    def close(self):
        self.server.close()


class SyncedFile(OneWrite):
    def totals(self):
        path = self.folder / "totals"
        return json.loads(path.read_text() or "{}") if path.exists() else self.store.data

    async def write(self):
        old, fresh = self.totals(), self.folder / "fresh"
        fresh.write_text(json.dumps({"left": old["left"] - 1, "right": old["right"] + 1}))
        self.sync(fresh)
        fresh.replace(self.folder / "totals")
        SyncedFile.sync(self, self.folder)

    def sync(self, path):
        os.fsync(fd := os.open(path, os.O_RDONLY))
        os.close(fd)


class UnsyncedFile(SyncedFile):
    async def start(self):
        assert self.totals()

    def sync(self, path): ...


class TrustsItsSize(SyncedFile):
    """A log that takes any byte for a record."""

    def records(self):
        path = self.folder / "log"
        return path.read_bytes() if path.exists() else b""

    async def start(self):
        assert set(self.records()) <= set(b"m")

    def totals(self):
        moves = self.records().count(b"m")
        return {"left": self.store.data["left"] - moves, "right": self.store.data["right"] + moves}

    async def write(self):
        with open(self.folder / "log", "ab") as log:
            log.write(b"m")
        self.sync(self.folder / "log")
        self.sync(self.folder)


class SkipsZeros(TrustsItsSize):
    def records(self):
        return super().records().replace(b"\0", b"")


class WritesInPlace(UnsyncedFile):
    async def write(self):
        old, path = self.totals(), self.folder / "totals"
        path.write_text(json.dumps({"left": old["left"] - 1, "right": old["right"] + 1}))
        SyncedFile.sync(self, path)
        SyncedFile.sync(self, self.folder)


class HoldsTheFileLock(OneWrite):
    async def start(self):
        self.file = open(self.folder / "lock", "w")  # noqa: SIM115 - it holds the lock
        fcntl.flock(self.file, fcntl.LOCK_EX | fcntl.LOCK_NB)

    def close(self):
        self.file.close()


class MapsItsFile(OneWrite):
    async def write(self):
        (self.folder / "count").write_bytes(b"0")
        with open(self.folder / "count", "r+b") as file, mmap.mmap(file.fileno(), 1) as memory:
            memory[0] += 1
        await super().write()


class OneCommit(OneWrite):
    settings = ""

    async def start(self):
        self.db = sqlite3.connect(self.folder / "db")
        self.db.executescript(
            f"{self.settings}; create table if not exists drawers (name primary key, coins, mark);"
            "insert or ignore into drawers values ('left', 2, x'00'), ('right', 0, x'00');"
            "update drawers set coins = coins"
        )

    def close(self):
        self.db.close()

    def totals(self):
        return dict(self.db.execute("select name, coins from drawers"))

    def add(self, name, amount):
        self.db.execute("update drawers set coins = coins + ? where name = ?", (amount, name))

    async def write(self):
        unfinished = self.db.execute("select 1 from drawers a, drawers b")
        unfinished.fetchone()
        self.transfer()

    def transfer(self):
        with self.db:
            self.add("left", -1)
            self.add("right", 1)


class MakesItsDatabase(OneCommit):
    async def start(self):
        (self.folder / "db").touch(0o600)
        await super().start()


class TwoCommits(OneCommit):
    def transfer(self):
        with self.db:
            self.add("left", -1)
        with self.db:
            self.add("right", 1)


class TwoCommitsAfterAnother(TwoCommits):
    def transfer(self):
        with self.db:
            self.add("left", 0)
        super().transfer()


class CommitsVeryOften(TwoCommits):
    def transfer(self):
        for _ in range(41):
            with self.db:
                self.add("left", 0)
        super().transfer()


class NeverCommits(OneCommit):
    def transfer(self):
        self.add("left", -1)
        self.add("right", 1)


class CommitsThenReplies(OneCommit):
    server = None

    async def start(self):
        await super().start()
        self.server = await asyncio.start_server(self.serve, "127.0.0.1", 7000)

    def close(self):
        if self.server:
            self.server.close()
        super().close()

    async def serve(self, reader, writer):
        await reader.readline()
        self.transfer()
        writer.write(b"done\n")
        writer.close()

    async def move(self):
        await self.outside.ask(7000)
        self.outside.receipt(self.totals()["right"])


class RepliesThenCommits(CommitsThenReplies):
    async def serve(self, reader, writer):
        await reader.readline()
        writer.write(b"done\n")
        self.transfer()
        writer.close()


class RepairsInAFinallyBlock(SyncedFile):
    async def write(self):
        self.store.add_now(left=-1)
        try:
            (self.folder / "log").write_text("moved")
        finally:
            self.store.add_now(right=1)


class UnsyncedCommit(OneCommit):
    settings = "pragma journal_mode = wal; pragma synchronous = normal"


class CommitsABlob(OneCommit):
    def transfer(self):
        super().transfer()
        with self.db.blobopen("drawers", "mark", 1) as blob:
            blob[0] += 1
