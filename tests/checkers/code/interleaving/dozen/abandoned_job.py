"""A time-out ends the wait for a thread but not the thread, which then overwrites a later save."""

import asyncio
import contextlib
import threading


async def run(careful):
    disk = {"version": 0}
    mutex = threading.Lock()

    def save(version):
        with mutex:
            if not careful or version > disk["version"]:
                disk["version"] = version

    with contextlib.suppress(TimeoutError):
        await asyncio.wait_for(asyncio.to_thread(save, 1), 1)
    await asyncio.to_thread(save, 2)
    await asyncio.sleep(0.05)
    assert disk["version"] == 2


async def racy():
    await run(careful=False)


async def fixed():
    await run(careful=True)
