"""A base whose subclasses in other modules override its helper."""

from quorate.language import Spec, point, process

LIMIT = 3


class Base(Spec):
    count: int = 0

    def capped(self, number):
        return min(number, LIMIT)

    async def prepare(self, me):
        await point("prepare")
        return self.count + me

    @process
    async def worker(self, me: bool):
        value = await self.prepare(1 if me else 0)
        await point("store")
        self.count = value % LIMIT


async def raise_level(spec):
    spec.level += 1
    await point()
    return 0


def last_seen(spec):
    return spec.job.seen
