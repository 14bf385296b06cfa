import httpx

from .workload import http, impatient_clients, serving


async def all_served():
    limits = httpx.Limits(max_connections=1)
    options = {"limits": limits, "timeout": None, "trust_env": False, "verify": False}
    async with serving(http) as port, httpx.AsyncClient(**options) as client:

        async def request(path):
            assert (await client.get(f"http://127.0.0.1:{port}/{path}")).text == path

        await impatient_clients(request)
