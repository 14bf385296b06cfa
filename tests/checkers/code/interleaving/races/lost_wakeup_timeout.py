"""A mailbox wakes one waiter per job. If that waiter's time-out lands just as
it is woken, the wake-up leaves with it and the other worker sleeps for ever."""

import asyncio
from collections import deque


class Mailbox:
    def __init__(self, pass_on_wakeup):
        self.pass_on_wakeup = pass_on_wakeup
        self.jobs, self.waiters = deque(), deque()

    def wake_one(self):
        if self.jobs and self.waiters:
            self.waiters.popleft().set()

    def put(self, job):
        self.jobs.append(job)
        self.wake_one()

    async def get(self, timeout):
        while not self.jobs:
            woken = asyncio.Event()
            self.waiters.append(woken)
            try:
                async with asyncio.timeout(timeout):
                    await woken.wait()
            except TimeoutError:
                if woken in self.waiters:
                    self.waiters.remove(woken)
                elif self.pass_on_wakeup:
                    self.wake_one()
                return None
        return self.jobs.popleft()


async def scenario(pass_on_wakeup):
    mailbox, results = Mailbox(pass_on_wakeup), asyncio.Queue()

    async def worker(idle_limit):
        while job := await mailbox.get(idle_limit):
            results.put_nowait(job.upper())

    # The extra worker retires when idle; the permanent one never does.
    workers = [asyncio.create_task(worker(limit)) for limit in (0.05, None)]
    for line in (b"resize", b"encode", b"publish"):
        job = await asyncio.to_thread(line.decode)
        mailbox.put(job)
        assert await results.get() == job.upper()
    for task in workers:
        task.cancel()
    await asyncio.wait(workers)


async def racy():
    await scenario(pass_on_wakeup=False)


async def fixed():
    await scenario(pass_on_wakeup=True)
