"""Usage: shown.py NAME. Exit status 1 if the scenario shows harm, 0 if not, 2 if it cannot run."""
import asyncio
import itertools
import sys
import traceback
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from service import Ask, Issuer, Master, Store


def ignore(*message):
    pass


async def killed(disk, calls, work):
    """Run work, and stop it for good in the disk call after `calls` others. True if it came that far."""
    stuck, count, io = asyncio.Event(), itertools.count(), disk.io

    async def dying():
        if next(count) >= calls:
            stuck.set()
            await asyncio.Event().wait()
        await io()

    disk.io = dying
    tasks = [asyncio.ensure_future(work), asyncio.ensure_future(stuck.wait())]
    await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    if tasks[0].done():
        tasks[0].result()
    for task in tasks:
        task.cancel()
    del disk.io
    return stuck.is_set()


class World:
    async def start(self, end=1000):
        self.mail, self.ids = [], []
        self.master = Master(Store(), self.send, 2, end)
        self.nodes = {name: Issuer(name, Store(), self.send) for name in "ab"}
        for name in self.nodes:
            await self.master.admit(name)
        return self

    def send(self, *message):
        self.mail.append(message)

    async def deliver(self):
        while self.mail:
            to, body = self.mail.pop(0)
            await (self.master.on_ask(body) if to == "master" else self.nodes[to].on_range(body))

    async def take(self, name, count=1):
        for _ in range(count):
            new = await self.nodes[name].next_id()
            if new is None:
                await self.deliver()
                new = await self.nodes[name].next_id()
            if new is not None:
                self.ids.append(new)

    def repeated(self):
        return len(set(self.ids)) < len(self.ids) and f"an id is issued twice: {self.ids}"


async def duplicate_range_accepted():
    w = await World().start()
    await w.take("a")
    await w.master.on_ask(Ask("a", 1))  # a duplicate
    await w.deliver()
    await w.take("a")
    return w.repeated()


async def evict_returns_range():
    w = await World().start()
    await w.take("a")
    await w.master.evict("a")
    await w.take("b")
    return w.repeated()


async def cursor_read_before_lock():
    w = await World().start()
    await w.nodes["a"].next_id()
    await w.deliver()
    await asyncio.gather(w.take("a"), w.take("a"))
    return w.repeated()


async def admit_without_lock():
    w = await World().start()
    await asyncio.gather(w.master.evict("a"), w.master.admit("c"))
    await w.take("a")
    return w.ids and "an evicted node still gets ranges"


async def cursor_saved_lazily():
    w = await World().start()
    await w.take("a")
    w.nodes["a"] = await Issuer.open("a", w.nodes["a"].store, w.send)
    await w.take("a")
    return w.repeated()


async def grant_and_top_apart():
    for calls in range(6):
        w = await World().start()
        await killed(w.master.store, calls, w.master.on_ask(Ask("a", 1)))
        w.master = Master(w.master.store, w.send, 2)
        await w.take("a")
        await w.take("b")
        if w.repeated():
            return w.repeated()


async def top_ignores_double_size():
    w = await World().start()
    await w.take("a", 12)
    await w.take("b")
    return w.repeated()


async def last_range_not_clamped():
    w = await World().start(end=5)
    await w.take("a", 6)
    return max(w.ids) >= 5 and f"an id of another master's pool is issued: {w.ids}"


if __name__ == "__main__":
    try:
        harm = asyncio.run(globals()[sys.argv[1]]())
    except Exception:
        traceback.print_exc()
        sys.exit(2)
    print(harm or "no harm")
    sys.exit(1 if harm else 0)
