"""The holder of a lease checks that it is valid, and its write arrives after it has run out."""

import asyncio
import threading
import time


class Store:
    def __init__(self, careful):
        self.careful = careful
        self.mutex = threading.Lock()
        self.token = 0
        self.until = None
        self.writes = []

    def acquire(self):
        with self.mutex:
            if self.until is not None and time.monotonic() < self.until:
                return None
            self.token += 1
            self.until = time.monotonic() + 0.3
            return self.token, self.until

    def write(self, token):
        with self.mutex:
            if not self.careful or token == self.token:
                self.writes.append(token)


async def run(careful):
    store = Store(careful)

    async def leader():
        while not (lease := await asyncio.to_thread(store.acquire)):
            await asyncio.sleep(0.2)
        token, until = lease
        if time.monotonic() < until:
            await asyncio.to_thread(store.write, token)

    await asyncio.gather(leader(), leader())
    assert store.writes == sorted(store.writes)


async def racy():
    await run(careful=False)


async def fixed():
    await run(careful=True)
