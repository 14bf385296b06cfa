"""The code of a server, on disks of several kinds, and with mistakes."""

import asyncio


class SlowToWrite:
    def __init__(self):
        self.data, self.lock = {"debit": 0, "credit": 0, "noted": 0}, asyncio.Lock()

    async def load(self):
        async with self.lock:
            await asyncio.sleep(0.001)
            return dict(self.data)

    async def write(self, **changes):
        async with self.lock:
            await asyncio.sleep(0.001)
            self.data.update(changes)


class SlowToAnswer(SlowToWrite):
    async def write(self, **changes):
        self.data.update(changes)
        await asyncio.sleep(0.001)


class InAThread(SlowToWrite):
    async def write(self, **changes):
        await asyncio.to_thread(self.data.update, changes)


class WithAWorker(SlowToWrite):
    """It outlives the servers. Its own task writes key by key, and a load waits for that."""

    task = None

    async def load(self):
        if self.task is None:
            self.jobs, self.task = asyncio.Queue(), asyncio.create_task(self.work())
        await self.jobs.join()
        return dict(self.data)

    async def write(self, **changes):
        self.jobs.put_nowait(changes)
        await self.jobs.join()

    async def work(self):
        while True:
            for key, value in (await self.jobs.get()).items():
                await asyncio.sleep(0.001)
                self.data[key] = value
            self.jobs.task_done()


class Right:
    def __init__(self, disk, send, receipt):
        self.disk, self.send, self.receipt = disk, send, receipt
        self.lock, self.book = asyncio.Lock(), None

    async def start(self):
        async with self.lock:
            self.book = await self.disk.load()

    def stop(self): ...

    async def save(self, **changes):
        await self.disk.write(**changes)
        self.book.update(changes)

    async def pay(self):
        async with self.lock:
            number = self.book["credit"] + 1
            await self.enter(number)
            self.receipt(number)

    async def enter(self, number):
        await self.save(debit=number, credit=number)
        self.send(number)

    async def note(self, number):
        async with self.lock:
            await self.save(noted=max(number, self.book["noted"]))


class Worker(Right):
    """It takes requests from a queue."""

    async def start(self):
        await super().start()
        self.inbox = asyncio.Queue()
        self.task = asyncio.create_task(self.work())

    async def work(self):
        while True:
            done = await self.inbox.get()
            await super().pay()
            done.set_result(None)

    async def pay(self):
        self.inbox.put_nowait(done := asyncio.get_running_loop().create_future())
        await done


class Listens(Right):
    listener = None

    async def start(self):
        await super().start()
        self.listener = await asyncio.start_server(print, "127.0.0.1", 0)
        await asyncio.sleep(0.001)

    def stop(self):
        if self.listener:
            self.listener.close()


class StopsItsWorker(Worker):
    """It cannot be stopped before it has started."""

    def stop(self):
        self.task.cancel()


class Journal(Right):
    """It writes twice, and its recovery completes a payment."""

    async def start(self):
        await super().start()
        if self.book["debit"] > self.book["credit"]:
            await self.save(credit=self.book["debit"])

    async def enter(self, number):
        await self.save(debit=number)
        await self.save(credit=number)
        self.send(number)


class TwoWrites(Journal):
    start = Right.start


class TwoWritesInAWorker(Worker):
    enter = Journal.enter


class WritesInALoop(Right):
    async def enter(self, number):
        for key in ("debit", "credit"):
            await self.save(**{key: number})
        self.send(number)


class WritesSideBySide(Right):
    async def enter(self, number):
        await asyncio.gather(self.save(debit=number), self.save(credit=number))
        self.send(number)


class UndoesInFinally(Right):
    """That helps against a cancellation, but not against a crash."""

    async def enter(self, number):
        try:
            await Journal.enter(self, number)
        finally:
            self.disk.data["debit"] = self.disk.data["credit"]


class SendsFirst(Right):
    async def enter(self, number):
        self.send(number)
        await self.save(debit=number, credit=number)


class ReceiptFirst(Right):
    async def enter(self, number):
        self.receipt(number)
        await super().enter(number)


class NeverWrites(Right):
    async def note(self, number):
        self.book["noted"] = max(number, self.book["noted"])


class WritesBehind(Right):
    async def save(self, **changes):
        self.book.update(changes)
        self.writing = asyncio.create_task(self.disk.write(**changes))


class RecoveryRaises(Journal):
    async def start(self):
        await Right.start(self)
        assert self.book["debit"] == self.book["credit"], "damaged"


class RewritesAtStart(Right):
    async def start(self):
        await super().start()
        await self.disk.write(noted=0)
        await self.disk.write(**self.book)


class MarksFirst(Right):
    """Its mark against duplicates is on the disk before the payment, and the adapter hides it."""

    async def pay(self):
        if getattr(self.disk, "mark", None) != (number := self.book["credit"] + 1):
            self.disk.mark = number
            await super().pay()


class MemoryFirst(Right):
    async def save(self, **changes):
        self.book.update(changes)
        await self.disk.write(**changes)


class ShieldsAll(Journal):
    async def pay(self):
        await asyncio.shield(super().pay())


class KeepsTheLock(Right):
    async def pay(self):
        await self.lock.acquire()
        await self.enter(number := self.book["credit"] + 1)
        self.receipt(number)
        self.lock.release()
