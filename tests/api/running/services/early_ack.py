"""`put` returns before its write is on disk; a crash just after it loses the value."""

import asyncio

from quorate.harness import Control
from quorate.language import Spec, crash, invariant, request, require


class Store(Spec):
    disk: int = 0
    acked: int = 0

    @request
    def put(self) -> None:
        require(self.acked < 2)
        self.disk += 1
        self.acked += 1

    @crash
    def power_cut(self) -> None:
        pass

    @invariant
    def durable(self) -> bool:
        return self.disk >= self.acked


class Server:
    def __init__(self, disk):
        self.disk, self.writes = disk, set()

    async def write(self):
        await asyncio.sleep(0.001)
        self.disk.append(1)

    async def put(self):
        task = asyncio.create_task(self.write())  # the mistake: not awaited
        self.writes.add(task)
        task.add_done_callback(self.writes.discard)


class Session:
    def __init__(self):
        self.disk, self.acked = [], 0
        self.server = Server(self.disk)

    async def apply(self, label, before, after):
        if label.action == "put":
            await self.server.put()
            self.acked += 1
        else:
            for task in list(self.server.writes):
                task.cancel()
            self.server = Server(self.disk)

    def project(self):
        return {"disk": len(self.disk), "acked": self.acked}

    def close(self): ...


class QuietSession(Session):
    def quiet(self):  # waiting for the write must not hide the mistake
        return not self.server.writes


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session()


class Advised(Adapter):
    def start(self, parameters, flaws):
        return QuietSession()
