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
    def __init__(self):
        self.disk, self.mail = service.Disk(), []
        self.watcher = service.Watcher("w", service.Disk(), self.send)

    def send(self, to, message):
        self.mail.append(message)

    async def boot(self):
        self.fuse = Fuse(self.disk)
        self.store = service.Store(self.fuse, self.send)
        await self.store.recover()
        return self

    async def subscribe(self):
        await self.store.on_subscribe(service.Subscribe("w"))

    async def cas(self, expected, value, key="k"):
        try:
            return await self.store.compare_and_set(key, expected, value)
        except service.Conflict:
            return None

    async def watcher_differs(self, key="k"):
        while self.mail:
            await self.watcher.on_update(self.mail.pop(0))
        if self.watcher.get(key) != self.store.get(key):
            return f"nothing is in flight, and the watcher has {self.watcher.get(key)}, the store {self.store.get(key)}"


async def stale_writer():
    w = await World().boot()
    await w.cas(0, "a")
    await w.cas(1, "b")
    if await w.cas(1, "c"):
        return "a writer that never saw b has overwritten it"


async def late_update():
    w = await World().boot()
    await w.subscribe()
    await w.cas(0, "a")
    await w.cas(1, "b")
    w.mail.reverse()
    return await w.watcher_differs()


async def compare_before_lock():
    w = await World().boot()
    if all(await asyncio.gather(w.cas(0, "a"), w.cas(0, "b"))):
        return "two writers both won version 1"


async def early_snapshot():
    w = await World().boot()
    await asyncio.gather(w.cas(0, "a"), w.subscribe())
    return await w.watcher_differs()


async def push_before_write():
    for calls in range(4):
        w = await World().boot()
        await w.subscribe()
        await w.fuse.run(w.cas(0, "a"), calls)
        await w.boot()
        await w.cas(w.store.get("k").version, "b")
        if harm := await w.watcher_differs():
            return harm


async def newest_watcher_unsaved():
    w = await World().boot()
    await w.subscribe()
    await w.boot()
    await w.cas(0, "a")
    return await w.watcher_differs()


async def unpadded_version():
    w = await World().boot()
    for version in range(11):
        await w.cas(version, f"v{version + 1}")
    await w.boot()
    if w.store.get("k").version != 11:
        return f"version 11 was acknowledged, and the store restarts with {w.store.get('k')}"


async def one_version_for_all_keys():
    w = await World().boot()
    await w.subscribe()
    await w.cas(0, "a")
    await w.cas(0, "b", "other")
    return await w.watcher_differs("other")


if __name__ == "__main__":
    try:
        harm = asyncio.run(asyncio.wait_for(globals()[sys.argv[1]](), 20))
    except Exception:  # a broken scenario is no evidence of harm
        sys.excepthook(*sys.exc_info())
        sys.exit(2)
    print(harm or "no harm")
    sys.exit(1 if harm else 0)
