"""Code for the tests of `System`, with a subclass for each mistake. It knows nothing of Quorate."""

import asyncio
import os
import threading
import time


class FullError(Exception):
    pass


class Counter:
    def __init__(self, folder):
        self.path = folder / "count"
        self.count = len(self.path.read_text()) if self.path.exists() else 0
        self.save("")
        descriptor = os.open(folder, os.O_RDONLY)
        os.fsync(descriptor)
        os.close(descriptor)

    def save(self, text):
        with open(self.path, "a") as file:
            file.write(text)
            file.flush()
            self.sync(file)

    def sync(self, file):
        os.fsync(file.fileno())

    def add(self):
        if self.count == 2:
            raise FullError
        self.save("x")
        self.count += 1
        return self.count


class UnsyncedCounter(Counter):
    def sync(self, file):
        pass


class ForgetfulCounter(Counter):
    def save(self, text):
        super().save("")


class CounterThatCannotRecover(Counter):
    def __init__(self, folder):
        super().__init__(folder)
        if self.count:
            raise FullError


class LingeringCounter(Counter):
    async def add_and_wait(self):
        self.add()
        await asyncio.Event().wait()


class Board:
    """Shows a post before it is stored, and lets readers wait for that."""

    def __init__(self, disk):
        self.disk = disk
        self.posts = list(disk)
        self.storing = asyncio.Lock()

    async def post(self, text):
        async with self.storing:
            self.posts.append(text)
            await asyncio.sleep(0.001)
            self.disk.append(text)

    async def read(self):
        async with self.storing:
            return list(enumerate(self.posts))


class BoardWithDirtyReads(Board):
    async def read(self):
        return list(enumerate(self.posts))


def pause():
    for _ in range(4):
        len("a")
        len("b")


def dawdle():
    """Run more lines than a step has moments, from places of their own."""
    pause()
    pause()
    pause()
    pause()
    pause()


class WordyCounter(Counter):
    def add(self):
        dawdle()
        return super().add()


class WordyCounterThatOvershoots:
    def __init__(self, disk):
        self.disk = disk
        self.count = disk["count"]

    def add(self):
        dawdle()
        self.disk["count"] += 2
        self.disk["count"] -= 1
        self.count += 1


class Sender:
    def __init__(self, send):
        self.send = send
        self.sent = 0

    def ping(self):
        self.sent += 1
        self.send({"number": self.sent % 2, "secret": "known"})


class SilentSender(Sender):
    def ping(self):
        self.sent += 1


class Receiver:
    def __init__(self):
        self.last = 0

    def handle(self, message):
        assert message["secret"] == "known"
        self.last = message["number"]


class Cache:
    """Refreshes itself every five seconds, and forgets a value a minute after it was put."""

    def __init__(self):
        self.is_fresh = False
        self.expires = None
        self.start()

    def start(self):
        self.task = asyncio.create_task(self.refresh())

    async def refresh(self):
        while True:
            await asyncio.sleep(5)
            self.is_fresh = True

    def put(self):
        self.is_fresh = False
        if self.expires is None:
            self.expires = time.monotonic() + 60
            self.later(60, self.expire)

    def later(self, seconds, callback):
        asyncio.get_running_loop().call_later(seconds, callback)

    def expire(self):
        if time.monotonic() >= self.expires:
            self.expires = None


class CacheThatRefreshesOnce(Cache):
    async def refresh(self):
        await asyncio.sleep(5)
        self.is_fresh = True


class ThreadedCache(Cache):
    def start(self):
        threading.Thread(target=self.refresh, daemon=True).start()

    def refresh(self):
        while True:
            time.sleep(5)
            self.is_fresh = True

    def later(self, seconds, callback):
        threading.Timer(seconds, callback).start()


class Bank:
    def __init__(self):
        self.charges = set()

    async def charge(self, key):
        self.charges.add(key)
        return "ok"


class Shop:
    time_limit = 3

    def __init__(self, bank):
        self.bank = bank
        self.status = "new"
        self.attempts = 0

    def key(self):
        return "order"

    async def buy(self):
        if self.status != "new":
            raise FullError
        self.status = "paying"
        self.attempts += 1
        try:
            self.status = await self.charge()
        except (TimeoutError, ConnectionError):
            self.status = "new"

    async def charge(self):
        return await asyncio.wait_for(self.bank.charge(self.key()), self.time_limit)


class ShopWithFreshKeys(Shop):
    def key(self):
        return self.attempts


class PatientShop(Shop):
    time_limit = None


class Peer:
    """Sends each number over a connection of its own, as a length and a body."""

    def __init__(self):
        self.sent = 0
        self.last = 0

    async def listen(self, port):
        self.server = await asyncio.start_server(self.serve, "127.0.0.1", port)

    async def serve(self, reader, writer):
        (length,) = await reader.readexactly(1)
        self.last = int(await reader.readexactly(length)) % 2
        writer.close()

    async def ping(self, port):
        self.sent += 1
        _, writer = await asyncio.open_connection("127.0.0.1", port)
        writer.write(b"\1")
        writer.write(b"%d" % self.sent)
        writer.close()


class GatheringShop(Shop):
    async def charge(self):
        (status,) = await asyncio.wait_for(asyncio.gather(self.bank.charge(self.key())), 3)
        return status


class GroupCommit:
    def __init__(self):
        self.has_value = False
        self.waiting = []
        self.task = asyncio.create_task(self.flush())

    async def put(self):
        self.waiting.append(asyncio.Event())
        await self.waiting[-1].wait()

    async def flush(self):
        while True:
            await asyncio.sleep(0.01)
            while self.waiting:
                self.has_value = True
                self.waiting.pop().set()


class Seat:
    status = "free"
    is_paid = False

    def hold(self):
        self.status = "held"
        self.timer = asyncio.get_running_loop().call_later(60, self.expire)

    def cancel(self):
        self.status = "free"
        self.timer.cancel()

    def pay(self):
        self.status = "sold"
        self.is_paid = True
        self.timer.cancel()

    def expire(self):
        self.status = "free"


class SeatWithStaleTimer(Seat):
    def cancel(self):
        self.status = "free"
