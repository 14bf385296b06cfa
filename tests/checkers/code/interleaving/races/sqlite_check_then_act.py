"""A shop reads the stock in one thread job and lowers it in another, so two
buyers can both see the last copy and both be sold it."""

import asyncio
import sqlite3
import threading


class Shop:
    def __init__(self, guarded_update):
        self.guarded_update = guarded_update
        self.mutex = threading.Lock()
        self.db = sqlite3.connect(":memory:", check_same_thread=False)
        self.db.execute("CREATE TABLE stock (sku TEXT PRIMARY KEY, copies INTEGER)")
        self.db.execute("INSERT INTO stock VALUES ('atlas', 1)")

    def execute(self, sql, *args):
        with self.mutex, self.db:
            cursor = self.db.execute(sql, args)
            return cursor.fetchall(), cursor.rowcount

    async def buy(self, sku):
        sql = "SELECT copies FROM stock WHERE sku = ?"
        rows, _ = await asyncio.to_thread(self.execute, sql, sku)
        if rows[0][0] < 1:
            return False
        sql = "UPDATE stock SET copies = copies - 1 WHERE sku = ?"
        if self.guarded_update:
            sql += " AND copies > 0"
        _, changed = await asyncio.to_thread(self.execute, sql, sku)
        return changed == 1


async def scenario(guarded_update):
    shop = Shop(guarded_update)

    async def buyer(arrival):
        await asyncio.sleep(arrival)
        return await shop.buy("atlas")

    sales = await asyncio.gather(buyer(0), buyer(0.03), buyer(0.06))
    shop.db.close()
    assert sum(sales) == 1, f"one copy was sold {sum(sales)} times"


async def racy():
    await scenario(guarded_update=False)


async def fixed():
    await scenario(guarded_update=True)
