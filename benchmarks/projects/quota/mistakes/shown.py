"""python mistakes/shown.py NAME: exit status 1 if the scenario does harm, 0 if not."""

import asyncio
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
import service


class Fuse:
    """A disk as one process sees it. `run` kills that process within a chosen disk call."""

    def __init__(self, disk):
        self.disk, self.left, self.blown = disk, None, asyncio.Event()

    def __getattr__(self, method):
        async def call(*arguments):
            if self.left == 0:
                self.blown.set()
                await asyncio.Future()
            if self.left is not None:
                self.left -= 1
            return await getattr(self.disk, method)(*arguments)

        return call

    async def run(self, work, calls):
        self.left = calls
        tasks = [asyncio.create_task(work), asyncio.create_task(self.blown.wait())]
        done, pending = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        for task in pending:
            task.cancel()
        for task in done:
            task.result()


class World:
    def __init__(self, total):
        self.total, self.mail, self.nodes, self.fuses = total, [], {}, {}
        self.disks = {name: service.Disk() for name in ("central", "eu", "us")}

    def send(self, to, message):
        self.mail.append((to, message))

    async def boot(self, *names):
        for name in names or self.disks:
            disk = self.fuses[name] = Fuse(self.disks[name])
            if name == "central":
                if name in self.nodes:
                    self.nodes[name].stop()
                self.nodes[name] = service.Central(self.total, disk, self.send)
            else:
                self.nodes[name] = service.Limiter(name, disk, self.send)
            await self.nodes[name].start()
        return self

    async def deliver(self):
        to, message = self.mail.pop(0)
        await self.nodes[to].receive(message)

    async def settle(self):
        while self.mail:
            await self.deliver()

    async def borrow(self, region, amount):
        self.nodes[region].borrow(amount)
        await self.settle()

    async def give_back(self, region):
        await self.nodes[region].give_back()
        await self.settle()

    async def misspent(self, admitted=0):
        """Use all that the regions can get. That must be the quota, no more and no less."""
        await self.settle()
        for region in ("us", "eu"):
            await self.borrow(region, self.total)
            while await self.nodes[region].admit():
                admitted += 1
        if admitted != self.total:
            return f"{admitted} requests were admitted on a quota of {self.total}"


async def own_loans_only():
    return await (await World(2).boot()).misspent()


async def late_return():
    w = await World(2).boot()
    await w.borrow("eu", 1)
    await w.nodes["eu"].give_back()
    late = w.mail.pop()
    await w.borrow("eu", 1)
    await w.give_back("eu")
    w.mail.append(late)
    return await w.misspent()


async def grant_without_lock():
    w = await World(2).boot()
    await w.borrow("eu", 1)
    w.nodes["eu"].borrow(1)
    await w.deliver()
    admitted, _ = await asyncio.gather(w.nodes["eu"].admit(), w.deliver())
    return await w.misspent(int(admitted))


async def borrow_skips_queue():
    w = await World(1).boot()
    w.nodes["eu"].borrow(1)
    w.nodes["us"].borrow(1)
    await asyncio.gather(w.deliver(), w.deliver())
    return await w.misspent()


async def return_before_save():
    for calls in range(2):
        w = await World(1).boot()
        await w.borrow("eu", 1)
        await w.fuses["eu"].run(w.nodes["eu"].give_back(), calls)
        await w.boot("eu")
        if harm := await w.misspent():
            return harm


async def usage_not_saved():
    w = await World(1).boot()
    await w.borrow("eu", 1)
    admitted = await w.nodes["eu"].admit()
    await w.boot("eu")
    return await w.misspent(int(admitted))


async def checkpoint_too_early():
    w = await World(20).boot()
    for _ in range(16):
        await w.borrow("eu", 1)
    await w.boot("central")
    return await w.misspent()


async def cap_only_in_books():
    w = await World(60).boot()
    await w.borrow("eu", 60)
    return await w.misspent()


if __name__ == "__main__":
    try:
        harm = asyncio.run(asyncio.wait_for(globals()[sys.argv[1]](), 20))
    except Exception:  # a broken scenario is no evidence of harm
        sys.excepthook(*sys.exc_info())
        sys.exit(2)
    print(harm or "no harm")
    sys.exit(1 if harm else 0)
