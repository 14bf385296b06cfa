import aiohttp

from .workload import http, impatient_clients, serving


async def all_served(*tolerated):
    options = {"connector": aiohttp.TCPConnector(limit=1), "timeout": aiohttp.ClientTimeout()}
    async with serving(http) as port, aiohttp.ClientSession(**options) as session:

        async def request(path):
            async with session.get(f"http://127.0.0.1:{port}/{path}") as response:
                assert await response.text() == path

        await impatient_clients(request, *tolerated)


async def despite_resets():
    await all_served(aiohttp.ClientConnectionError)
