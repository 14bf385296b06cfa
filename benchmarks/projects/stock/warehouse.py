"""A warehouse that writes a journal, and reads it again at its start."""

import asyncio
import json


class Journal:
    def __init__(self):
        self.lines = []

    async def append(self, record):
        await asyncio.sleep(0.001)
        self.lines.append(json.dumps(record))

    async def read(self):
        await asyncio.sleep(0.001)
        return [json.loads(line) for line in self.lines]


class Warehouse:
    def __init__(self, goods, journal):
        self.journal = journal
        self.free = goods
        self.held = {}
        self.sold = 0
        self.number = 0
        self.lock = asyncio.Lock()

    async def start(self):
        async with self.lock:
            for record in await self.journal.read():
                self.restore(record)

    def restore(self, record):
        customer = record["customer"]
        if record["event"] == "held":
            self.held[customer] = record["amount"]
            self.free -= record["amount"]
            self.number = record["number"]
        elif record["event"] == "paid":
            self.sold += self.held.pop(customer)
        else:
            self.free += self.held.pop(customer)

    async def note(self, event, customer, **more):
        await self.journal.append({"event": event, "customer": customer, **more})

    def can_hold(self, customer, amount):
        if customer in self.held:
            return False
        return amount <= self.free

    async def reserve(self, customer, amount):
        """Hold goods, and return the number of the reservation, or 0."""
        async with self.lock:
            if not self.can_hold(customer, amount):
                return 0
            number = self.number + 1
            await self.note("held", customer, amount=amount, number=number)
            self.number = number
            self.held[customer] = amount
            self.free -= amount
            return number

    async def pay(self, customer):
        async with self.lock:
            amount = self.held.get(customer)
            if amount is None:
                return
            await self.note("paid", customer)
            del self.held[customer]
            self.sold += amount

    async def cancel(self, customer):
        async with self.lock:
            if customer not in self.held:
                return
            await self.note("cancelled", customer)
            amount = self.held.pop(customer)
            self.free += amount
