"""A plain asyncio scenario for each patch: `python mistakes/shown.py NAME`.

The exit status is 1 if the scenario does harm, 0 if not, and 2 on an error.
"""

import asyncio
import sys
import traceback
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
from service import Ack, Billing, Database, OrderService


async def kill_when(task, condition):
    """Ends the task at the first await at which the condition holds, as kill -9 would."""
    task = asyncio.ensure_future(task)
    while not condition() and not task.done():
        await asyncio.sleep(0)
    task.cancel()
    await asyncio.wait([task])
    if not task.cancelled():
        task.result()


class World:
    def __init__(self):
        self.wire = {"billing": [], "orders": []}
        self.orders_db = Database()
        self.billing_db = Database()
        self.orders = OrderService(self.orders_db, self.send)
        self.start_billing()

    def send(self, to, message):
        self.wire[to].append(message)

    def start_billing(self):
        self.billing = Billing(self.billing_db, self.send)
        self.billing.start()

    async def published(self):
        await self.orders.relay()
        events = self.wire["billing"]
        self.wire["billing"] = []
        return events

    async def consume(self, events):
        for event in events:
            self.billing.on_event(event)
            await self.billing.queue.join()

    async def settle(self):
        await self.consume(await self.published())
        for ack in self.wire["orders"]:
            await self.orders.on_ack(ack)

    def balances(self):
        return self.billing_db.rows.get(("ledger", "balances"), {})

    async def audit(self):
        await self.settle()
        owed = {}
        for order in await self.orders_db.scan("orders"):
            amount = order["amount"] if order["status"] == "placed" else 0
            owed[order["customer"]] = owed.get(order["customer"], 0) + amount
        if owed != self.balances():
            return f"the orders come to {owed}, but billing has {self.balances()}"


async def cancel_twice():
    w = World()
    await w.orders.place("o1", "ann", 10)
    await w.orders.cancel("o1")
    await w.orders.cancel("o1")
    return await w.audit()


async def cumulative_ack():
    w = World()
    await w.orders.place("o1", "ann", 10)
    await w.orders.place("o2", "ann", 5)
    await w.consume((await w.published())[1:])  # the first is lost
    await w.orders.on_ack(Ack(2))
    return await w.audit()


async def duplicate_check_unlocked():
    w = World()
    await asyncio.gather(w.orders.place("o1", "ann", 10), w.orders.place("o1", "ann", 10))
    return await w.audit()


async def two_workers():
    w = World()
    await w.orders.place("o1", "ann", 10)
    await w.orders.place("o2", "ann", 5)
    for event in await w.published():
        w.billing.on_event(event)
    await w.billing.queue.join()
    for ack in w.wire["orders"]:
        await w.orders.on_ack(ack)
    return await w.audit()


async def event_in_second_transaction():
    w = World()
    await kill_when(w.orders.place("o1", "ann", 10), lambda: w.orders_db.rows)
    w.orders = OrderService(w.orders_db, w.send)
    await w.orders.recover()
    await w.orders.place("o1", "ann", 10)  # the client retries
    return await w.audit()


async def inbox_in_second_transaction():
    w = World()
    await w.orders.place("o1", "ann", 10)
    w.billing.on_event((await w.published())[0])
    await kill_when(w.billing.workers[0], w.balances)
    w.billing.stop()
    w.start_billing()
    return await w.audit()


async def other_customers_lost():
    w = World()
    await w.orders.place("o1", "ann", 10)
    await w.orders.place("o2", "bob", 5)
    return await w.audit()


async def inbox_capped():
    w = World()
    for i in range(10):
        await w.orders.place(f"o{i}", "ann", 10)
    await w.consume((await w.published())[1:])  # the first is lost, and the acks are late
    return await w.audit()


if __name__ == "__main__":
    try:
        harm = asyncio.run(globals()[sys.argv[1]]())
    except Exception:
        traceback.print_exc()
        sys.exit(2)
    print(f"harm: {harm}" if harm else "no harm")
    sys.exit(1 if harm else 0)
