"""Outboxes with work in the background, right and wrong."""

import asyncio
import threading
import time


class Relay:
    def __init__(self):
        self.stored = 0
        self.sent = 0
        self.beats = 0
        self.tasks = [asyncio.create_task(loop()) for loop in self.loops()]

    def loops(self):
        return [self.run]

    async def run(self):
        while True:
            await asyncio.sleep(60)
            self.send()

    def put(self):
        self.stored += 1

    def send(self):
        if self.sent < self.stored:
            self.sent += 1

    def lose(self):
        self.sent -= 1

    def beat(self):
        self.beats += 1


class Threaded(Relay):
    def __init__(self):
        super().__init__()
        threading.Thread(target=self.work, daemon=True).start()

    def loops(self):
        return []

    def work(self):
        while True:
            time.sleep(3 * 3600)
            self.send()


class Polling(Relay):
    async def run(self):
        last = time.time()
        while True:
            await asyncio.sleep(0.1)
            if time.time() > last + 600:
                last = time.time()
                self.send()


class Ticking(Relay):
    async def run(self):
        while True:
            for _ in range(200):
                await asyncio.sleep(0.1)
            self.send()


class HalfSteps(Relay):
    async def run(self):
        while True:
            await asyncio.sleep(60)
            self.sent += 5
            await asyncio.sleep(0.01)
            self.sent -= 5
            self.send()


class Beating(Relay):
    def loops(self):
        return [self.run, self.pulse]

    async def pulse(self):
        while True:
            await asyncio.sleep(10)
            self.beat()


class Leased(Relay):
    """Goes wrong only if its heartbeat stands still."""

    def loops(self):
        return [self.run, self.renew]

    async def renew(self):
        while True:
            began = time.time()
            await asyncio.sleep(3)
            assert time.time() < began + 10


class Janitor(Relay):
    def loops(self):
        return [self.tidy]

    async def tidy(self):
        while True:
            await asyncio.sleep(3600)
            self.wipe()

    def wipe(self):
        self.stored = 0
        self.sent = 0


class Hidden(Janitor):
    """Its janitor changes nothing that the adapter shows."""

    batch = 1

    def wipe(self):
        self.batch = 2

    def put(self):
        self.stored += self.batch


class BeatingJanitor(Janitor, Beating):
    def loops(self):
        return [self.tidy, self.pulse]


class Harmful(Janitor):
    def wipe(self):
        self.stored = 0


class HarmfulLater(Harmful, Beating):
    def loops(self):
        return [self.tidy, self.pulse]


class Callback(Harmful):
    def loops(self):
        asyncio.get_running_loop().call_later(3600, self.wipe)
        return []


class Crowded(Relay):
    async def run(self):
        for second in range(120):
            asyncio.get_running_loop().call_later(10 + second, int)
        await super().run()


class Idle(Relay):
    def loops(self):
        return []


class NoRetry(Relay):
    async def run(self):
        while True:
            await asyncio.sleep(60)
            if not self.has_lost:
                self.send()

    has_lost = False

    def lose(self):
        self.has_lost = True
        super().lose()


class Once(Relay):
    async def run(self):
        await asyncio.sleep(60)
        while self.sent < self.stored:
            self.send()


class Dying(Relay):
    async def run(self):
        while True:
            await asyncio.sleep(60)
            self.send()
            if self.sent == 2:
                raise KeyError("no such row")


class TimingOut(Relay):
    async def run(self):
        await asyncio.wait_for(asyncio.Future(), 60)
