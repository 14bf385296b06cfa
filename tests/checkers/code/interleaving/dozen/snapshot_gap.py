"""A replica loads a snapshot and then subscribes to a queue, and misses what lies between."""

import asyncio


async def run(careful):
    prices = {"tea": 1}
    subscribers = []

    async def replica():
        changes = asyncio.Queue()
        if careful:
            subscribers.append(changes)
        copy = await asyncio.to_thread(dict, list(prices.items()))
        if not careful:
            subscribers.append(changes)
        ready.set()
        while change := await changes.get():
            copy.update(change)
        return copy

    ready = asyncio.Event()
    follower = asyncio.create_task(replica())
    for change in ({"milk": 2}, {"tea": 3}):
        await asyncio.sleep(0.1)
        prices.update(change)
        for queue in subscribers:
            queue.put_nowait(change)
    await ready.wait()
    subscribers[0].put_nowait(None)
    assert await follower == prices


async def racy():
    await run(careful=False)


async def fixed():
    await run(careful=True)
