import asyncio

from quorate.harness import Control
from quorate.language import Spec, crash, invariant, request, require


class Move(Spec):
    left: int = 2
    right: int = 0

    @request
    def move(self) -> None:
        require(self.left > 0)
        self.left -= 1
        self.right += 1

    @crash
    def reboot(self) -> None:
        pass

    @invariant
    def total(self) -> bool:
        return self.left + self.right == 2


class Code:
    def __init__(self, disk):
        self.disk, self.lock = disk, asyncio.Lock()

    async def add(self, key, n):
        await asyncio.sleep(0.001)
        self.disk[key] += n

    async def move(self):
        async with self.lock:
            if self.disk["left"]:
                await self.add("left", -1)
                await self.add("right", 1)  # a crash before this loses one


class Session:
    def __init__(self):
        self.code = Code({"left": 2, "right": 0})

    async def apply(self, label, before, after):
        if label.action == "move":
            await self.code.move()
        else:
            self.code = Code(self.code.disk)

    def project(self):
        return dict(self.code.disk)

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session()
