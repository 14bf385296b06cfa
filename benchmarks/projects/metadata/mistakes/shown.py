"""Usage: shown.py NAME. Exit status 1 if the scenario shows harm, 0 if not, 2 if it cannot run."""
import asyncio
import itertools
import sys
import traceback
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from service import Client, Disk, Server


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
    def __init__(self):
        self.now, self.mail, self.disk, self.server = 0, [], Disk(), None
        self.client = Client("c", self.send, lambda: self.now)

    def send(self, *message):
        self.mail.append(message)

    async def start(self):
        if self.server:
            self.server.worker.cancel()
        self.server = Server(self.disk, self.send, lambda: self.now)
        await self.server.start()
        return self

    def call(self, *request):
        return self.server.call(*request)

    async def deliver(self):
        while self.mail:
            to, body = self.mail.pop(0)
            if to == "server":
                await self.call("released", body["client"], body["path"], body["version"])
            else:
                self.client.handle(body)

    def stale(self, path="/a"):
        grant = self.client.cached(path)
        return grant and grant["size"] != self.server.stat(path)["size"] and f"the client serves the stale {grant}"

    def lost(self, size):
        return self.server.stat("/a")["size"] != size and "an acknowledged update is lost"


async def floor_off_by_one():
    w = await World().start()
    await w.call("lookup", "c", "/a")
    await w.call("update", "/a", 1)
    w.mail.reverse()
    await w.deliver()
    await w.call("sweep", "/a")
    return w.stale()


async def old_release_counts():
    w = await World().start()
    await w.call("lookup", "c", "/a")
    await w.call("update", "/a", 1)
    await w.deliver()
    await w.call("sweep", "/a")
    await w.call("lookup", "c", "/a")
    await w.deliver()
    await w.call("released", "c", "/a", 0)  # a duplicate
    await w.call("update", "/a", 2)
    return w.stale()


async def lookup_skips_queue():
    w = await World().start()
    await asyncio.gather(w.call("update", "/a", 1), w.call("lookup", "c", "/a"))
    await w.deliver()
    return w.stale()


async def truncate_in_background():
    for delay in (0.005, 0.02):
        w = await World().start()
        truncate = w.disk.truncate

        async def slow():
            await asyncio.sleep(delay)
            await truncate()

        w.disk.truncate = slow
        await asyncio.gather(w.call("checkpoint"), w.call("update", "/a", 1))
        await asyncio.sleep(delay + 0.01)
        await w.start()
        if w.lost(1):
            return w.lost(1)


async def lease_not_flushed():
    w = await World().start()
    await w.call("lookup", "c", "/a")
    await w.deliver()
    await w.start()
    await w.call("update", "/a", 1)
    return w.stale()


async def truncate_before_snapshot():
    for calls in range(3):
        w = await World().start()
        await w.call("update", "/a", 1)
        await killed(w.disk, calls, w.call("checkpoint"))
        await w.start()
        if w.lost(1):
            return w.lost(1)


async def lsn_not_restored():
    w = await World().start()
    await w.call("update", "/a", 1)
    await w.call("checkpoint")
    await w.start()
    await w.call("update", "/a", 2)
    await w.start()
    return w.lost(2)


async def all_leases_dropped():
    w = await World().start()
    await w.call("lookup", "c", "/a")
    await w.deliver()
    await w.call("update", "/b", 1)
    await w.call("update", "/a", 1)
    return w.stale()


if __name__ == "__main__":
    try:
        harm = asyncio.run(globals()[sys.argv[1]]())
    except Exception:
        traceback.print_exc()
        sys.exit(2)
    print(harm or "no harm")
    sys.exit(1 if harm else 0)
