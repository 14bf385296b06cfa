"""Times a scheduled run on a real server, with its reset, beside the same statements alone.

python -m quorate.benchmarks.scheduling.servers [WORD...] [--runs N] [--rounds N] [--transfers N]

Two clients make transfers between accounts. Without Quorate nothing is reset. The clients either
connect in each run, or keep their connections, as a global pool does.

The last two columns show the cost of the points at a thread's lines. One is a run without Quorate
under an empty trace function, and the other a scheduled run whose only points are its round trips.
"""

from __future__ import annotations

import argparse
import asyncio
import math
import statistics
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

import django
import psycopg
import redis
import sqlalchemy
from django.conf import settings
from django.db import close_old_connections, models, transaction
from sqlalchemy import orm

from quorate.checkers.code.interleaving.running import run
from quorate.harness import postgres_url, redis_url
from quorate.harness.event_loop.intercepting import intercepting
from quorate.harness.event_loop.schedule import Schedule
from quorate.harness.event_loop.scheduler import DelayChooser
from quorate.harness.event_loop.threaded.threads import as_program

CLIENTS = range(2)
SCHEMA = """
    CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL);
    CREATE TABLE entries (id bigserial PRIMARY KEY, account int REFERENCES accounts);
    INSERT INTO accounts VALUES (0, 0), (1, 0);
"""
TRANSFER = (
    "SELECT balance FROM accounts WHERE id = %s FOR UPDATE",
    "UPDATE accounts SET balance = balance + 1 WHERE id = %s",
    "INSERT INTO entries (account) VALUES (%s)",
)


def _migrate(url: str) -> None:
    with psycopg.connect(url) as connection:
        connection.execute(SCHEMA)


def _in_threads(client: Callable[[int], None]) -> None:
    with ThreadPoolExecutor(len(CLIENTS)) as pool:
        list(pool.map(client, CLIENTS))


def _sqlalchemy_client(url: str, transfers: int) -> Callable[[int], None]:
    engine = sqlalchemy.create_engine(sqlalchemy.make_url(url).set(drivername="postgresql+psycopg"))

    class Base(orm.DeclarativeBase):
        id = orm.mapped_column(sqlalchemy.Integer, primary_key=True)

    class Account(Base):
        __tablename__ = "accounts"
        balance = orm.mapped_column(sqlalchemy.Integer)

    class Entry(Base):
        __tablename__ = "entries"
        account = orm.mapped_column(sqlalchemy.Integer)

    def client(account: int) -> None:
        for _ in range(transfers):
            with orm.Session(engine) as session, session.begin():
                session.get_one(Account, account, with_for_update=True).balance += 1
                session.add(Entry(account=account))

    return client


def _django_client(url: str, transfers: int) -> Callable[[int], None]:
    options = psycopg.conninfo.conninfo_to_dict(url)
    default = {"ENGINE": "django.db.backends.postgresql", "NAME": options["dbname"]}
    settings.configure(DATABASES={"default": {**default, "OPTIONS": options}})
    django.setup()

    def model(table: str, column: str) -> Any:
        meta = type("Meta", (), {"app_label": "bank", "db_table": table})
        members = {"__module__": __name__, "Meta": meta, column: models.IntegerField()}
        return type(table, (models.Model,), members)

    accounts = model("accounts", "balance").objects
    entries = model("entries", "account").objects

    def client(account: int) -> None:
        for _ in range(transfers):
            with transaction.atomic():
                row = accounts.select_for_update().get(id=account)
                row.balance += 1
                row.save()
                entries.create(account=account)
        close_old_connections()  # as at the end of a request

    return client


