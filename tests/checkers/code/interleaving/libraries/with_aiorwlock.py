import asyncio
import random

import aiorwlock

from .workload import impatient_clients


async def all_served():
    lock, inside = aiorwlock.RWLock(), []

    async def request(_):
        kind = random.choice((lock.reader_lock, lock.writer_lock))
        async with kind:
            inside.append(kind)
            try:
                assert len(inside) == 1 or lock.writer_lock not in inside, "a writer is not alone"
                await asyncio.sleep(0.005)
            finally:
                inside.remove(kind)

    await impatient_clients(request)
