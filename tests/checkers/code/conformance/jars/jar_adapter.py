"""Adapters for the jars: blocking, threaded or async, with or without declared hosts."""

from contextlib import nullcontext
from dataclasses import dataclass

import jar_code
import psycopg

from quorate.harness import Control, Host, StepRefused

SHOW = "SELECT side, coins FROM jars FOR SHARE"  # In the middle of a step, it would wait.


class Session:
    def __init__(self, adapter):
        self.adapter = adapter
        self.observer = psycopg.connect(adapter.url, autocommit=True)
        self.observer.execute("CREATE TEMP TABLE own ()")
        self.leaders = []
        with self.host("survivor"):
            self.survivor = jar_code.lead(adapter.url, 2)
        self.boot()

    def host(self, name="service"):
        return Host(name) if self.adapter.hosts else nullcontext()

    def boot(self):
        with self.host():
            self.mover = jar_code.Mover(self.adapter.url)
            if self.adapter.hosts:
                self.leaders.append(jar_code.lead(self.adapter.url, 1))

    def reboot(self):
        if self.adapter.hosts:
            Host("service").crash()
        self.boot()

    def apply(self, label, before, after):
        if label.action == "reboot":
            return self.reboot()
        with self.host():
            if label.action == "move_back":
                return jar_code.move_back(self.adapter.url, self.adapter.locks_first)
            try:
                return jar_code.move(self.adapter.url, **self.adapter.options)
            except psycopg.errors.LockNotAvailable:
                raise StepRefused from None

    def project(self):
        query = "SELECT pg_try_advisory_lock(2), count(*) FROM own"
        assert self.observer.execute(query).fetchone() == (False, 0)
        return dict(self.observer.execute(SHOW).fetchall())

    def close(self):
        for connection in (self.observer, self.survivor, *self.leaders):
            connection.close()


class AsyncSession(Session):
    async def begin(self, initial):
        self.reader = await psycopg.AsyncConnection.connect(self.adapter.url, autocommit=True)

    async def apply(self, label, before, after):
        if label.action == "reboot":
            return self.reboot()
        with self.host():
            return await self.mover.move(**self.adapter.options)

    async def project(self):
        super().project()
        return dict(await (await self.reader.execute(SHOW)).fetchall())

    async def close(self):
        super().close()
        await self.reader.close()


@dataclass
class Adapter:
    url: str
    style: str
    hosts: bool
    locks_first: bool
    options: dict

    control = Control.SCHEDULED
    concurrent = True

    @property
    def threaded(self):
        return self.style == "threaded"

    def start(self, parameters, flaws):
        return AsyncSession(self) if self.style == "async" else Session(self)
