"""Connections that outlive a run, and the calls of drivers that would block in C."""

import asyncio
import gc
import io
import os
import select
import socket
import tempfile
import threading
import time
from contextlib import closing
from functools import cache

import pytest

from quorate.harness import Host
from quorate.harness.event_loop.real_sockets import _watching
from quorate.harness.event_loop.scheduler import AbortKind, here
from quorate.harness.outside import OutsideRecord, recording
from quorate.support.omissions import OmissionKind
from quorate.tests.harness.servers.drivers.stacks import SCHEMA, django_model
from quorate.tests.harness.servers.fixtures import scheduled, scheduled_run

pytestmark = pytest.mark.usefixtures("intercepted")
SPEND = "UPDATE wallet SET n = n - 1 RETURNING n"


@pytest.fixture
def url(database):
    return database(SCHEMA)


@pytest.fixture(params=["psycopg", "psycopg2"])
def driver(request):
    return pytest.importorskip(request.param)


def value(connection, sql):
    with connection.cursor() as cursor:
        cursor.execute(sql)
        return cursor.description and cursor.fetchone()[0]


@pytest.mark.slow
@pytest.mark.parametrize("is_lazy", [False, True])
def test_a_global_connection_is_new_in_each_run_and_keeps_its_settings(driver, url, is_lazy):
    @cache
    def connection():
        made = driver.connect(url)
        value(made, "SET work_mem = '77MB'")
        made.commit()
        value(made, "SET work_mem = '88MB'")
        made.rollback()
        return made

    def program():
        first = value(connection(), SPEND)
        connection().commit()
        return first, value(connection(), SPEND), value(connection(), "SHOW work_mem")

    if not is_lazy:
        connection()
    assert [scheduled(program) for _ in range(3)] == [(1, 0, "77MB")] * 3
    assert is_lazy or value(connection(), "SELECT n FROM wallet") == 2
    connection().close()


def test_a_setting_that_cannot_be_copied_whole_is_named(url):
    @cache
    def connection():
        made = pytest.importorskip("psycopg").connect(url, autocommit=True)
        made.execute("SELECT set_config('a.b', %s, false)", ["c" * 100])
        return made

    with recording() as record:
        for _ in range(2):
            scheduled(lambda: value(connection(), SPEND))
    assert [doubt.kind for doubt in record.doubts()] == [OmissionKind.UNCONTROLLED_SERVER]


@pytest.mark.slow
def test_a_global_connection_keeps_the_setting_that_a_policy_reads(driver, database):
    url = database(f"{SCHEMA}; CREATE POLICY own ON wallet USING (current_setting('a.b') = 'c')")
    with closing(driver.connect(url)) as connection:
        value(connection, "SET a.b = 'c'")
        assert (
            scheduled(lambda: (value(connection, SPEND), value(connection, "SHOW a.b"))[1]) == "c"
        )
        assert value(connection, "SELECT n FROM wallet") == 2


@pytest.mark.slow
@pytest.mark.parametrize(
    ("sql", "expected"),
    [
        ("SELECT tenant()", "c"),
        ("SET a.other = 'e'; SHOW a.other", "e"),
        ("SELECT current_setting('a.other', true)", None),
    ],
)
def test_a_custom_setting_is_copied_or_named(driver, database, sql, expected):
    def program():
        return [value(connection, part) for part in sql.split(";")][-1]

    url = database("CREATE FUNCTION tenant() RETURNS text RETURN current_setting('a.b')")
    with closing(driver.connect(url)) as connection, recording() as record:
        value(connection, "SET a.b = 'c'; SET a.other = 'd'")
        assert scheduled(program) == expected
    kinds = [doubt.kind for doubt in record.doubts()]
    assert kinds == ([] if expected else [OmissionKind.UNCONTROLLED_SERVER])


def test_a_global_connection_is_new_after_a_crash(driver, url):
    async def program():
        with Host("wallet"):
            value(connection, SPEND)
        Host("wallet").crash()
        return value(connection, SPEND)

    with closing(driver.connect(url)) as connection:
        assert scheduled(program) == 1


