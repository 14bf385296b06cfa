import random
import time

from aiolimiter import AsyncLimiter

from .workload import impatient_clients


async def within_the_rate():
    limiter, granted = AsyncLimiter(2, 0.02), []

    async def request(_):
        await limiter.acquire(amount := random.choice((1, 2)))
        granted.append((time.monotonic(), amount))

    await impatient_clients(request)
    for first, (start, _) in enumerate(granted):
        total = 0
        for moment, amount in granted[first:]:
            total += amount
            assert total <= 2.01 + (moment - start) * 100
