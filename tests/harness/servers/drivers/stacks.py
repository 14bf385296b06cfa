"""One wallet on each driver. A stack is made outside the runs, as a module's globals are.

It is a function that subtracts an amount in a transaction, and returns the balance that it read.
"""

import asyncio
import time
from contextlib import asynccontextmanager, closing, contextmanager
from functools import cache, partial
from urllib.parse import urlsplit

import pytest

SCHEMA = "CREATE TABLE wallet (id int PRIMARY KEY, n int); INSERT INTO wallet VALUES (1, 2)"


def _select(lock):
    return "SELECT n FROM wallet" + " FOR UPDATE" * lock


def _on_cursors(connect):
    def withdraw(amount, *, lock=False, pause=0):
        with connect() as connection, connection.cursor() as cursor:
            cursor.execute(_select(lock))
            (n,) = cursor.fetchone()
            if pause:
                time.sleep(pause)
            if amount and n:
                cursor.execute("UPDATE wallet SET n = %s", (n - amount,))
            connection.commit()
        return n

    return withdraw


def _awaiting(transaction):
    async def withdraw(amount, *, lock=False, pause=0):
        async with transaction() as value_of:
            n = await value_of(_select(lock))
            if pause:
                await asyncio.sleep(pause)
            if amount and n:
                await value_of(f"UPDATE wallet SET n = {n - amount} RETURNING n")
        return n

    return withdraw


def plain(driver, url):
    return _on_cursors(lambda: closing(pytest.importorskip(driver).connect(url)))


def psycopg_pool(url):
    pool = pytest.importorskip("psycopg_pool").ConnectionPool(
        url, min_size=1, max_size=2, open=True
    )
    pool.wait()
    withdraw = _on_cursors(pool.connection)
    withdraw.close = pool.close
    return withdraw


def psycopg2_pool(url):
    pool = pytest.importorskip("psycopg2.pool").ThreadedConnectionPool(1, 4, url)

    @contextmanager
    def connect():
        connection = pool.getconn()
        try:
            yield connection
        finally:
            pool.putconn(connection)

    return _on_cursors(connect)


async def _value_of(connection, sql):
    return (await (await connection.execute(sql)).fetchone())[0]


def psycopg_async(url):
    psycopg = pytest.importorskip("psycopg")

    @asynccontextmanager
    async def transaction():
        async with await psycopg.AsyncConnection.connect(url) as connection:
            yield partial(_value_of, connection)

    return _awaiting(transaction)


def psycopg_async_pool(url):
    pool = pytest.importorskip("psycopg_pool").AsyncConnectionPool(
        url, min_size=1, max_size=2, open=False
    )

    @asynccontextmanager
    async def transaction():
        await pool.open()
        async with pool.connection() as connection:
            yield partial(_value_of, connection)

    return _awaiting(transaction)


def asyncpg_pool(url):
    asyncpg = pytest.importorskip("asyncpg")

    @asynccontextmanager
    async def transaction():
        pool = asyncpg.create_pool(url, min_size=1, max_size=1)
        async with pool, pool.acquire() as connection, connection.transaction():
            yield connection.fetchval

    return _awaiting(transaction)


def _mapped_wallet():
    sql = pytest.importorskip("sqlalchemy")

    class Wallet(pytest.importorskip("sqlalchemy.orm").declarative_base()):
        __tablename__ = "wallet"
        id = sql.Column(sql.Integer, primary_key=True)
        n = sql.Column(sql.Integer)

    return Wallet


def _engine(create, driver, url):
    url = url.replace("postgresql:", f"postgresql+{driver}:")
    return create(url, pool_size=2, max_overflow=0, pool_pre_ping=True)


def sqlalchemy(driver, url):
    engine = _engine(pytest.importorskip("sqlalchemy").create_engine, driver, url)
    sessions = pytest.importorskip("sqlalchemy.orm").sessionmaker(engine)
    model = _mapped_wallet()

    def withdraw(amount, *, lock=False, pause=0):
        with sessions.begin() as session:
            wallet = session.get(model, 1, with_for_update=lock)
            n = wallet.n
            if pause:
                time.sleep(pause)
            wallet.n = max(n - amount, 0)
        return n

    return withdraw


def sqlalchemy_async(driver, url):
    extension = pytest.importorskip("sqlalchemy.ext.asyncio")
    sessions = extension.async_sessionmaker(_engine(extension.create_async_engine, driver, url))
    model = _mapped_wallet()

    async def withdraw(amount, *, lock=False, pause=0):
        async with sessions.begin() as session:
            wallet = await session.get(model, 1, with_for_update=lock)
            n = wallet.n
            if pause:
                await asyncio.sleep(pause)
            wallet.n = max(n - amount, 0)
        return n

    return withdraw


@cache
def django_model(url):
    parts = urlsplit(url)
    database = {
        "ENGINE": "django.db.backends.postgresql",
        "NAME": parts.path[1:],
        "USER": parts.username,
        "PASSWORD": parts.password,
        "HOST": parts.hostname,
        "PORT": parts.port,
    }
    pytest.importorskip("django.conf").settings.configure(DATABASES={"default": database})
    pytest.importorskip("django.apps").apps.populate([])
    models = pytest.importorskip("django.db.models")

    class Wallet(models.Model):
        n = models.IntegerField()

        class Meta:
            app_label = db_table = "wallet"

    Wallet.objects.count()  # It leaves a connection open, as migrations do.
    return Wallet


def django(url):
    wallets = django_model(url).objects

    @pytest.importorskip("django.db.transaction").atomic
    def withdraw(amount, *, lock=False, pause=0):
        n = (wallets.select_for_update() if lock else wallets).get().n
        if pause:
            time.sleep(pause)
        if amount and n:
            wallets.update(n=n - amount)
        return n

    return withdraw


def django_async(url):
    bridged = pytest.importorskip("asgiref.sync").sync_to_async(django(url), thread_sensitive=False)

    async def withdraw(amount, **options):
        return await bridged(amount, **options)

    return withdraw


def fastapi(url):
    app = pytest.importorskip("fastapi").FastAPI()
    httpx = pytest.importorskip("httpx")
    blocking = sqlalchemy("psycopg2", url)

    @app.post("/")
    def endpoint(amount: int, *, lock: bool = False, pause: int = 0):
        return blocking(amount, lock=lock, pause=pause)

    async def withdraw(amount, **options):
        async with httpx.AsyncClient(transport=httpx.ASGITransport(app)) as client:
            answer = await client.post("http://localhost/", params={"amount": amount, **options})
        return answer.json()

    return withdraw


STACKS = {
    "psycopg": partial(plain, "psycopg"),
    "psycopg-pool": psycopg_pool,
    "psycopg-async": psycopg_async,
    "psycopg-async-pool": psycopg_async_pool,
    "psycopg2": partial(plain, "psycopg2"),
    "psycopg2-pool": psycopg2_pool,
    "asyncpg-pool": asyncpg_pool,
    "sqlalchemy-psycopg": partial(sqlalchemy, "psycopg"),
    "sqlalchemy-psycopg2": partial(sqlalchemy, "psycopg2"),
    "sqlalchemy-async-psycopg": partial(sqlalchemy_async, "psycopg"),
    "sqlalchemy-asyncpg": partial(sqlalchemy_async, "asyncpg"),
    "django": django,
    "django-async": django_async,
    "fastapi": fastapi,
}