def test_a_connection_with_uncommitted_changes_is_left_as_it_is(driver, url):
    with closing(driver.connect(url)) as connection, recording() as record:
        value(connection, SPEND)
        assert scheduled(lambda: value(connection, SPEND)) == 0
    assert OmissionKind.UNCONTROLLED_SERVER in [doubt.kind for doubt in record.doubts()]


def test_a_connection_that_the_program_closes_stays_closed(driver, url):
    def program():
        connection.close()
        with pytest.raises(driver.Error):
            value(connection, SPEND)

    with closing(driver.connect(url)) as connection:
        scheduled(program)
        assert not connection.closed


def test_an_older_connection_that_is_not_used_is_not_named(driver, url):
    record = OutsideRecord()
    gaps = [os.open(os.devnull, os.O_RDONLY) for _ in range(5)]
    with closing(driver.connect(url)):
        for gap in gaps:
            os.close(gap)
        with _watching(record):
            for filled in [os.open(os.devnull, os.O_RDONLY) for _ in gaps]:
                os.close(filled)
    assert not record.servers


def test_threads_share_a_connection(driver, url):
    def program():
        with closing(driver.connect(url)) as connection:
            other = threading.Thread(target=value, args=(connection, "SELECT pg_sleep(2)"))
            other.start()
            time.sleep(1)
            return value(connection, SPEND)

    assert scheduled(program) == 1


def test_another_thread_cancels_a_statement_that_waits(driver, url):
    def program():
        with closing(driver.connect(url)) as holder, closing(driver.connect(url)) as waiter:
            value(holder, SPEND)
            threading.Timer(5, waiter.cancel).start()
            with pytest.raises(driver.errors.QueryCanceled):
                value(waiter, SPEND)

    scheduled(program)


@pytest.mark.parametrize("name", ["psycopg", "asyncpg"])
def test_a_time_out_cancels_a_statement_that_waits(name, url):
    module = pytest.importorskip(name)
    connect = getattr(module, "AsyncConnection", module).connect

    async def program():
        holder, waiter = [await connect(url) for _ in range(2)]
        await holder.execute("SELECT pg_advisory_lock(1)")
        with pytest.raises(TimeoutError):
            await asyncio.wait_for(waiter.execute("SELECT pg_advisory_lock(1)"), 5)
        await waiter.execute("ROLLBACK")
        await asyncio.gather(holder.close(), waiter.close())

    scheduled(program)


def test_psycopg_has_pipelines_copy_and_notifications(url):
    psycopg = pytest.importorskip("psycopg")

    def write():
        with psycopg.connect(url) as connection:
            with connection.cursor().copy("COPY wallet FROM STDIN") as copy:
                copy.write_row((2, 5))
            with connection.pipeline():
                connection.execute(SPEND)
                connection.execute("SELECT pg_notify('sums', sum(n)::text) FROM wallet")

    def program():
        with psycopg.connect(url, autocommit=True) as listener:
            listener.execute("LISTEN sums")
            threading.Timer(1, write).start()
            return next(listener.notifies()).payload

    assert scheduled(program) == "5"


def test_psycopg2_copies_much_after_waiting_for_a_lock(url):
    psycopg2 = pytest.importorskip("psycopg2")
    rows = "".join(f"{n}\t{'x' * 1000}\n" for n in range(900))

    def program():
        holder, copier = (psycopg2.connect(url) for _ in range(2))
        value(holder, "LOCK wallet")
        threading.Timer(5, holder.commit).start()
        copier.cursor().copy_from(io.StringIO("2\t2\n"), "wallet")
        value(copier, "CREATE TEMP TABLE wide (n int, t text)")
        copier.cursor().copy_from(io.StringIO(rows), "wide")
        copier.cursor().copy_expert("COPY wide TO STDOUT", read := io.StringIO())
        return read.getvalue() == rows

    assert scheduled(program)


