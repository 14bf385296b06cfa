import asyncio

from saq import Status
from saq.queue.postgres import PostgresQueue
from saq.utils import now

from quorate.harness import postgres_url


def create_tables(url):
    async def create():
        queue = PostgresQueue.from_url(url, min_size=1)
        await queue.connect()
        await queue.disconnect()

    asyncio.run(create())


URL = postgres_url(schema=create_tables)


async def never_swept():
    """One worker starts a job while another sweeps. A healthy job must not be swept."""
    worker, sweeper = (PostgresQueue.from_url(URL, min_size=2) for _ in range(2))
    await worker.connect()
    await sweeper.connect()

    async def start_job():  # as saq.Worker.process begins
        job = await worker.dequeue()
        job.started = now()
        job.attempts += 1
        await job.update(status=Status.ACTIVE)

    async def upkeep():
        await asyncio.sleep(0.1)
        return await sweeper.sweep(abort=0.1)

    try:
        await worker.enqueue("report", timeout=3600)
        _, swept = await asyncio.gather(start_job(), upkeep())
        assert not swept, "a healthy job was swept"
    finally:
        await worker.disconnect()
        await sweeper.disconnect()


async def abort_is_kept():
    """A running job reports progress while a user aborts it. The abort must not get lost."""
    worker, web = (PostgresQueue.from_url(URL, min_size=2) for _ in range(2))
    await worker.connect()
    await web.connect()
    try:
        submitted = await web.enqueue("report", timeout=3600, scheduled=1)
        job = await worker.dequeue()
        await job.update(status=Status.ACTIVE)  # as saq.Worker.process does

        async def user():
            await asyncio.sleep(0.1)
            await submitted.abort("no longer needed")

        await asyncio.gather(job.update(progress=0.5), user())
        stored = await web.job(job.key)
        assert stored.status == Status.ABORTING, f"the job is {stored.status}"
    finally:
        await worker.disconnect()
        await web.disconnect()
