"""Workers take jobs from a queue, and write under a lock. The code is correct."""

import asyncio

from quorate.harness import Control
from quorate.language import Node, Nodes, Spec, each, invariant, request, require


class Tally(Spec):
    desks: Nodes
    count: dict[Node, int] = each(0)

    @request
    def post(self, desk: Node) -> None:
        require(self.count[desk] < 2)
        self.count[desk] += 1

    @invariant
    def small(self) -> bool:
        return all(self.count[d] <= 2 for d in self.desks)


class Desk:
    def __init__(self):
        self.inbox, self.lock, self.count = asyncio.Queue(), asyncio.Lock(), 0

    async def run(self):
        async with asyncio.TaskGroup() as tasks:
            while True:
                await self.inbox.get()
                tasks.create_task(self.handle())

    async def handle(self):
        async with self.lock:
            await asyncio.sleep(0.001)
            self.count = min(2, self.count + 1)


class Session:
    async def begin(self, initial):
        self.desks = {node: Desk() for node in initial["count"]}
        self.tasks = [asyncio.create_task(desk.run()) for desk in self.desks.values()]

    async def apply(self, label, before, after):
        self.desks[dict(label.parameters)["desk"]].inbox.put_nowait(1)

    def quiet(self):
        return all(d.inbox.empty() and not d.lock.locked() for d in self.desks.values())

    def project(self):
        return {"count": {node: desk.count for node, desk in self.desks.items()}}

    def close(self):
        for task in self.tasks:
            task.cancel()


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session()
