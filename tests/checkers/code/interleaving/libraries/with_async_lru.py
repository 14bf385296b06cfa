import asyncio
import random

from async_lru import alru_cache

from .workload import impatient_clients


async def all_served():
    @alru_cache(maxsize=2, ttl=0.02)
    async def load(key):
        return await asyncio.to_thread(str.upper, key)

    async def request(_):
        key = random.choice("abc")
        assert await load(key) == key.upper()

    await impatient_clients(request)
