import asyncio
import sqlite3
from contextlib import suppress


class Shop:
    def __init__(self, folder, bank):
        self.bank = bank
        self.db = sqlite3.connect(folder / "shop.db", isolation_level=None)
        self.db.execute("CREATE TABLE IF NOT EXISTS orders (id TEXT PRIMARY KEY, status TEXT)")
        self.task = asyncio.create_task(self.collect())

    def orders(self):
        return dict(self.db.execute("SELECT id, status FROM orders"))

    async def place(self, order):
        await asyncio.sleep(0.01)  # checks the stock
        self.db.execute("INSERT OR IGNORE INTO orders VALUES (?, 'due')", [order])

    async def collect(self):
        while True:
            await asyncio.sleep(5)
            due = [order for order, status in self.orders().items() if status == "due"]
            if not due:
                continue
            with suppress(TimeoutError):
                await asyncio.wait_for(self.bank.charge(due[0]), 3)
                self.db.execute("UPDATE orders SET status = 'paid' WHERE id = ?", [due[0]])


class Bank:
    def __init__(self):
        self.charged = set()

    async def charge(self, order):
        self.charged.add(order)
