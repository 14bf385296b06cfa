"""PostgreSQL's time and chance follow the run, and the rest is named."""

import asyncio
import time
from datetime import UTC, datetime, timedelta
from urllib.parse import urlsplit

import pytest

from quorate.harness import outside
from quorate.harness.event_loop.schedule import Schedule
from quorate.harness.event_loop.scheduler import DelayChooser
from quorate.support.omissions import OmissionKind, Variant
from quorate.tests.harness.servers.fixtures import scheduled

psycopg = pytest.importorskip("psycopg")
asyncpg = pytest.importorskip("asyncpg")
pytestmark = pytest.mark.usefixtures("intercepted")

THEN = datetime(2001, 6, 15, 12, tzinfo=UTC)
SCHEMA = """
CREATE DOMAIN stamp AS timestamptz DEFAULT now();
CREATE TABLE jobs (
    id serial, token uuid DEFAULT gen_random_uuid(), run_at timestamptz DEFAULT CURRENT_TIMESTAMP,
    touched timestamptz, typed stamp, sent timestamptz
);
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql
    AS 'BEGIN NEW.touched := now(); RETURN NEW; END';
CREATE TRIGGER touch BEFORE INSERT ON jobs FOR EACH ROW EXECUTE FUNCTION touch();
CREATE TABLE leases (until timestamptz CHECK (until > now()));
CREATE VIEW present WITH (security_barrier) AS SELECT now();
CREATE FUNCTION inner_time() RETURNS timestamptz LANGUAGE sql AS 'SELECT statement_timestamp()';
CREATE FUNCTION outer_time() RETURNS timestamptz LANGUAGE sql AS 'SELECT inner_time()';
CREATE FUNCTION dynamic() RETURNS void LANGUAGE plpgsql AS $$BEGIN EXECUTE 'SELECT now()'; END$$;
CREATE PROCEDURE retry() LANGUAGE plpgsql
    AS 'BEGIN ROLLBACK; INSERT INTO jobs DEFAULT VALUES; END';
CREATE TABLE seeded AS SELECT now() AS made, timestamptz '2000-01-01' AS fixed;
"""


@pytest.fixture(scope="module")
def own(database):
    return database(SCHEMA)


@pytest.fixture(scope="module")
def kept(postgres):
    with psycopg.connect(postgres, autocommit=True) as admin:
        admin.execute("DROP DATABASE IF EXISTS kept_clock WITH (FORCE)")
        admin.execute("CREATE DATABASE kept_clock")
    url = urlsplit(postgres)._replace(path="kept_clock").geturl()
    with psycopg.connect(url) as connection:
        connection.execute(SCHEMA)
    return url


def back_then(program, seed=0):
    return scheduled(program, DelayChooser(Schedule(seed=seed, wall=int(THEN.timestamp()))))


def on(url, work, seed=0):
    def program():
        with psycopg.connect(url, autocommit=True) as connection:
            return work(connection)

    return back_then(program, seed)


def value(connection, sql, *parameters):
    return connection.execute(sql, parameters or None).fetchone()[0]


def seconds(moment):
    return round((moment - THEN).total_seconds())


@pytest.mark.slow
@pytest.mark.parametrize(
    "sql",
    [
        "SELECT now()",
        "SELECT pg_catalog . NOW ( /* ) */ )",
        "SELECT CURRENT_TIMESTAMP(3)",
        "SELECT localtimestamp::timestamptz",
        "SELECT current_date + current_time",
        "SELECT (current_date + localtime(2))::timestamptz",
        "SELECT transaction_timestamp() GROUP BY transaction_timestamp()",
        "SELECT STATEMENT_TIMESTAMP() AS current_date",
        "SELECT clock_timestamp()",
        "SELECT * FROM now()",
        "SELECT * FROM present",
        "SELECT outer_time()",
        "INSERT INTO jobs DEFAULT VALUES RETURNING run_at",
        "INSERT INTO jobs DEFAULT VALUES RETURNING touched",
        "INSERT INTO jobs DEFAULT VALUES RETURNING typed",
        "INSERT INTO leases VALUES (now() + '1 ms') RETURNING until",
    ],
)
def test_the_time_is_that_of_the_run(own, sql):
    def work(connection):
        time.sleep(31)
        return value(connection, sql)

    assert seconds(on(own, work)) == 31


def test_names_types_and_strings_stay(kept):
    sql = """SELECT 'now()', $a$now()$a$, E'\\' now()', t.localtime, now(), now()::date,
        current_date, localtime(2), current_time, gen_random_uuid(), *
        FROM clock_timestamp(), now() AS n, (SELECT 1 AS "localtime") t"""

    def work(connection):
        cursor = connection.execute(sql)
        return [tuple(column) for column in cursor.description], cursor.fetchone()[:4]

    with psycopg.connect(kept) as plain:
        assert on(kept, work) == work(plain)


