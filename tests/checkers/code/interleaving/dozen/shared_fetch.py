"""Callers share one fetch, and the time-out of one of them cancels it for all."""

import asyncio


async def run(careful):
    fetches = {}

    async def settings(name):
        if name not in fetches:
            fetches[name] = asyncio.create_task(asyncio.to_thread(str.upper, name))
        return await (asyncio.shield(fetches[name]) if careful else fetches[name])

    async def impatient():
        try:
            return await asyncio.wait_for(settings("theme"), 1)
        except TimeoutError:
            return "default"

    _, patient = await asyncio.gather(impatient(), settings("theme"), return_exceptions=True)
    assert patient == "THEME"


async def racy():
    await run(careful=False)


async def fixed():
    await run(careful=True)
