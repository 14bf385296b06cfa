"""Servers for tally.py that meet failing writes and lasting partitions, rightly and wrongly."""

import os
import sqlite3
from contextlib import suppress
from pathlib import Path
from typing import ClassVar

from glue import Right

from quorate.harness.nodes import PlainNode, SocketNode

ONE_COUNTER = {"answers": "counter", "failing_writes": True}


class Stops(PlainNode):
    """A single counter, which a failed write ends."""

    options: ClassVar = ONE_COUNTER

    def start(self):
        self.count = self.stored or 0

    def request(self, request):
        if request.action != "read":
            self.save(self.count + 1)
            self.count += 1
        request.answer(self.count)

    def save(self, count):
        self.store(count)

    def state(self):
        return {"count": self.count}


class Swallows(Stops):
    def save(self, count):
        with suppress(OSError):
            self.store(count)


class NeverWrites(Stops):
    options: ClassVar = {"failing_writes": True, "skip": ["grows", "counts_again"]}

    def save(self, count):
        pass


class StopsWithFiles(SocketNode):
    options: ClassVar = {**ONE_COUNTER, "slow_work": False}
    request = Stops.request
    state = Stops.state

    def start(self):
        self.count = max((int(x.name) for x in self.folder.iterdir()), default=0)
        self.sync()

    def save(self, count):
        try:
            (self.folder / str(count)).touch()
            self.sync()
        except OSError:
            os._exit(1)

    def sync(self):
        folder = os.open(self.folder, os.O_RDONLY)
        try:
            os.fsync(folder)
        finally:
            os.close(folder)


class IgnoresSync(StopsWithFiles):
    def sync(self):
        with suppress(OSError):
            super().sync()


class RefusesInSqlite(SocketNode):
    """Relies on the rollback at the end of a `with`."""

    options: ClassVar = ONE_COUNTER

    async def start(self):
        self.database = sqlite3.connect(self.folder / "count")
        self.database.execute("CREATE TABLE IF NOT EXISTS adds (one)")

    async def request(self, request):
        try:
            if request.action != "read":
                with self.database:
                    self.database.execute("INSERT INTO adds VALUES (1)")
        except sqlite3.OperationalError:
            request.refuse()
        else:
            request.answer(self.state()["count"])

    def state(self):
        return {"count": self.database.execute("SELECT count(*) FROM adds").fetchone()[0]}


class AsksMajority(PlainNode):
    """Counts a request once enough peers have echoed it."""

    options: ClassVar = {"lasting_partitions": True, "restarts": False}
    needed = 1

    def start(self):
        self.count = 0
        self.heard = set()

    def request(self, request):
        self.heard = set()
        for peer in self.peers:
            self.send(peer, "ask")

    def receive(self, sender, message):
        if message == "ask":
            self.send(sender, "echo")
            return
        self.heard.add(sender)
        self.count += len(self.heard) == self.needed

    def state(self):
        return {"count": self.count}


class AsksAll(AsksMajority):
    needed = 2


class NotesProcess(Right):
    def start(self):
        super().start()
        Path(f"{os.getpid()}.pid").touch()


class SharesAFile(Right):
    """Is right, but fails in any further process, as one with a fixed port would."""

    def timeout(self, timer):
        super().timeout(timer)
        if str(os.getpid()) != os.environ["ONLY_PROCESS"]:
            raise RuntimeError("in use")


class NeverSyncs(StopsWithFiles):
    options: ClassVar = {"answers": "counter", "slow_work": False}

    def sync(self):
        pass


class CountsAloud(Stops):
    """Answers with its count, and says nothing of `answers`."""

    options: ClassVar = {}


class Miscounts(CountsAloud):
    def request(self, request):
        self.count += 1
        self.save(self.count)
        request.answer(self.count + 1)