def test_outside_a_run_the_time_is_real(own):
    with psycopg.connect(own) as connection:
        assert value(connection, "SELECT now = now() FROM present")


def test_now_is_the_start_of_the_transaction(own):
    def work(connection):
        found = []
        for sql in (
            "BEGIN",
            "SAVEPOINT a",
            "ROLLBACK TO a",
            "COMMIT AND CHAIN",
            "END",
            "RESET ALL",
        ):
            connection.execute(sql)
            time.sleep(10)
            row = connection.execute("SELECT now(), statement_timestamp()").fetchone()
            found.append(tuple(map(seconds, row)))
        return found

    assert on(own, work) == [(0, 10), (0, 20), (0, 30), (30, 40), (50, 50), (60, 60)]


def test_both_clocks_are_one_and_never_stand_still(own):
    def work(connection):
        found = []
        for _ in range(8):  # The driver prepares a statement after five uses.
            found += datetime.now(UTC), value(connection, "SELECT now()")
            found.append(value(connection, "INSERT INTO jobs DEFAULT VALUES RETURNING run_at"))
            found += connection.execute("SELECT clock_timestamp(), clock_timestamp()").fetchone()
        return found

    found = on(own, work)
    assert found == sorted(set(found))


def test_no_snapshot_is_taken_early(own):
    def work(connection):
        connection.execute("BEGIN")
        connection.execute("LOCK TABLE jobs")
        connection.execute("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; SELECT now()")

    on(own, work)


def test_a_failed_pipeline_and_a_failed_transaction_roll_back(own):
    def pipeline(connection):
        with connection.pipeline():
            for sql in ("INSERT INTO jobs DEFAULT VALUES", "SELECT 1 / 0", "SELECT now()"):
                connection.execute(sql)

    def work(connection):
        with pytest.raises(psycopg.errors.DivisionByZero):
            pipeline(connection)
        with pytest.raises(psycopg.errors.DivisionByZero):
            connection.execute("BEGIN; SELECT 1 / 0")
        with pytest.raises(psycopg.errors.InFailedSqlTransaction):
            connection.execute("SELECT now()")
        connection.execute("ROLLBACK")
        return value(connection, "SELECT count(*) FROM jobs")

    assert on(own, work) == 0


@pytest.mark.parametrize("cache", [0, 100])
def test_asyncpg_gets_the_same_time(own, cache):
    async def program():
        connection = await asyncpg.connect(own, statement_cache_size=cache)
        found = []
        for _ in range(2):
            await asyncio.sleep(31)
            found.append(await connection.fetchval("SELECT now() + $1", timedelta(seconds=1)))
        await connection.copy_records_to_table("jobs", records=[(1,)], columns=["id"])
        async with connection.transaction():
            found += [row[0] async for row in connection.cursor("SELECT run_at FROM jobs")]
        await connection.close()
        return found

    assert [*map(seconds, back_then(program))] == [32, 63, 62]


def test_chance_follows_the_seed(own):
    def work(connection):
        sql = "INSERT INTO jobs (id) VALUES (1), (2) RETURNING token, gen_random_uuid(), random()"
        return [cell for _ in range(2) for row in connection.execute(sql) for cell in row]

    first = on(own, work)
    assert first == on(own, work)
    assert len({*first, *on(own, work, seed=1)}) == 24
    assert first[0].version == 4


DEFINING = """
CREATE TABLE later (made timestamptz DEFAULT now());
DO $$BEGIN ALTER TABLE later ADD too date DEFAULT current_date; END$$;
CREATE VIEW later_view AS SELECT now();
CREATE RULE later AS ON DELETE TO later DO (SELECT 1; SELECT now());
CREATE FUNCTION later() RETURNS timestamptz LANGUAGE sql AS $$SELECT 1; SELECT now()$$;
CREATE FUNCTION latest() RETURNS timestamptz BEGIN ATOMIC SELECT 1; SELECT now(); END
"""


def test_what_a_run_defines_in_our_database_is_controlled(database):
    def work(connection):
        connection.execute(DEFINING)
        time.sleep(31)
        sql = "INSERT INTO later DEFAULT VALUES RETURNING made, later(), latest()"
        return {*map(seconds, connection.execute(sql).fetchone())}

    assert on(database(), work) == {31}


def named(url, *statements):
    with outside.recording() as record:
        on(url, lambda connection: [connection.execute(sql) for sql in statements])
    return record.doubts(())


