"""The program of `rules-2.schedule.json`: a lost update behind some writes in autocommit."""

import asyncio

import pytest

asyncpg = pytest.importorskip("asyncpg")


async def withdraw(url, pause):
    await asyncio.sleep(pause)
    connection = await asyncpg.connect(url)
    for _ in range(4):
        await connection.execute("INSERT INTO notes VALUES ($1)", "withdrawing")
    n = await connection.fetchval("SELECT n FROM t WHERE id = 1")
    await connection.execute("UPDATE t SET n = $1 WHERE id = 1", n - 1)
    await connection.close()
    return n - 1


async def withdraw_twice(url):
    return min(await asyncio.gather(withdraw(url, 0), withdraw(url, 0.5)))
