"""Right and wrong ways to cope with a lost answer. `charged` stands for a payment provider."""

from contextlib import suppress

import psycopg
import redis
from redis.asyncio.retry import Retry as AsyncRetry
from redis.backoff import NoBackoff
from redis.retry import Retry

SELL = "UPDATE shop SET stock = stock - 1, orders = orders + 1"
SELL_ONCE = f"{SELL} WHERE orders = %s"


class SqlShop:
    def __init__(self, url):
        self.url = url
        self.charged = 0
        self.kept = psycopg.connect(url, autocommit=True)

    def execute(self, sql, *values):
        with psycopg.connect(self.url) as connection:
            return connection.execute(sql, values).rowcount

    def raises(self, key):
        self.kept.execute(SELL)
        self.charged += 1
        return "bought"

    def forgets(self, key):
        self.execute("UPDATE shop SET stock = stock - 1 WHERE '[bold]<b>\x1b' <> ''")
        return "bought"

    def retries(self, key):
        self.charged += 1
        while True:
            with suppress(psycopg.OperationalError):
                self.execute(SELL)
                return "bought"

    def retries_with_key(self, key):
        self.charged += 1
        while True:
            with suppress(psycopg.OperationalError):
                return "bought" if self.execute(SELL_ONCE, key) else "already done"

    def sells_once(self, key):
        return bool(self.execute(SELL_ONCE, 0))

    def denies_its_sale(self, key):
        while True:
            with suppress(psycopg.OperationalError):
                return self.sells_once(key)

    def reconnects(self, key):
        self.charged += 1
        try:
            self.kept.execute(SELL)
        except psycopg.OperationalError:
            self.kept = psycopg.connect(self.url, autocommit=True)
            self.kept.execute(SELL)
        return "bought"

    def commits_twice(self, key):
        self.execute("UPDATE shop SET stock = stock - 1")
        self.charged += 1
        self.execute("UPDATE shop SET orders = orders + 1")
        return "bought"

    def refunds(self, key):
        self.charged += 1
        try:
            self.execute(SELL)
        except psycopg.OperationalError:
            self.charged -= 1
            raise
        return "bought"

    def undoes_all(self, key):
        try:
            return self.refunds(key)
        except psycopg.OperationalError:
            self.execute("UPDATE shop SET stock = 2 - %s, orders = %s", key, key)
            return "failed"

    async def sell(self):
        async with await psycopg.AsyncConnection.connect(self.url) as connection:
            await connection.execute(SELL)

    async def sell_by_orm(self):
        from sqlalchemy import NullPool, text
        from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine

        engine = create_async_engine(self.url.replace(":", "+asyncpg:", 1), poolclass=NullPool)
        async with async_sessionmaker(engine).begin() as session:
            await session.execute(text(SELL))

    async def raises_in_orm(self, key):
        await self.sell_by_orm()
        self.charged += 1
        return "bought"

    async def retries_in_orm(self, key):
        with suppress(Exception):
            return await self.raises_in_orm(key)
        return await self.raises_in_orm(key)

    async def raises_later(self, key):
        await self.sell()
        self.charged += 1
        return "bought"

    async def refunds_later(self, key):
        self.charged += 1
        try:
            await self.sell()
        except psycopg.OperationalError:
            self.charged -= 1
            raise
        return "bought"


class RedisShop:
    def __init__(self, url):
        self.redis = redis.Redis.from_url(url, retry=Retry(NoBackoff(), 1))
        self.later = redis.asyncio.Redis.from_url(url, retry=AsyncRetry(NoBackoff(), 1))
        self.charged = 0

    def increments(self, key):
        self.redis.incr("orders")
        self.charged += 1
        return "bought"

    async def increments_later(self, key):
        await self.later.incr("orders")
        self.charged += 1
        return "bought"

    def locks(self, key, timeout=3):
        with self.redis.lock("lock", timeout=timeout):
            self.redis.set("orders", key + 1)
            self.charged += 1
        return "bought"

    def locks_for_ever(self, key):
        return self.locks(key, timeout=None)
