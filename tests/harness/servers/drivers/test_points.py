"""The points that a threaded run keeps around its round trips, and those that it is spared."""

import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest

from quorate.harness.event_loop.schedule import LATE, Schedule, ScheduleDecision
from quorate.harness.event_loop.scheduler import DelayChooser
from quorate.harness.event_loop.threaded.threads import local
from quorate.tests.depth import by_depth
from quorate.tests.harness.servers.fixtures import scheduled

psycopg = pytest.importorskip("psycopg")
redis = pytest.importorskip("redis")

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("intercepted")]


def in_a_thread(function):
    def program():
        with ThreadPoolExecutor(1) as pool:
            return pool.submit(function).result()

    return scheduled(program)


def points_in(function):
    before = local.threads.points
    function()
    return local.threads.points - before


def test_the_locks_of_a_pool_are_no_points(redis_database):
    def client():
        with redis.Redis.from_url(redis_database) as store:
            store.get("key")
            return points_in(lambda: store.get("key"))

    assert in_a_thread(client) == 0


@pytest.mark.parametrize("sql", ["SELECT 1", "SELECT 1 / 0"])
def test_a_line_is_still_a_point_after_a_round_trip(database, sql):
    url = database()

    def client():
        shared = {}
        with psycopg.connect(url) as connection:
            with suppress(psycopg.DataError):
                connection.execute(sql)
            before = local.threads.points
            shared["key"] = 1
            return local.threads.points - before

    assert in_a_thread(client) == 1


def test_a_thread_can_come_between_two_statements_on_a_shared_connection(database):
    url = database("CREATE SEQUENCE numbers")

    class Preempting(DelayChooser):
        def point(self, key, is_main, /):
            return None if is_main else ScheduleDecision(key, LATE, 0.001)

    def program():
        def draw():
            return connection.execute("SELECT nextval('numbers')").fetchone()[0]

        with psycopg.connect(url) as connection, ThreadPoolExecutor(2) as pool:
            return sorted(pool.map(lambda _: (draw(), draw()), range(2)))

    assert scheduled(program) == [(1, 2), (3, 4)]
    assert scheduled(program, Preempting(Schedule())) == [(1, 3), (2, 4)]


@pytest.mark.parametrize(("word", "rows"), [by_depth(("Django", 1), (",", 8))])
@pytest.mark.usefixtures("database", "redis_database")
def test_the_benchmark_prints_a_row_for_each_workload(word, rows):
    pytest.importorskip("django")
    pytest.importorskip("sqlalchemy")
    command = [sys.executable, "-m", "quorate.benchmarks.scheduling.servers"]
    sizes = ["--rounds=1", "--runs=1", "--transfers=1"]
    printed = subprocess.check_output([*command, word, *sizes], text=True, timeout=300)
    assert printed.count(" ms |\n") == rows
