"""One server of each kind for a process of tests, and a way to run a program on them."""

import functools
import inspect
import shutil

import pytest

from quorate.checkers.code.interleaving.running import run
from quorate.harness import postgres_url, redis_url
from quorate.harness.event_loop.intercepting import intercepting
from quorate.harness.event_loop.schedule import Schedule
from quorate.harness.event_loop.scheduler import DelayChooser
from quorate.harness.event_loop.threaded.threads import as_program
from quorate.harness.servers.setup import throwaway
from quorate.harness.servers.setup.cluster import claimed_throwaway
from quorate.support.errors import UsageError
from quorate.support.keeper import kept


@functools.cache
def _started(server, key=None):
    try:
        return kept(server, key=key)
    except UsageError as error:
        if _is_installed(server):  # Then it is a fault that it has not started.
            raise
        pytest.skip(str(error))


def _is_installed(server):
    if server is claimed_throwaway:
        return throwaway.postgres_programs() is not None
    return shutil.which("redis-server") is not None


@pytest.fixture(scope="session")
def postgres():
    """The URL of a superuser of a PostgreSQL that nothing resets."""
    return _started(claimed_throwaway)[0]


@pytest.fixture(scope="session")
def redis_server():
    """The URL of a Redis that nothing resets."""
    return _started(throwaway.redis_server, "never reset")


@pytest.fixture(scope="session")
def database(tmp_path_factory):
    """Turns SQL into the URL of a database that each scheduled run finds in that state."""
    _started(claimed_throwaway)

    @functools.cache
    def with_schema(sql=""):
        schema = tmp_path_factory.mktemp("schema") / "schema.sql"
        schema.write_text(sql)
        return postgres_url(schema=schema)

    return with_schema


@pytest.fixture(scope="session")
def redis_database():
    """The URL of a Redis that each scheduled run finds empty."""
    _started(throwaway.redis_server)
    return redis_url()


@pytest.fixture(scope="module")
def intercepted():
    """Needed by `scheduled_run` and `scheduled`. The drivers have to be imported before."""
    with intercepting():
        yield


def scheduled_run(program, chooser=None, **options):
    """Run a plain or an async function once on the scheduled loop, in this process."""
    chooser = chooser or DelayChooser(Schedule())
    return run(as_program(program), chooser, **({"patience": 100_000, "limit": 60} | options))


def scheduled(program, chooser=None):
    """The result of a function in a scheduled run, which has to end well."""
    results = []

    def plain():
        results.append(program())

    async def awaiting():
        results.append(await program())

    found = scheduled_run(awaiting if inspect.iscoroutinefunction(program) else plain, chooser)
    assert found.ending is None, found.ending
    return results[0]
