"""A cache is filled with a row that was read before the row changed."""

import asyncio


class Profiles:
    def __init__(self, careful):
        self.careful = careful
        self.rows = {"ada": "old"}
        self.cache = {}
        self.changes = 0

    async def get(self, name):
        if name in self.cache:
            return self.cache[name]
        changes = self.changes
        row = await asyncio.to_thread(self.rows.get, name)
        if not self.careful or changes == self.changes:
            self.cache[name] = row
        return row

    async def put(self, name, row):
        await asyncio.to_thread(self.rows.update, {name: row})
        self.changes += 1
        self.cache.pop(name, None)


async def run(careful):
    profiles = Profiles(careful)
    reader = asyncio.create_task(profiles.get("ada"))
    await asyncio.sleep(0.1)
    await profiles.put("ada", "new")
    await reader
    assert await profiles.get("ada") == "new"


async def racy():
    await run(careful=False)


async def fixed():
    await run(careful=True)
