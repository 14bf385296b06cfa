import aiosqlite

from .workload import impatient_clients


async def own_answers():
    async with aiosqlite.connect(":memory:") as database:

        async def request(key):
            async with database.execute("SELECT ?", [key]) as cursor:
                assert await cursor.fetchall() == [(key,)]

        await impatient_clients(request)
