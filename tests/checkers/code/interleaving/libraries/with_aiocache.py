import asyncio
import random

from aiocache import cached_stampede

from .workload import impatient_clients


async def own_answers():
    @cached_stampede(lease=2, ttl=0.02)
    async def load(key):
        return await asyncio.to_thread(str.upper, key)

    async def request(_):
        key = random.choice("abc")
        assert await load(key) == key.upper()

    await impatient_clients(request)
