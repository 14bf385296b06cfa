"""An export takes a slot and loads its rows before entering the block that
gives the slot back. Cancelled while loading, it keeps the slot for ever."""

import asyncio

REPORTS = {"yearly": range(50), "daily": range(3)}


class Exporter:
    def __init__(self, guard_whole_export):
        self.slots = asyncio.Semaphore(1)
        self.export = self.export_guarded if guard_whole_export else self.export_by_hand

    async def send(self, rows, sink):
        for row in rows:
            sink.append(row)
            await asyncio.sleep(0.01)

    async def export_by_hand(self, name, sink):
        await self.slots.acquire()
        rows = await asyncio.to_thread(list, REPORTS[name])
        try:
            await self.send(rows, sink)
        finally:
            self.slots.release()

    async def export_guarded(self, name, sink):
        async with self.slots:
            rows = await asyncio.to_thread(list, REPORTS[name])
            await self.send(rows, sink)


async def scenario(guard_whole_export):
    exporter = Exporter(guard_whole_export)
    abandoned, wanted = [], []
    first = asyncio.create_task(exporter.export("yearly", abandoned))
    second = asyncio.create_task(exporter.export("daily", wanted))
    await asyncio.sleep(0.05)
    first.cancel()  # The first user closes the page.
    await asyncio.wait([first])
    await second
    assert wanted == [0, 1, 2]
    assert not exporter.slots.locked(), "a slot was never given back"


async def racy():
    await scenario(guard_whole_export=False)


async def fixed():
    await scenario(guard_whole_export=True)
