"""A central quota that regional limiters borrow from and return to.

Messages are dicts, and carry running totals, so they may be repeated or overtake each other.
"""

import asyncio
import copy

CENTRAL = "central"
MAX_GRANT = 50  # units for one request, so that no region drains the pool at once
CHECKPOINT_EVERY = 16  # journal records


class Disk:
    """A key-value disk. A call is atomic, and durable once it returns."""

    def __init__(self):
        self.data = {}

    async def get(self, key, default=None):
        await asyncio.sleep(0.001)
        return copy.deepcopy(self.data.get(key, default))

    async def put(self, key, value):
        value = copy.deepcopy(value)
        await asyncio.sleep(0.001)
        self.data[key] = value

    async def delete(self, key):
        await asyncio.sleep(0.001)
        self.data.pop(key, None)


class Central:
    """Owns the pool. One worker takes the messages in turn, and journals each change."""

    def __init__(self, total, disk, send):
        self.total, self.disk, self.send = total, disk, send
        self.accounts = {}  # region -> {"granted": ..., "returned": ...}
        self.seq = 0
        self.inbox = asyncio.Queue()
        self.worker = None

    async def start(self):
        checkpoint = await self.disk.get("checkpoint", {"seq": 0, "accounts": {}})
        self.seq, self.accounts = checkpoint["seq"], checkpoint["accounts"]
        while record := await self.disk.get(f"journal/{self.seq + 1}"):
            self.accounts[record["region"]] = record["account"]
            self.seq += 1
        self.worker = asyncio.create_task(self._work())

    def stop(self):
        self.worker.cancel()

    def account(self, region):
        return self.accounts.get(region, {"granted": 0, "returned": 0})

    def free(self):
        return self.total - sum(a["granted"] - a["returned"] for a in self.accounts.values())

    async def receive(self, message):
        """Queue a message, and return once it is handled."""
        done = asyncio.get_running_loop().create_future()
        self.inbox.put_nowait((message, done))
        await done

    async def _work(self):
        while True:
            message, done = await self.inbox.get()
            await self._handle(message)
            if not done.cancelled():
                done.set_result(None)

    async def _handle(self, message):
        region = message["region"]
        account = self.account(region)
        if message["type"] == "borrow":
            extra = min(message["upto"] - account["granted"], self.free(), MAX_GRANT)
            granted = account["granted"] + max(extra, 0)
            if extra > 0:
                await self._commit(region, {**account, "granted": granted})
            if granted:
                self.send(region, {"type": "grant", "total": granted})
        elif message["type"] == "return" and message["total"] > account["returned"]:
            await self._commit(region, {**account, "returned": message["total"]})

    async def _commit(self, region, account):
        await self.disk.put(f"journal/{self.seq + 1}", {"region": region, "account": account})
        self.seq += 1
        self.accounts[region] = account
        if self.seq % CHECKPOINT_EVERY == 0:
            await self._checkpoint()

    async def _checkpoint(self):
        await self.disk.put("checkpoint", {"seq": self.seq, "accounts": self.accounts})
        for seq in range(self.seq - CHECKPOINT_EVERY + 1, self.seq + 1):
            await self.disk.delete(f"journal/{seq}")


class Limiter:
    """Admits a region's requests against what it has borrowed. Calls may overlap."""

    def __init__(self, region, disk, send):
        self.region, self.disk, self.send = region, disk, send
        self.books = {"received": 0, "used": 0, "returned": 0}
        self.lock = asyncio.Lock()

    async def start(self):
        self.books = await self.disk.get("books", self.books)
        self._report()  # we may have died between a return and its message

    def balance(self):
        return self.books["received"] - self.books["used"] - self.books["returned"]

    def borrow(self, amount):
        """Ask for more. The caller repeats this while the balance is low."""
        upto = self.books["received"] + amount
        self.send(CENTRAL, {"type": "borrow", "region": self.region, "upto": upto})

    async def receive(self, message):
        async with self.lock:
            if message["total"] > self.books["received"]:
                await self._save(received=message["total"])

    async def admit(self, cost=1):
        async with self.lock:
            if self.balance() < cost:
                return False
            await self._save(used=self.books["used"] + cost)
            return True

    async def give_back(self):
        """Return the whole balance, and say how much that was."""
        async with self.lock:
            spare = self.balance()
            if spare > 0:
                await self._save(returned=self.books["returned"] + spare)
                self._report()
            return spare

    def _report(self):
        if self.books["returned"]:
            self.send(CENTRAL, {"type": "return", "region": self.region, "total": self.books["returned"]})

    async def _save(self, **changes):
        books = {**self.books, **changes}
        await self.disk.put("books", books)
        self.books = books