def programs(transfers: int) -> dict[str, Callable[[], Any]]:
    """The workloads by name."""
    database = postgres_url(schema=_migrate)
    store = redis_url()
    kept = [psycopg.connect(database) for _ in CLIENTS]
    shared = redis.Redis.from_url(store)

    def on_postgres(connection: psycopg.Connection[Any], account: int) -> None:
        for _ in range(transfers):
            for statement in TRANSFER:
                connection.execute(statement, [account])
            connection.commit()

    def connecting(account: int) -> None:
        with psycopg.connect(database) as connection:
            on_postgres(connection, account)

    async def awaiting(account: int) -> None:
        async with await psycopg.AsyncConnection.connect(database) as connection:
            for _ in range(transfers):
                for statement in TRANSFER:
                    await connection.execute(statement, [account])
                await connection.commit()

    async def in_tasks() -> None:
        await asyncio.gather(*map(awaiting, CLIENTS))

    def on_redis(client: redis.Redis, account: int) -> None:
        for _ in range(transfers):
            client.set(f"lock:{account}", "mine", nx=True, ex=30)
            client.get(f"balance:{account}")
            client.incr(f"balance:{account}")
            client.rpush("entries", account)
            client.delete(f"lock:{account}")

    def connecting_to_redis(account: int) -> None:
        with redis.Redis.from_url(store) as client:
            on_redis(client, account)

    return {
        "psycopg, threads": partial(_in_threads, connecting),
        "psycopg, threads, one row": partial(_in_threads, lambda _: connecting(0)),
        "psycopg, threads, kept connections": partial(
            _in_threads, lambda n: on_postgres(kept[n], n)
        ),
        "psycopg, tasks": in_tasks,
        "SQLAlchemy, threads, kept connections": partial(
            _in_threads, _sqlalchemy_client(database, transfers)
        ),
        "Django, threads": partial(_in_threads, _django_client(database, transfers)),
        "redis-py, threads": partial(_in_threads, connecting_to_redis),
        "redis-py, threads, kept connections": partial(_in_threads, partial(on_redis, shared)),
    }


def _alone(program: Callable[[], Any]) -> None:
    if asyncio.iscoroutine(result := program()):
        asyncio.run(result)


def _traced(program: Callable[[], Any]) -> None:
    threading.settrace(lambda *_: None)
    _alone(program)
    threading.settrace(None)


def _scheduled(program: Callable[[], Any], *, preemptive: bool = True) -> None:
    chooser = DelayChooser(Schedule())
    ran = run(as_program(program), chooser, patience=math.inf, limit=60, preemptive=preemptive)
    if ran.ending is not None:
        raise SystemExit(ran.ending.text)


def _milliseconds(work: Callable[[], None], runs: int) -> float:
    """The mean real time of a run, since the server's work counts too."""
    work()
    began = time.perf_counter()
    for _ in range(runs):
        work()
    return (time.perf_counter() - began) / runs * 1000


def _round(program: Callable[[], Any], runs: int) -> tuple[float, ...]:
    alone = _milliseconds(partial(_alone, program), runs)
    traced = _milliseconds(partial(_traced, program), runs)
    with intercepting():
        scheduled = _milliseconds(partial(_scheduled, program), runs)
        untraced = _milliseconds(partial(_scheduled, program, preemptive=False), runs)
    return alone, scheduled, traced, untraced


def main() -> None:
    """Print a row for each workload, with the medians of alternating rounds."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("words", nargs="*", help="only the workloads whose names have all these")
    parser.add_argument("--rounds", type=int, default=5, help="rounds of each kind")
    parser.add_argument("--runs", type=int, default=30, help="runs in a round")
    parser.add_argument("--transfers", type=int, default=5, help="transfers of each client")
    given = parser.parse_args()
    print("| workload | alone | scheduled | ratio | alone, traced | scheduled, untraced |")
    print("| --- " * 6 + "|")
    for name, program in programs(given.transfers).items():
        if not all(word in name for word in given.words):
            continue
        rounds = [_round(program, given.runs) for _ in range(given.rounds)]
        alone, scheduled, traced, untraced = map(statistics.median, zip(*rounds, strict=True))
        print(
            f"| {name} | {alone:.1f} ms | {scheduled:.1f} ms | {scheduled / alone:.2f} "
            f"| {traced:.1f} ms | {untraced:.1f} ms |",
            flush=True,
        )


if __name__ == "__main__":
    main()
