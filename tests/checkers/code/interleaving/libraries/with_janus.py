import asyncio
import contextlib

import janus


async def all_joined():
    """A worker in a thread finishes a job. The next one is put and joined, and a task takes it."""
    queue = janus.Queue()

    def in_a_thread():
        queue.sync_q.get()
        queue.sync_q.task_done()

    async def on_the_loop():
        await queue.async_q.get()
        await asyncio.sleep(1)
        queue.async_q.task_done()

    await queue.async_q.put("first")
    first = asyncio.create_task(asyncio.to_thread(in_a_thread))
    await asyncio.sleep(0.1)
    await queue.async_q.put("second")
    await asyncio.gather(first, on_the_loop(), joined(queue))
    queue.close()
    await queue.wait_closed()


async def joined(queue):
    await asyncio.sleep(0.1)
    await queue.async_q.join()


async def nothing_lost():
    queue, taken = janus.Queue(maxsize=1), []

    def produce():
        for number in range(3):
            queue.sync_q.put(number)
        queue.sync_q.join()

    async def consume(patience):
        with contextlib.suppress(TimeoutError, janus.AsyncQueueShutDown):
            while True:
                async with asyncio.timeout(patience):
                    taken.append(await queue.async_q.get())
                queue.async_q.task_done()

    consumers = asyncio.gather(consume(0.01), consume(None))
    await asyncio.to_thread(produce)
    await queue.aclose()
    await consumers
    assert taken == [0, 1, 2]
