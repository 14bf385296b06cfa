"""Generated statements get the same answers through the relay as from the plain server."""

from urllib.parse import urlsplit

import pytest

from quorate.tests.depth import by_depth
from quorate.tests.harness.servers.fixtures import scheduled
from quorate.tests.harness.servers.postgres import twin
from quorate.tests.harness.servers.postgres.twin import psycopg

pytestmark = pytest.mark.usefixtures("intercepted")


def plain_database(server):
    """A database with the schema as it is written, which Quorate has never seen."""
    with psycopg.connect(server, autocommit=True) as connection:
        connection.execute("DROP DATABASE IF EXISTS plain_twin WITH (FORCE)")
        connection.execute("CREATE DATABASE plain_twin")
    url = urlsplit(server)._replace(path="plain_twin").geturl()
    with psycopg.connect(url) as connection:
        connection.execute(twin.SCHEMA)
    return url


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(2, 40)))
@pytest.mark.parametrize("driver", twin.DRIVERS)
def test_the_answers_are_those_of_the_plain_server(owner, database_on, driver, seed):
    steps = twin.steps_of(f"{driver} {seed}", 80)
    expected = twin.answers(driver, plain_database(owner), steps)
    url = database_on(owner, twin.SCHEMA)
    found = scheduled(lambda: twin.answers(driver, url, steps))
    for at, (relayed, plain) in enumerate(zip(found, expected, strict=True)):
        assert relayed == plain, str((steps[max(at - 2, 0) : at + 1], relayed, plain))