def test_nothing_of_ours_stays_in_the_users_database(kept):
    found = named(kept, DEFINING, "SELECT later()")
    assert Variant.KEPT_SCHEMA in [omission.variant for omission in found]
    stored = """SELECT pg_get_expr(adbin, 0) FROM pg_attrdef
        UNION SELECT pg_get_ruledef(oid) FROM pg_rewrite WHERE oid > 16383
        UNION SELECT pg_get_functiondef(oid) FROM pg_proc WHERE oid > 16383"""
    with psycopg.connect(kept) as connection:
        assert "quorate" not in str(connection.execute(stored).fetchall())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("place", "sql", "doubt"),
    [
        ("kept", "INSERT INTO jobs DEFAULT VALUES; UPDATE jobs SET sent = now()", ""),
        ("kept", "SELECT *, id > 1 FROM jobs WHERE sent < now() ORDER BY run_at, id", ""),
        ("kept", "SELECT FROM jobs WHERE run_at <= now()", "the real time in jobs.run_at"),
        ("kept", "SELECT FROM jobs WHERE sent BETWEEN sent AND touched", "in jobs.touched"),
        ("kept", "UPDATE jobs SET run_at = now(); TABLE jobs ORDER BY run_at", "in jobs.run_at"),
        ("kept", "SELECT FROM jobs ORDER BY id, token", "the random values of jobs.token"),
        ("kept", "SELECT outer_time()", "the real time in the function inner_time"),
        ("kept", "SELECT run_at FROM jobs", "the real time in jobs.run_at"),
        ("kept", "TABLE present", "the real time in the view present"),
        ("own", "SELECT outer_time() FROM jobs, present WHERE run_at <= now() ORDER BY token", ""),
        ("own", "SELECT txid_current(), age(now(), now()), 'today', 'now() or never'", ""),
        ("own", "SELECT FROM seeded WHERE fixed < now()", ""),
        ("own", "SELECT FROM seeded WHERE made < now()", "the initial rows of seeded.made"),
        ("own", "SELECT 'today'::date", "'today'"),
        ("own", "SELECT age(run_at) FROM jobs", "age()"),
        ("own", "RESET ALL; SELECT now()", "within one request"),
        ("own", "RESET ALL; INSERT INTO jobs DEFAULT VALUES", "within one request"),
        ("own", "CALL retry()", "within one request in the function retry"),
        ("own", "SELECT pg_sleep(5), clock_timestamp()", "while its statement waits"),
        ("own", "SELECT dynamic()", "quoted SQL in the function dynamic"),
        ("own", "SELECT pg_snapshot_xmin(pg_current_snapshot())", "pg_snapshot_xmin"),
    ],
)
def test_an_omission_names_only_what_can_turn_the_verdict(request, place, sql, doubt):
    found = named(request.getfixturevalue(place), sql)
    doubts = " ".join(x.subject for x in found if x.kind is OmissionKind.UNCONTROLLED_SERVER)
    assert f"{doubt} (test_postgres_clock.py:" in doubts if doubt else not doubts


def test_the_users_database_has_limits(kept, own):
    sql = "INSERT INTO jobs DEFAULT VALUES"
    limits = {omission.kind: omission.subject for omission in named(kept, sql)}
    assert limits[OmissionKind.KEPT_DATABASE] == "kept_clock"
    assert "the sequence of jobs.id" in limits[OmissionKind.SERVER_VALUE]
    assert named(own, sql) == []


def test_a_job_with_the_real_time_is_due_at_once(kept):
    sql = "INSERT INTO jobs DEFAULT VALUES RETURNING run_at <= now()"
    assert on(kept, lambda connection: value(connection, sql))


@pytest.mark.parametrize(
    ("sql", "value", "kinds"),
    [
        ("SELECT %s::timestamptz", "now", [OmissionKind.UNCONTROLLED_SERVER]),
        ("SELECT %s::text", "now", []),
        ("SELECT extract(hour FROM now()) < %s", 9, [OmissionKind.REAL_DATE]),
        ("SELECT extract(epoch FROM now()) < %s", 9, []),
    ],
)
def test_the_real_date_is_named(own, sql, value, kinds):
    def program():
        with psycopg.connect(own) as connection:
            connection.execute(sql, [value])

    with outside.recording() as record:
        scheduled(program)
    assert [omission.kind for omission in record.doubts()] == kinds


def test_a_keyword_of_time_may_be_a_name(own):
    def work(connection):
        connection.execute("DO $$DECLARE current_time date := now(); BEGIN END$$")
        assert value(connection, "SELECT 1 current_date") == 1
        assert value(connection, "SELECT DISTINCT ON (1) current_date") == THEN.date()

    on(own, work)


@pytest.mark.parametrize("seeding", ["SELECT setseed(0.5)", "SET seed = 0.5"])
def test_a_seed_of_the_program_repeats_numbers_but_not_uuids(own, seeding):
    def draw(connection):
        connection.execute(seeding)
        return connection.execute("SELECT random(), gen_random_uuid()").fetchone()

    first, second = on(own, lambda connection: (draw(connection), draw(connection)))
    assert first[0] == second[0]
    assert first[1] != second[1]
