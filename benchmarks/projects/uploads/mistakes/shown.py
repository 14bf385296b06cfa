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
        self.disk, self.answers = service.Disk(), []

    async def boot(self):
        self.fuse = Fuse(self.disk)
        self.server = service.Server(self.fuse, lambda client, message: self.answers.append(message))
        await self.server.recover()
        return self

    async def ask(self, *request):
        await self.server.handle("client", request)
        return self.answers[-1][2]

    async def fill(self, upload, *chunks):
        await self.ask("begin", upload, len(chunks))
        for index, data in enumerate(chunks):
            await self.ask("put", upload, index, data)

    async def damaged(self, upload, content):
        await self.ask("commit", upload)
        try:
            found = await self.ask("read", upload)
        except TypeError:
            return f"{upload} is committed, and a chunk of it is not on disk"
        if found != content:
            return f"{upload} reads as {found!r}, not {content!r}"


async def collects_open_uploads():
    w = await World().boot()
    await w.fill("u", b"a", b"b")
    await w.server.collect()
    return await w.damaged("u", b"ab")


async def last_chunk_means_complete():
    w = await World().boot()
    await w.ask("begin", "u", 2)
    await w.ask("put", "u", 1, b"b")
    await w.ask("commit", "u")
    await w.ask("put", "u", 0, b"a")
    return await w.damaged("u", b"ab")


async def collector_opens_door_early():
    for data in (b"a", b"b", b"c"):
        w = await World().boot()
        await w.fill("old", b"a", b"b", b"c")
        await w.ask("delete", "old")
        await w.ask("begin", "u", 1)
        await asyncio.gather(w.server.collect(), w.ask("put", "u", 0, data))
        if harm := await w.damaged("u", data):
            return harm


async def expiry_checks_before_lock():
    w = await World().boot()
    await w.fill("u", b"a")
    answer, _ = await asyncio.gather(w.ask("commit", "u"), w.server.expire("u"))
    if answer == "committed":
        return await w.damaged("u", b"a")


async def record_before_chunk():
    for calls in range(4):
        w = await World().boot()
        await w.ask("begin", "u", 1)
        await w.fuse.run(w.ask("put", "u", 0, b"a"), calls)
        await w.boot()
        if await w.ask("commit", "u") == "incomplete":
            await w.ask("put", "u", 0, b"a")
        if harm := await w.damaged("u", b"a"):
            return harm


async def commit_in_memory():
    w = await World().boot()
    await w.fill("u", b"a")
    await w.ask("commit", "u")
    await w.boot()
    await w.server.expire("u")
    return await w.damaged("u", b"a")


async def indices_sorted_as_text():
    w = await World().boot()
    chunks = [bytes([letter]) for letter in b"abcdefghijk"]
    await w.fill("u", *chunks)
    return await w.damaged("u", b"".join(chunks))


async def recovers_first_page():
    w = await World().boot()
    for number in range(21):
        await w.fill(f"u{number:02}", b"%d" % number)
        await w.ask("commit", f"u{number:02}")
    await w.boot()
    return await w.damaged("u20", b"20")


if __name__ == "__main__":
    try:
        harm = asyncio.run(asyncio.wait_for(globals()[sys.argv[1]](), 20))
    except Exception:  # a broken scenario is no evidence of harm
        sys.excepthook(*sys.exc_info())
        sys.exit(2)
    print(harm or "no harm")
    sys.exit(1 if harm else 0)
