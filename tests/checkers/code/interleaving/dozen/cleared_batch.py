"""A batch is cleared after it was written, with the events that came meanwhile."""

import asyncio


class Batcher:
    def __init__(self, careful):
        self.careful = careful
        self.waiting = []
        self.stored = []

    async def add(self, event):
        self.waiting.append(event)
        if len(self.waiting) >= 3:
            await self.flush()

    async def flush(self):
        batch = list(self.waiting)
        if self.careful:
            self.waiting.clear()
        await asyncio.to_thread(self.stored.extend, batch)
        if not self.careful:
            self.waiting.clear()


async def run(careful):
    batcher = Batcher(careful)

    async def request(event):
        await asyncio.sleep(0.05 * event)
        await batcher.add(event)

    await asyncio.gather(*map(request, range(7)))
    await batcher.flush()
    assert sorted(batcher.stored) == list(range(7))


async def racy():
    await run(careful=False)


async def fixed():
    await run(careful=True)
