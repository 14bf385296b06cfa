"""Others can run between a request that writes, and its implicit commit."""

import asyncio
from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest

from quorate.checkers.code.interleaving.result import SavedSchedule
from quorate.harness.event_loop.schedule import LATE, RESET, RULES, Schedule, ScheduleDecision
from quorate.harness.event_loop.scheduler import DelayChooser, here
from quorate.harness.event_loop.servers.faults import ServerFaults
from quorate.tests.harness.servers.fixtures import scheduled
from quorate.tests.harness.servers.postgres import lost_update, twin
from quorate.tests.harness.servers.postgres.scripts import (
    FIRST,
    SCHEMA,
    answered,
    connect,
    perform,
    play,
    psycopg,
)

asyncpg = pytest.importorskip("asyncpg")

NEXT = "UPDATE t SET n = (SELECT max(n) + 1 FROM t) WHERE id = 1"
ONCE = "INSERT INTO notes SELECT 'a' WHERE NOT EXISTS (SELECT FROM notes)"
TAKE = "INSERT INTO seats VALUES (1)"
HOLDER = ["BEGIN", TAKE, 9, "ROLLBACK"]
SHORT = "SET statement_timeout = '5s'"
STEPS = 'CALL "two-steps"()'
MORE = """
CREATE TABLE seats (n int UNIQUE INITIALLY DEFERRED);
CREATE FUNCTION run(query text) RETURNS void LANGUAGE plpgsql AS 'BEGIN EXECUTE query; END';
CREATE PROCEDURE "two-steps"() LANGUAGE plpgsql AS 'BEGIN DELETE FROM notes; COMMIT; END';
CREATE PROCEDURE max() LANGUAGE plpgsql AS 'BEGIN COMMIT; END';
"""


@pytest.fixture
def more(database, intercepted):
    return database(SCHEMA + MORE)


@pytest.mark.slow
def test_the_commit_is_a_request_of_its_own(url):
    async def program():
        connection = await asyncpg.connect(url, statement_cache_size=0)
        assert await connection.fetchval(f"{ONCE} RETURNING body") == "a"
        with pytest.raises(asyncpg.DivisionByZeroError):
            await connection.execute(f"{FIRST}; SELECT 1 / 0")
        assert not connection.is_in_transaction()
        await connection.execute(FIRST)
        await connection.close()
        return [request.text for request in answered() if request.commits]

    assert scheduled(program) == ["(autocommit)"] * 2


@pytest.mark.slow
def test_a_deferred_constraint_still_fails_the_statement(url):
    unique = "CREATE TEMP TABLE once (n int UNIQUE INITIALLY DEFERRED)"
    assert play(url, [unique, "INSERT INTO once SELECT n FROM t"]) == [("23505", 0)]


def test_a_statement_that_waits_commits_after_its_client_has_left(url):
    async def program():
        async with await connect(url) as holder:
            await holder.execute(f"BEGIN; {FIRST}")
            leaver = await connect(url)
            leaver.pgconn.send_query(b"SELECT bump(1)")
            await asyncio.sleep(0.1)
            await leaver.close()
            await asyncio.sleep(0.1)
            await holder.execute("COMMIT")
            return await (await holder.execute("SELECT max(n) FROM t")).fetchone()

    assert scheduled(program) == (2,)


@pytest.mark.slow
@pytest.mark.parametrize("turns", range(4))
def test_the_commit_does_not_need_a_loop_that_is_blocked(url, turns):
    async def program():
        async with await connect(url) as awaiting:
            with psycopg.connect(url, autocommit=True) as blocking:
                task = asyncio.create_task(awaiting.execute("SELECT bump(1)"))
                for _ in range(turns):
                    await asyncio.sleep(0)
                blocking.execute(FIRST)
                await task

    scheduled(program)


def test_a_whole_transaction_in_one_request_is_a_doubt(url):
    def program():
        with psycopg.connect(url, autocommit=True) as connection:
            connection.execute(f"BEGIN; {ONCE}; COMMIT")
        return [omission.kind.name for omission in answered()[-1].omissions]

    assert scheduled(program) == ["UNDIVIDED_TRANSACTION"]


NUMBERED = "INSERT INTO t VALUES (2 + nextval('numbers'))"


@pytest.mark.slow
@pytest.mark.parametrize(
    "script", [[NUMBERED], [f"PREPARE numbered AS {NUMBERED}", "EXECUTE numbered"]]
)
def test_a_row_can_be_committed_after_a_later_one(url, script):
    async def program():
        poll = [2, "SELECT array_agg(id) FROM t WHERE id > 2"]
        scripts = script, [1, *script], poll
        return (await asyncio.gather(*(perform(url, steps) for steps in scripts)))[2][0]

    commit = ScheduleDecision(f"perform#1 request {len(script) + 1}", LATE, 5)
    assert scheduled(program) == [3, 4]
    assert scheduled(program, DelayChooser(Schedule((commit,)))) == [4]