@pytest.mark.parametrize("on_loop", [False, True])
def test_psycopg2_listens_in_its_async_mode(url, on_loop):
    psycopg2 = pytest.importorskip("psycopg2")
    wait = pytest.importorskip("psycopg2.extras").wait_select

    async def program():
        wait(listener := psycopg2.connect(url, async_=True))
        cursor = listener.cursor()
        cursor.execute("LISTEN news")
        wait(listener)
        threading.Timer(5, value, (psycopg2.connect(url), "NOTIFY news; COMMIT")).start()
        if on_loop:
            asyncio.get_running_loop().add_reader(listener, listener.poll)
            await asyncio.sleep(6)
        else:
            select.select([listener], [], [])
            listener.poll()
        return len(listener.notifies)

    assert scheduled(program) == 1


def test_the_parameters_of_a_connection_open_another(driver, url):
    def parameters():
        with closing(driver.connect(url)) as first:
            return (getattr(first, "dsn", None) or first.info.dsn), first.info.password

    def use():
        with closing(driver.connect(dsn, password=password)) as second:
            return value(second, SPEND)

    dsn, password = scheduled(parameters)
    assert scheduled(use) == use() == 1


@pytest.mark.slow
def test_runs_leave_no_descriptor_even_under_a_long_folder(driver, url, tmp_path, monkeypatch):
    def descriptors_after_run():
        scheduled(lambda: driver.connect(url).close())
        gc.collect()
        return len(os.listdir("/dev/fd"))

    (folder := tmp_path / ("x" * 120)).mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(folder))
    assert descriptors_after_run() >= descriptors_after_run()


def test_a_server_is_reached_by_a_name_that_is_not_loopbacks(postgres, monkeypatch):
    asyncpg = pytest.importorskip("asyncpg")
    resolve = socket.getaddrinfo

    def on_loopback(host, *args, **options):
        return resolve(host if here.scheduler else "127.0.0.1", *args, **options)

    monkeypatch.setattr(socket, "getaddrinfo", on_loopback)

    async def program():
        connection = await asyncpg.connect(postgres.replace("127.0.0.1", "database.invalid"))
        try:
            return await connection.fetchval("SELECT 1")
        finally:
            await connection.close()

    assert scheduled(program) == 1


@pytest.mark.filterwarnings("ignore::ResourceWarning")
def test_a_pool_of_asyncpg_from_an_earlier_run_gets_a_remedy(url):
    asyncpg = pytest.importorskip("asyncpg")

    async def opening():
        return await asyncpg.create_pool(url, min_size=0)

    pool = scheduled(opening)
    ending = scheduled_run(lambda: pool.fetchval(SPEND)).ending
    assert ending.kind is AbortKind.ESCAPED
    assert "open it within the test" in ending.text


@pytest.mark.parametrize("module", ["redis", "redis.asyncio"])
def test_a_global_client_of_redis_serves_each_run(module, redis_database):
    client = pytest.importorskip(module).from_url(redis_database)
    if module == "redis":
        client.ping()

    async def program():
        count = client.incr("runs")
        return count if module == "redis" else await count

    assert scheduled(program) == scheduled(program) == 1
    if module == "redis":
        client.close()


@pytest.mark.slow
def test_a_pool_of_fakeredis_is_left_as_it_is():
    client = pytest.importorskip("fakeredis").FakeRedis()
    client.client_setname("older")
    assert scheduled(client.client_getname) == client.client_getname()


def test_django_still_guards_the_programs_coroutines(url):
    wallets = django_model(url).objects

    async def program():
        with pytest.raises(pytest.importorskip("django.core.exceptions").SynchronousOnlyOperation):
            wallets.count()
        return await wallets.aget_or_create(id=2, n=0)

    assert scheduled(program)[1] is scheduled(program)[1] is True


def test_a_run_within_a_transaction_of_django_gets_a_remedy(url):
    wallets = django_model(url).objects
    with pytest.importorskip("django.db.transaction").atomic():
        assert "transaction=True" in scheduled_run(wallets.count).ending.text
