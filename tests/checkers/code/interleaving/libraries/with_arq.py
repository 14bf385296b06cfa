import asyncio

from arq import ArqRedis, Retry, Worker, func

from quorate.harness import redis_url

URL = redis_url()


async def retried_later():
    """Two workers share a queue. A job that asks to be retried tomorrow runs once today."""
    tries = []

    async def fetch(ctx):
        tries.append(ctx["job_try"])
        raise Retry(defer=20 * 3600)

    pools = [ArqRedis.from_url(URL) for _ in range(2)]
    await pools[0].enqueue_job("fetch")
    workers = [
        Worker([func(fetch, name="fetch")], redis_pool=pool, handle_signals=False) for pool in pools
    ]
    running = [asyncio.create_task(worker.async_run()) for worker in workers]
    await asyncio.sleep(0.8)
    for task in running + [job for worker in workers for job in worker.tasks.values()]:
        while not task.done():
            task.cancel()
            await asyncio.wait([task], timeout=0.1)
    # arq shields the end of a job from cancellation, and that still needs its connection.
    await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()}, return_exceptions=True)
    for pool in pools:
        await pool.connection_pool.disconnect()
    assert len(tries) <= 1, f"retried at once: {tries}"
