"""Versions restart at 1 when a handle is registered again, so an old owner's edit
can overwrite the new owner's profile. It takes three orderings, each the reverse of
the usual: edit's read before delete, delete before sign-up, sign-up before edit's write."""

import asyncio
import threading


class Profiles:
    def __init__(self, unique_versions):
        self.unique_versions, self.writes = unique_versions, 0
        self.mutex, self.rows = threading.Lock(), {}

    def put(self, handle, version, profile):
        self.writes += 1
        self.rows[handle] = (self.writes if self.unique_versions else version, profile)

    def read(self, handle):
        with self.mutex:
            return self.rows.get(handle)

    def create(self, handle, profile):
        with self.mutex:
            if handle in self.rows:
                return False
            self.put(handle, 1, profile)
            return True

    def delete(self, handle):
        with self.mutex:
            del self.rows[handle]

    def replace(self, handle, version, profile):
        with self.mutex:
            if handle in self.rows and self.rows[handle][0] == version:
                self.put(handle, version + 1, profile)


async def scenario(unique_versions):
    store = Profiles(unique_versions)
    store.create("wren", {"owner": "ann"})

    async def sign_up():
        return await asyncio.to_thread(store.create, "wren", {"owner": "bo"})

    async def close_account():
        await asyncio.sleep(0.03)
        await asyncio.to_thread(store.delete, "wren")

    async def edit():
        await asyncio.sleep(0.06)
        row = await asyncio.to_thread(store.read, "wren")
        if row and row[1]["owner"] == "ann":
            profile = {**row[1], "city": "Oslo"}
            await asyncio.to_thread(store.replace, "wren", row[0], profile)

    registered, _, _ = await asyncio.gather(sign_up(), close_account(), edit())
    if registered:
        _, profile = store.read("wren")
        assert profile == {"owner": "bo"}, f"new profile overwritten with {profile}"


async def racy():
    await scenario(unique_versions=False)


async def fixed():
    await scenario(unique_versions=True)
