"""Orders with a transactional outbox, and a billing service that applies each event once.

`send(to, message)` may lose, reorder or repeat messages.
"""

import asyncio
import copy
from contextlib import asynccontextmanager
from typing import NamedTuple


class Event(NamedTuple):
    id: int
    order: str
    customer: str
    amount: int  # negative for a refund


class Ack(NamedTuple):
    id: int


class Database:
    """Tables of rows. The writes of a transaction become durable together, at its end."""

    def __init__(self):
        self.rows = {}

    async def get(self, table, key, default=None):
        await asyncio.sleep(0.001)
        return copy.deepcopy(self.rows.get((table, key), default))

    async def scan(self, table):
        await asyncio.sleep(0.001)
        return [self.rows[key] for key in sorted(k for k in self.rows if k[0] == table)]

    @asynccontextmanager
    async def transaction(self):
        """Gives a dict for the writes, in which None deletes a row. Reads are not isolated."""
        writes = {}
        yield writes
        await asyncio.sleep(0.001)
        for key, row in writes.items():
            if row is None:
                self.rows.pop(key, None)
            else:
                self.rows[key] = copy.deepcopy(row)


class OrderService:
    """Serves requests concurrently. Clients choose the order ids, and may retry."""

    def __init__(self, db, send):
        self.db = db
        self.send = send
        self.last_event = 0
        self.writing = asyncio.Lock()

    async def recover(self):
        self.last_event = await self.db.get("counters", "event", 0)

    async def place(self, order_id, customer, amount):
        async with self.writing:
            if await self.db.get("orders", order_id) is not None:
                return False
            order = {"customer": customer, "amount": amount, "status": "placed"}
            await self._save(order_id, order, amount)
            return True

    async def cancel(self, order_id):
        async with self.writing:
            order = await self.db.get("orders", order_id)
            if order is None or order["status"] != "placed":
                return False
            await self._save(order_id, {**order, "status": "cancelled"}, -order["amount"])
            return True

    async def _save(self, order_id, order, amount):
        event = Event(self.last_event + 1, order_id, order["customer"], amount)
        async with self.db.transaction() as tx:
            tx["orders", order_id] = order
            tx["outbox", event.id] = event
            tx["counters", "event"] = event.id
        self.last_event = event.id

    async def relay(self):
        """Publishes every event that billing has not acknowledged."""
        for event in await self.db.scan("outbox"):
            self.send("billing", event)

    async def relay_forever(self, interval=1.0):
        while True:
            await self.relay()
            await asyncio.sleep(interval)

    async def on_ack(self, ack):
        async with self.db.transaction() as tx:
            tx["outbox", ack.id] = None


class Billing:
    """Keeps what each customer owes. One worker takes the events from a queue."""

    def __init__(self, db, send):
        self.db = db
        self.send = send
        self.queue = asyncio.Queue()
        self.workers = []

    def start(self):
        self.workers = [asyncio.create_task(self._work())]

    def stop(self):
        for worker in self.workers:
            worker.cancel()

    def on_event(self, event):
        self.queue.put_nowait(event)

    async def _work(self):
        while True:
            event = await self.queue.get()
            try:
                await self._consume(event)
            finally:
                self.queue.task_done()

    async def _consume(self, event):
        # Applied so far: all ids up to `floor`, and those in `ahead`.
        floor, ahead = await self.db.get("inbox", "orders", (0, []))
        if event.id > floor and event.id not in ahead:
            balances = await self.db.get("ledger", "balances", {})
            owed = balances.get(event.customer, 0) + event.amount
            async with self.db.transaction() as tx:
                tx["ledger", "balances"] = {**balances, event.customer: owed}
                tx["inbox", "orders"] = compact(floor, [*ahead, event.id])
        self.send("orders", Ack(event.id))


def compact(floor, ahead):
    """Folds the ids that directly follow `floor` into it, so that the inbox stays small."""
    ahead = sorted(ahead)
    while ahead and ahead[0] == floor + 1:
        floor = ahead.pop(0)
    return floor, ahead
