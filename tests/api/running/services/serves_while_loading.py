import asyncio

from quorate.harness import Control, StepRefused
from quorate.language import Spec, crash, request, require, restart


class Tickets(Spec):
    last: int = 0
    up: bool = True

    @request
    def draw(self) -> int:
        require(self.up and self.last < 3)
        self.last += 1
        return self.last

    @crash
    def fail(self) -> None:
        require(self.up)
        self.up = False

    @restart
    def come_back(self) -> None:
        require(not self.up)
        self.up = True


class Code:
    def __init__(self, disk):
        self.disk, self.last, self.open = disk, 0, False

    async def start(self):
        self.open = True  # too early
        await asyncio.sleep(0.001)
        self.last = self.disk["last"]

    async def draw(self):
        if not self.open or self.last >= 3:
            return None
        self.disk["last"] = self.last = self.last + 1
        return self.last


class Session:
    async def begin(self, initial):
        self.code = Code({"last": 0})
        await self.code.start()

    async def apply(self, label, before, after):
        if label.action == "fail":
            self.code = Code(self.code.disk)
        elif label.action == "come_back":
            await self.code.start()
        elif (number := await self.code.draw()) is None:
            raise StepRefused("closed")
        else:
            return number
        return None

    def project(self):
        return {"last": self.code.disk["last"], "up": self.code.open}

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session()
