"""Tests on Redis. A name ends with the outcome that the marker has to give."""

import pytest
from redis.asyncio import Redis

from quorate.harness import redis_url

URL = redis_url()
SEARCH = {"schedules": 40, "workers": 1, "time_limit": 600}


async def hold_a_lock():
    async with Redis.from_url(URL, socket_timeout=None) as store:
        await store.set("printer", "mine", px=200)
        assert await store.delete("printer")


@pytest.mark.interleave(**SEARCH)
async def test_short_lease_failed():
    await hold_a_lock()


@pytest.mark.interleave(**SEARCH | {"schedules": 5}, max_delay=0.1)
async def test_shorter_delays_passed():
    await hold_a_lock()
