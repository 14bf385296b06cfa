"""Right code that the relay's own statements could disturb, on each release."""

import asyncio
import time

import pytest

from quorate.harness.event_loop.scheduler import AbortKind, unscheduled
from quorate.harness.servers.postgres import waits
from quorate.tests.harness.servers.fixtures import scheduled, scheduled_run
from quorate.tests.harness.servers.postgres.scripts import connect, perform, play, psycopg, seconds
from quorate.tests.harness.servers.postgres.twin import SCHEMA, asyncpg

PARALLEL = [
    f"SET {name} = 0"
    for name in ("parallel_setup_cost", "parallel_tuple_cost", "min_parallel_table_scan_size")
]
SHORT = "SET statement_timeout = '5s'"
MORE = """
CREATE TABLE calm (n int);
CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NOTIFY news; RETURN NULL; END';
CREATE TRIGGER tell AFTER UPDATE ON calm EXECUTE FUNCTION tell();
CREATE FUNCTION shout(channel text) RETURNS void LANGUAGE plpgsql
    AS $$ BEGIN EXECUTE 'NOTIFY ' || channel; END $$;
CREATE FUNCTION drain() RETURNS void BEGIN ATOMIC SELECT pg_sleep(0); DELETE FROM calm; END;
"""


@pytest.fixture
def url(superuser, database_on, intercepted):
    return database_on(superuser, SCHEMA + MORE)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "expected"),
    [
        (["BEGIN", "TRUNCATE journal", "SELECT abs(-1)"], (1, 0)),
        (["BEGIN", "TRUNCATE journal", "SELECT entries()"], (0, 0)),
        ([*PARALLEL, "SELECT count(*) FROM items WHERE is_past(made)"], (2, 0)),
        (["COPY journal FROM 'absent'"], ("58P01", 0)),
        (["SET lock_timeout = 2147483647", "SHOW lock_timeout"], ("2147483647ms", 0)),
        (["SET lock_timeout = '15d'", "SHOW lock_timeout"], ("15d", 0)),
        ([SHORT, "SELECT current_setting(lower('STATEMENT_' || 'TIMEOUT'))"], ("5s", 0)),
        ([SHORT, "SELECT pg_sleep(3); SELECT pg_sleep(3)"], ("", 6)),
        ([SHORT, "SELECT pg_sleep(3); SELECT pg_sleep(3), pg_sleep(3)"], ("57014", 8)),
        (["SET standard_conforming_strings = off", r"SELECT '\' now()\\'"], ("' now()\\", 0)),
        (["BEGIN", "COMMIT AND CHAIN", "DELETE FROM items", "ROLLBACK", "TABLE due"], (1, 0)),
    ],
)
def test_a_script_gets_the_answer_of_a_plain_server(url, script, expected):
    assert play(url, script) == [expected]


def test_a_timeout_that_two_statements_may_have_shared_is_named(url):
    holder = ["BEGIN", "LOCK calm", 9]
    script = [1, SHORT, "SELECT pg_sleep(3); TABLE calm"]
    assert play(url, holder, script, doubt="had to share")[1] == ("57014", 6)


def test_a_parsed_body_is_read_without_its_text(url):
    play(url, ["SELECT drain()"], doubt="pg_sleep() within a function")


def test_the_name_of_a_timeout_may_be_a_parameter(url):
    def program():
        with psycopg.connect(url) as connection:
            connection.execute(SHORT)
            return connection.execute("SELECT current_setting(%s)", [SHORT.split()[1]]).fetchone()

    assert scheduled(program) == ("5s",)


def test_a_setting_that_a_trigger_has_defined_ends_with_its_connection(url):
    for _ in range(3):
        script = ["SELECT current_setting('shop.touched', true)"]
        assert play(url, script) == [(None, 0)]
        play(url, ["DELETE FROM items"])


@pytest.mark.parametrize("sql", ["UPDATE calm SET n = 1", "SELECT shout('news')"])
def test_a_notification_needs_no_write(url, sql):
    async def program():
        async with await connect(url) as connection:
            await connection.execute("LISTEN news")
            sender = asyncio.create_task(perform(url, [2, sql]))
            heard = [seconds() async for _ in connection.notifies(timeout=9)]
        await sender
        return heard

    assert scheduled(program) == [2]


def test_a_statement_after_a_parse_is_the_first_of_its_pipeline(url):
    async def program():
        connection = await asyncpg.connect(url)
        await connection.fetch("REINDEX TABLE CONCURRENTLY items")
        await connection.fetch("CALL settle(1)")
        await connection.copy_records_to_table("calm", records=[(1,), (2,)])
        await connection.close()
        return await perform(url, ["SELECT count(*) FROM calm"])

    assert scheduled(program) == (2, 0)


def test_time_goes_on_after_a_rollback_within_a_pipeline(url):
    def program():
        with psycopg.connect(url, autocommit=True) as connection:
            connection.execute("BEGIN; SELECT now(); SAVEPOINT a")
            with pytest.raises(psycopg.DataError):
                connection.execute("SELECT 1 / 0")
            time.sleep(60)
            with connection.pipeline():
                connection.execute("ROLLBACK TO a")
                age = connection.execute("SELECT statement_timestamp() - now()")
            return round(age.fetchone()[0].total_seconds())

    assert scheduled(program) == 60


@pytest.mark.skipif(psycopg.pq.version() < 160000, reason="libpq has no require_auth")
def test_a_client_may_forbid_clear_passwords(url):
    assert play(url, ["SELECT 1"], require_auth="md5,scram-sha-256") == [(1, 0)]


@pytest.mark.skipif(psycopg.pq.version() < 180000, reason="libpq speaks only protocol 3.0")
def test_the_server_chooses_the_version_of_the_protocol(url):
    def version():
        with psycopg.connect(url, max_protocol_version="3.2") as connection:
            return connection.pgconn.full_protocol_version

    assert scheduled(version) == version()


@pytest.mark.slow
def test_the_monitor_outlasts_an_idle_session_timeout(superuser, intercepted):
    def program():
        options = {"user": "brief", "password": "briefly", "options": "-c idle_session_timeout=0"}
        with psycopg.connect(superuser, autocommit=True, **options) as connection:
            connection.execute("SELECT pg_sleep(1)")
            with unscheduled():
                time.sleep(1.2)
            connection.execute("SELECT pg_sleep(1)")
        return seconds()

    with psycopg.connect(superuser) as admin:
        admin.execute("CREATE ROLE brief LOGIN PASSWORD 'briefly'")
        admin.execute("ALTER ROLE brief SET idle_session_timeout = '1s'")
    assert scheduled(program) == 2


def test_a_wait_for_a_pinned_page_is_refused_with_its_reason(url, monkeypatch):
    async def program():
        reader = ["BEGIN", "DECLARE c CURSOR FOR TABLE calm", "FETCH c", 9]
        await perform(url, ["INSERT INTO calm VALUES (1), (2)"])
        await asyncio.gather(perform(url, reader), perform(url, [1, "VACUUM FREEZE calm"]))

    monkeypatch.setattr(waits, "STALL", 0.1)
    ending = scheduled_run(program).ending
    assert (ending.kind, "an open cursor" in ending.text) == (AbortKind.ESCAPED, True)
