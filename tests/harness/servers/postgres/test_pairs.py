"""For pairs of transactions, delays reach exactly the outcomes that a plain script does."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from random import Random

import pytest

from quorate.harness.event_loop.schedule import LATE, Schedule, ScheduleDecision
from quorate.harness.event_loop.scheduler import DelayChooser
from quorate.tests.depth import by_depth
from quorate.tests.harness.servers.fixtures import scheduled
from quorate.tests.harness.servers.postgres.scripts import FIRST, SECOND, connect, psycopg

plain_orders = pytest.importorskip("quorate.tests.harness.servers.postgres.plain_orders")

LEVELS = "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"
READ = "SELECT n FROM t WHERE id = 1"
ALL = "SELECT n FROM t ORDER BY id"
INSERT = "INSERT INTO t VALUES (3, 5)"
UPSERT = f"{INSERT} ON CONFLICT (id) DO UPDATE SET n = t.n * 2 RETURNING n"
TAKE = f"{ALL} LIMIT 1 FOR UPDATE SKIP LOCKED"
ADVISORY = "SELECT 1 FROM pg_advisory_xact_lock(1)"
CLASSIC = {
    "lost update": ([READ, "UPDATE t SET n = 1"], [READ, "UPDATE t SET n = 2"]),
    "read skew": ([READ, "SELECT n FROM t WHERE id = 2"], [FIRST, SECOND]),
    "intermediate read": ([FIRST, FIRST], [READ, READ]),
    "aborted read": ([FIRST, "SELECT 1 / 0"], [READ, FIRST]),
    "phantom": ([ALL, ALL], [INSERT]),
    "write skew": ([ALL, FIRST], [ALL, SECOND]),
    "predicate": (["UPDATE t SET n = n + 1"], ["DELETE FROM t WHERE n = 0", ALL]),
    "for update": ([f"{READ} FOR UPDATE", FIRST],) * 2,
    "for share": ([f"{READ} FOR SHARE", FIRST],) * 2,
    "nowait": ([FIRST], [f"{READ} FOR UPDATE NOWAIT"]),
    "skip locked": ([TAKE, FIRST], [TAKE, SECOND]),
    "unique": ([INSERT], [f"{INSERT} ON CONFLICT DO NOTHING", ALL]),
    "upsert": ([UPSERT], [UPSERT]),
    "advisory": ([ADVISORY, FIRST], [ADVISORY, READ]),
    "table lock": (["LOCK t IN SHARE MODE", ALL], [FIRST]),
    "deadlock": ([FIRST, SECOND], [SECOND, FIRST]),
}


def generated(seed):
    known = {sql for pair in CLASSIC.values() for statements in pair for sql in statements}
    # An upgrade of a table lock fails at once, which the plain script would take for its own delay.
    choices = sorted(sql for sql in known if not sql.startswith("LOCK"))
    random = Random(seed)
    return random.choices(choices, k=2), random.choices(choices, k=2)


PAIRS = CLASSIC | {f"generated {seed}": generated(seed) for seed in range(14)}


class Delaying(DelayChooser):
    """Delays the requests with given numbers, each until after those that were delayed before."""

    def __init__(self, delayed):
        super().__init__(Schedule())
        self.delayed = delayed
        self.requests = 0
        self.is_on = True

    def event(self, event):
        if not self.is_on or "PostgreSQL" not in event.text or "answer" in event.text:
            return None
        self.requests += 1
        if self.requests in self.delayed:
            return ScheduleDecision(event.key, LATE, 0.01 + 0.002 * self.requests)
        return None


def result_of(cursor, rows):
    return tuple(row[0] for row in rows) if cursor.description else cursor.statusmessage


def with_threads(url, level, pair, chooser):
    def transaction(statements):
        with psycopg.connect(url, autocommit=True) as connection:
            connection.execute(f"BEGIN ISOLATION LEVEL {level}")
            for sql in statements:
                try:
                    cursor = connection.execute(sql)
                    yield result_of(cursor, cursor)
                except psycopg.Error as error:
                    yield error.sqlstate

    with ThreadPoolExecutor(2) as pool:
        results = [*pool.map(tuple, map(transaction, pair))]
    return *results, final_state(url, chooser)


async def with_tasks(url, level, pair, chooser):
    async def transaction(statements):
        results = []
        async with await connect(url) as connection:
            await connection.execute(f"BEGIN ISOLATION LEVEL {level}")
            for sql in statements:
                try:
                    cursor = await connection.execute(sql)
                    results.append(
                        result_of(cursor, cursor.description and await cursor.fetchall())
                    )
                except psycopg.Error as error:
                    results.append(error.sqlstate)
        return tuple(results)

    return *await asyncio.gather(*map(transaction, pair)), final_state(url, chooser)


def final_state(url, chooser):
    chooser.is_on = False
    with psycopg.connect(url, autocommit=True) as connection:
        return tuple(connection.execute(plain_orders.STATE))


def scheduled_outcomes(program):
    """The outcome of each choice of requests to delay."""
    choices = [[0]]
    for delayed in choices:
        chooser = Delaying(delayed)
        yield scheduled(partial(program, chooser), chooser)
        choices += [[*delayed, later + 1] for later in range(delayed[-1], chooser.requests)]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "level"),
    by_depth(
        [("upsert", LEVELS[2])],
        [(name, level) for name in PAIRS for level in LEVELS],
    ),
)
def test_the_outcomes_are_those_of_a_plain_script(
    database, intercepted, record_property, name, level
):
    url = database(f"CREATE TABLE t (id int PRIMARY KEY, n int); {plain_orders.RESET}")
    pair = [[*statements, "COMMIT"] for statements in PAIRS[name]]
    expected = plain_orders.outcomes(url, level, pair)
    for program in (with_threads, with_tasks):
        found = [*scheduled_outcomes(partial(program, url, level, pair))]
        assert set(found) == set(expected), program.__name__
        record_property(program.__name__, (len(expected), len(found), len(set(found))))
