"""Databases from `postgres_url` and `redis_url`."""

import pytest

from quorate.tests.harness.servers.fixtures import scheduled

psycopg = pytest.importorskip("psycopg")
pytestmark = pytest.mark.usefixtures("intercepted")


def test_each_run_finds_the_first_state(database, redis_database):
    url = database("CREATE TABLE a (id serial, n int); INSERT INTO a (n) VALUES (5)")

    def program():
        with psycopg.connect(url) as link:
            link.execute("INSERT INTO a (n) VALUES (6)")
            return link.execute("TABLE a").fetchall()

    assert scheduled(program) == scheduled(program) == [(1, 5), (2, 6)]
