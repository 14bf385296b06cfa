"""An asyncio service over a blocking cache. The racy cache keeps a row that it read before an update."""

import asyncio
import threading


class Database:
    def __init__(self):
        self.rows = {"ada": "old@example.org"}
        self.lock = threading.Lock()

    def select(self, key):
        with self.lock:
            return self.rows[key]

    def update(self, key, value):
        with self.lock:
            self.rows[key] = value


class Profiles:
    def __init__(self):
        self.database = Database()
        self.cache = {}
        self.version = 0
        self.lock = threading.Lock()

    def may_keep(self, version):
        return True

    def get(self, key):
        with self.lock:
            if key in self.cache:
                return self.cache[key]
            version = self.version
        value = self.database.select(key)
        with self.lock:
            if self.may_keep(version):
                self.cache[key] = value
        return value

    def put(self, key, value):
        self.database.update(key, value)
        with self.lock:
            self.version += 1
            self.cache.pop(key, None)


class RepairedProfiles(Profiles):
    def may_keep(self, version):
        return version == self.version


async def check(profiles):
    loop = asyncio.get_running_loop()
    await asyncio.gather(
        asyncio.to_thread(profiles.get, "ada"),
        loop.run_in_executor(None, profiles.put, "ada", "new@example.org"),
    )
    assert await asyncio.to_thread(profiles.get, "ada") == "new@example.org"


async def racy():
    await check(Profiles())


async def repaired():
    await check(RepairedProfiles())
