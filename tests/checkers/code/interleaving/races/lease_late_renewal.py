"""A leader keeps writing until a renewal is refused. If a renewal is late the
lease expires, a standby takes over, and the old leader writes after the new one."""

import asyncio
import time

TTL = 0.3


class Coordinator:
    def __init__(self, fencing):
        self.fencing = fencing
        self.term, self.expires, self.journal = 0, float("-inf"), []

    def acquire(self):
        if time.monotonic() < self.expires:
            return None
        self.term, self.expires = self.term + 1, time.monotonic() + TTL
        return self.term

    def renew(self, term):
        if term != self.term or time.monotonic() >= self.expires:
            return False
        self.expires = time.monotonic() + TTL
        return True

    def append(self, term):
        if term == self.term or not self.fencing:
            self.journal.append(term)


async def keep_alive(coordinator, term):
    while True:
        await asyncio.sleep(TTL / 3)
        if not coordinator.renew(term):
            return


async def node(coordinator):
    for _ in range(8):
        if term := coordinator.acquire():
            break
        await asyncio.sleep(0.06)
    else:
        return
    renewer = asyncio.create_task(keep_alive(coordinator, term))
    for _ in range(10):
        if renewer.done():
            break
        coordinator.append(term)
        await asyncio.sleep(0.04)
    renewer.cancel()


async def scenario(fencing):
    coordinator = Coordinator(fencing)
    await asyncio.gather(node(coordinator), node(coordinator))
    terms = coordinator.journal
    assert terms == sorted(terms), f"a deposed leader wrote: terms {terms}"


async def racy():
    await scenario(fencing=False)


async def fixed():
    await scenario(fencing=True)
