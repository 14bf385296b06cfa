"""A pool loses a slot whenever a request times out while it connects, until nobody is served."""

import asyncio
import contextlib


class Pool:
    def __init__(self, careful):
        self.errors = BaseException if careful else Exception
        self.slots = asyncio.Semaphore(2)
        self.idle = []

    @contextlib.asynccontextmanager
    async def connection(self):
        await self.slots.acquire()
        try:
            connection = self.idle.pop() if self.idle else await asyncio.to_thread(object)
        except self.errors:
            self.slots.release()
            raise
        try:
            yield connection
        finally:
            self.idle.append(connection)
            self.slots.release()


async def run(careful):
    pool = Pool(careful)
    for _ in range(3):
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(1), pool.connection():
                await asyncio.sleep(0.01)
    async with pool.connection():
        pass


async def racy():
    await run(careful=False)


async def fixed():
    await run(careful=True)
