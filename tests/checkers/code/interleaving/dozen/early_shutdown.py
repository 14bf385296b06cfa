"""Shutdown takes an empty queue for finished work, and cancels a worker in the middle of a mail."""

import asyncio


async def run(careful):
    queue = asyncio.Queue()
    sent = []

    async def worker():
        while True:
            address = await queue.get()
            sent.append(await asyncio.to_thread("Dear {}".format, address))
            queue.task_done()

    workers = [asyncio.create_task(worker()) for _ in range(2)]
    for address in "abcde":
        queue.put_nowait(address)
    if careful:
        await queue.join()
    while not queue.empty():
        await asyncio.sleep(0.2)
    for task in workers:
        task.cancel()
    await asyncio.gather(*workers, return_exceptions=True)
    assert len(sent) == 5


async def racy():
    await run(careful=False)


async def fixed():
    await run(careful=True)
