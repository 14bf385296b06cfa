"""`python mistakes/shown.py NAME`: exit status 1 if the scenario does harm, 0 if not, 2 on an error."""

import asyncio
import sys
import traceback
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from service import Disk, LockServer, StorageServer


async def kill_when(task, condition):
    """Ends the task at the first await at which the condition holds, as kill -9 would."""
    task = asyncio.ensure_future(task)
    while not condition() and not task.done():
        await asyncio.sleep(0)
    task.cancel()
    await asyncio.wait([task])
    if not task.cancelled():
        task.result()


class World:
    def __init__(self):
        self.sent, self.lock_disk, self.storage_disk = [], Disk(), Disk()

    def send(self, to, message):
        self.sent.append((to, message))

    async def lock(self):
        server = LockServer(self.lock_disk, self.send, lambda seconds, token: None)
        await server.start()
        return server

    async def storage(self):
        server = StorageServer(self.storage_disk, self.send)
        await server.start()
        return server

    def grants(self):
        return [(to, m["token"]) for to, m in self.sent if m["type"] == "grant"]

    def value(self, key):
        return self.storage_disk.data.get("data/" + key, {}).get("value")


def write(client, token, key, value, seq=1):
    return {"type": "write", "client": client, "token": token, "seq": seq, "key": key, "value": value}


async def release_by_name():
    w = World()
    lock = await w.lock()
    await lock.acquire("a")
    await lock.release("a", 1)
    await lock.acquire("a")
    await lock.release("a", 1)  # a late copy
    await lock.acquire("b")
    if ("b", 3) in w.grants():
        return "b got the lock while a held it with a running lease"


async def equal_token_refused():
    w = World()
    storage = await w.storage()
    await storage.handle(write("a", 1, "k", "first"))
    await storage.handle(write("a", 1, "k", "second", seq=2))
    if w.value("k") != "second":
        return "the rightful holder was fenced off"


async def fence_checked_early():
    w = World()
    storage = await w.storage()
    await asyncio.gather(storage.handle(write("b", 2, "x", "new")), storage.handle(write("a", 1, "y", "stale")))
    if w.value("y") == "stale":
        return f"token 1 wrote after token 2, and the fence is {storage.fence}"


async def expiry_checked_early():
    w = World()
    lock = await w.lock()
    await lock.acquire("a")
    await lock.acquire("b")
    await asyncio.gather(lock.release("a", 1), lock.lease_expired(1))
    await lock.acquire("a")
    if ("a", 3) in w.grants():
        return "a's timer ended b's fresh lease, and both hold the lock"


async def grant_before_commit():
    w = World()
    await kill_when((await w.lock()).acquire("a"), w.grants)
    await (await w.lock()).acquire("b")
    if w.grants() == [("a", 1), ("b", 1)]:
        return "two clients have token 1"


async def fence_written_later():
    w = World()
    await kill_when((await w.storage()).handle(write("b", 2, "x", "new")), lambda: w.value("x"))
    await (await w.storage()).handle(write("a", 1, "y", "stale"))
    if w.value("x") == "new" and w.value("y") == "stale":
        return "token 1 wrote after token 2"


async def waiters_forgotten():
    w = World()
    lock = await w.lock()
    for client in "abc":
        await lock.acquire(client)
    await lock.release("a", 1)
    await lock.acquire("a")
    await lock.release("b", 2)
    if ("c", 3) not in w.grants():
        return f"c lost its place in the queue: {w.grants()}"


async def version_as_text():
    w = World()
    storage = await w.storage()
    for token in range(1, 11):
        await storage.handle(write("a", token, "k", token))
    if w.sent[-1][1]["ok"] and w.value("k") != 10:
        return "the write with token 10 was acknowledged and not stored"


if __name__ == "__main__":
    try:
        harm = asyncio.run(globals()[sys.argv[1]]())
    except Exception:
        traceback.print_exc()
        sys.exit(2)
    print(f"harm: {harm}" if harm else "no harm")
    sys.exit(1 if harm else 0)
