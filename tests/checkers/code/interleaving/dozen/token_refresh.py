"""A late refusal makes a client renew a new token, and so spoils the retry of another request."""

import asyncio


class Api:
    def __init__(self):
        self.valid = 1

    def accepts(self, token):
        return token == self.valid

    def renew(self):
        self.valid += 1
        return self.valid


async def run(careful):
    api = Api()
    token = 0
    renewing = asyncio.Lock()

    async def request(after):
        nonlocal token
        await asyncio.sleep(after)
        used = token
        if await asyncio.to_thread(api.accepts, used):
            return
        async with renewing:
            if not careful or token == used:
                token = await asyncio.to_thread(api.renew)
        assert await asyncio.to_thread(api.accepts, token)

    await asyncio.gather(request(0), request(0.15), request(0.3))


async def racy():
    await run(careful=False)


async def fixed():
    await run(careful=True)
