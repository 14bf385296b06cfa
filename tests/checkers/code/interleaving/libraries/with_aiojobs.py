import asyncio

from aiojobs import Scheduler


async def within_the_limit():
    running, done = set(), []

    async def work(number):
        running.add(number)
        assert len(running) == 1
        await asyncio.to_thread(done.append, number)
        running.remove(number)

    async def client(number):
        await asyncio.to_thread(int)
        job = await scheduler.spawn(work(number))
        await job.wait()

    scheduler = Scheduler(limit=1, pending_limit=1)
    await asyncio.gather(*map(client, range(4)))
    await scheduler.close()
    assert sorted(done) == [0, 1, 2, 3]


async def closed_for_good():
    async def client():
        await asyncio.to_thread(int)
        work = asyncio.sleep(3600)
        try:
            jobs.append(await scheduler.spawn(work))
        except RuntimeError:  # it is closed already
            work.close()

    scheduler, jobs = Scheduler(limit=1, pending_limit=1), []
    clients = asyncio.gather(client(), client(), client())
    await asyncio.to_thread(int)
    await scheduler.close()
    await clients
    assert all(job.closed for job in jobs)