@pytest.mark.slow
def test_a_schedule_of_the_second_rules_repeats_although_commits_were_added(url):
    saved = SavedSchedule.read(Path(__file__).with_name("rules-2.schedule.json")).schedule
    program = partial(lost_update.withdraw_twice, url)
    assert scheduled(program, DelayChooser(saved)) == -1
    assert scheduled(program, DelayChooser(replace(saved, rules=RULES))) == -2


@pytest.mark.slow
@pytest.mark.parametrize(
    ("sql", "subjects"),
    [
        ("SELECT claim()", ["SELECT claim()"]),
        ("SELECT 1 FROM t; SELECT 2 FROM t", ["SELECT"]),
        ("UPDATE t SET n = 1", ["UPDATE"]),
        (FIRST, []),
        ("SELECT abs(n) FROM t", []),
    ],
)
def test_the_inside_of_a_request_is_named_as_not_tried(url, sql, subjects):
    async def program():
        await perform(url, [sql])
        return [omission.subject for request in answered() for omission in request.omissions]

    assert scheduled(program) == subjects


@pytest.mark.parametrize(("rules", "last"), [(2, NUMBERED), (RULES, "(end of the pipeline)")])
def test_the_last_statement_of_a_pipeline_is_apart_from_its_commit(url, rules, last):
    def program():
        with psycopg.connect(url, autocommit=True) as connection:
            twin.pipeline(connection, [("SELECT 1", 0), (NUMBERED, 0)])
            twin.pipeline(connection, [(NUMBERED, 0)] * 2, syncs_each=True)
        return [request.text for request in answered() if request.commits]

    assert scheduled(program, DelayChooser(Schedule(rules=rules))) == [last] * 3


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "subjects"),
    [
        (["CREATE TABLE IF NOT EXISTS later (n int)"], ["CREATE and its commit"]),
        (["SELECT n FROM t FOR UPDATE NOWAIT"], ["SELECT and its commit"]),
        (["SELECT pg_try_advisory_xact_lock(1)"], ["SELECT and its commit"]),
        ([f"SELECT run($${ONCE}$$)"], ["SELECT run() and its commit"]),
        (["BEGIN", "SELECT n FROM t FOR UPDATE", "TRUNCATE notes", "COMMIT"], []),
        (["NOTIFY news", "SELECT pg_notify('news', '')", "SELECT pg_advisory_lock(1)"], []),
    ],
)
def test_a_write_or_a_lock_without_a_separate_commit_is_named(more, script, subjects):
    async def program():
        await perform(more, script)
        return [omission.subject for request in answered() for omission in request.omissions]

    assert scheduled(program) == subjects


@pytest.mark.parametrize(
    ("script", "expected"),
    [
        ([TAKE], ("INSERT 0 1", 9)),
        (["BEGIN", TAKE, "COMMIT"], ("COMMIT", 9)),
        (["SET lock_timeout = '3s'", TAKE], ("55P03", 4)),
    ],
)
def test_a_statement_timeout_does_not_end_a_commit(more, script, expected):
    assert play(more, HOLDER, [1, SHORT, *script])[1] == expected


def test_a_timeout_that_may_have_ended_a_commit_is_a_doubt(more):
    play(more, HOLDER, [1, SHORT, f"BEGIN; {TAKE}; COMMIT"], doubt="may have been committing")


@pytest.mark.parametrize("sql", [STEPS, f"DO $$ BEGIN {FIRST}; {STEPS}; END $$"])
def test_a_procedure_with_a_quoted_name_may_commit(more, sql):
    assert play(more, [sql]) == [(sql.split()[0], 0)]


def test_a_commit_that_the_relay_has_prevented_is_a_doubt(more):
    async def program():
        await perform(more, [f"DO $$ BEGIN {FIRST}; CALL max(); END $$"])
        return [omission.kind.name for request in answered() for omission in request.omissions]

    assert "UNCONTROLLED_SERVER" in scheduled(program)


@pytest.mark.parametrize(("rules", "expected"), [(2, 0), (RULES, 1)])
def test_a_statement_that_has_run_commits_although_its_client_dies(url, rules, expected):
    def die_before_the_commit(connection, trip):
        if trip.request.text == "(autocommit)":
            connection.drop()

    def program():
        here.scheduler.loop.servers.on_request.append(die_before_the_commit)
        with psycopg.connect(url, autocommit=True) as dying, pytest.raises(psycopg.Error):
            dying.execute(NEXT)
        with psycopg.connect(url) as connection:
            (found,) = connection.execute("SELECT max(n) FROM t").fetchone()
        return found, sum(request.commits for request in answered())

    assert scheduled(program, DelayChooser(Schedule(rules=rules))) == (expected, expected)


@pytest.mark.parametrize(("rules", "expected"), [(2, 2), (RULES, 1)])
def test_no_reset_comes_between_a_statement_and_its_commit(url, rules, expected):
    def program():
        faults = ServerFaults(here.scheduler.loop.servers)
        with psycopg.connect(url, autocommit=True) as connection:
            connection.execute(NEXT)
        return sum(count for (kind, _), count in faults.use.chances.items() if kind == RESET)

    assert scheduled(program, DelayChooser(Schedule(faults=(RESET,), rules=rules))) == expected
