import httpcore

from .workload import http, impatient_clients, serving


async def all_served():
    async with serving(http) as port, httpcore.AsyncConnectionPool(max_connections=1) as pool:

        async def request(path):
            response = await pool.request("GET", f"http://127.0.0.1:{port}/{path}")
            assert response.content.decode() == path

        await impatient_clients(request)
