"""Locks, deadlocks and timeouts follow virtual time."""

import asyncio
import time
from random import Random

import pytest

from quorate.harness.event_loop.scheduler import AbortKind, here, unscheduled
from quorate.harness.servers.postgres import pausing, pool, waits
from quorate.support.system import can_trace_processes
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.harness.servers.fixtures import scheduled, scheduled_run
from quorate.tests.harness.servers.postgres.scripts import (
    FIRST,
    SECOND,
    connect,
    doubts,
    perform,
    play,
    psycopg,
    seconds,
)

HOLDER = ["BEGIN", FIRST, 100, "COMMIT"]
READ = "SELECT n FROM t WHERE id = 1"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "expected"),
    [
        ([FIRST], ("UPDATE 1", 100)),
        ([f"{READ} FOR UPDATE NOWAIT"], ("55P03", 1)),
        ([f"{READ} FOR UPDATE SKIP LOCKED"], ("SELECT 0", 1)),
        (["BEGIN ISOLATION LEVEL REPEATABLE READ", FIRST], ("40001", 100)),
        (["SET lock_timeout = '5s'", FIRST], ("55P03", 6)),
        (["SET lock_timeout = '5min'", FIRST], ("UPDATE 1", 100)),
        (["SET statement_timeout TO 7000", FIRST], ("57014", 8)),
        ([f"BEGIN; SET LOCAL lock_timeout = '5s'; {FIRST}"], ("55P03", 6)),
        (["BEGIN", "SET LOCAL lock_timeout = '5s'", "COMMIT", FIRST], ("UPDATE 1", 100)),
        (["BEGIN", "SELECT set_config('lock_timeout', '5s', false)", "END", FIRST], ("55P03", 6)),
        (["BEGIN; SAVEPOINT a", "SET lock_timeout = 5", "ROLLBACK TO a", FIRST], ("UPDATE 1", 100)),
        (["SET lock_timeout = '5s'", "RESET ALL", FIRST], ("UPDATE 1", 100)),
        (["SET lock_timeout = 120000", "SHOW lock_timeout"], ("2min", 1)),
        (
            ["SET statement_timeout = 1", "SELECT count(*) FROM generate_series(1, 99999)"],
            (99999, 1),
        ),
        (["SELECT pg_sleep(3600)"], ("", 3601)),
        (["SELECT pg_sleep(id * 10), pg_sleep_for('1 minute') FROM t"], ("", 151)),
        (["SELECT pg_sleep(NULL)", "SELECT pg_sleep(2)", "SHOW application_name"], ("", 3)),
        (
            ["SET statement_timeout = '2s'; SET lock_timeout = 1", "SELECT pg_sleep(9)"],
            ("57014", 3),
        ),
        (["SELECT 'pg_sleep(1); SET lock_timeout = 1'"], ("pg_sleep(1); SET lock_timeout = 1", 1)),
    ],
)
def test_a_statement_beside_a_held_row(url, script, expected):
    assert play(url, HOLDER, [1, *script])[1] == expected


@pytest.mark.slow
def test_a_timeout_of_the_login_holds_after_a_reset(url):
    found = play(url, HOLDER, [1, FIRST, "DISCARD ALL", FIRST], options="-c lock_timeout=5s")
    assert found[1] == ("55P03", 11)


def test_real_time_ends_no_wait(url):
    async def program():
        options = "-c lock_timeout=20 -c idle_in_transaction_session_timeout=20"
        scripts = ["BEGIN", FIRST, 0.015, "COMMIT"], [0.005, FIRST]
        both = asyncio.gather(*(perform(url, script, options=options) for script in scripts))
        await asyncio.sleep(0.01)
        with unscheduled():
            time.sleep(0.1)
        return await both

    assert scheduled(program) == [("COMMIT", 0), ("UPDATE 1", 0)]


def test_an_idle_transaction_is_ended_and_rolled_back(url):
    holder = ["SET idle_in_transaction_session_timeout = '9s'", *HOLDER]
    ended, waiter = play(url, holder, [1, f"{READ} FOR UPDATE"])
    assert ended[0] != "COMMIT"
    assert waiter == (0, 9)


@pytest.mark.parametrize(
    ("pause", "expected"),
    [
        (1.5, [("40P01", 2), ("UPDATE 1", 2)]),
        (0.5, [("UPDATE 1", 1.5), ("40P01", 1.5)]),
        (5, [("UPDATE 1", 6), ("40P01", 6)]),  # The first waiter has looked before the cycle.
    ],
)
def test_the_victim_is_the_first_whose_timer_ends_in_the_cycle(url, pause, expected):
    assert play(url, ["BEGIN", FIRST, 1, SECOND], ["BEGIN", SECOND, pause, FIRST]) == expected


def test_a_shorter_lock_timeout_prevents_a_deadlock(url):
    hasty = ["SET lock_timeout = 200", "BEGIN", SECOND, 1.5, FIRST]
    assert play(url, ["BEGIN", FIRST, 1, SECOND], hasty) == [("UPDATE 1", 1.7), ("55P03", 1.7)]


def test_a_deadlock_needs_no_superuser(postgres, intercepted):
    with psycopg.connect(postgres) as connection:
        connection.execute("CREATE ROLE plain LOGIN PASSWORD 'plain'")
    one, two = (f"SELECT pg_advisory_xact_lock({key})" for key in (1, 2))
    scripts = ["BEGIN", one, 1, two], ["BEGIN", two, 1.5, one]
    assert play(postgres, *scripts, user="plain", password="plain") == [("40P01", 2), ("", 2)]


@pytest.mark.slow
def test_a_handler_catches_the_deadlock(url):
    found = play(url, ["BEGIN", FIRST, 1, "SELECT careful(2)"], ["BEGIN", SECOND, 1.5, FIRST])
    assert found == [("caught", 2), ("UPDATE 1", 2)]


@pytest.mark.slow
def test_the_server_solves_a_soft_deadlock_without_a_victim(url):
    reader = ["BEGIN", "TABLE notes", 1.4, FIRST]
    queued = ["BEGIN", FIRST, 1.2, "TABLE notes"]
    found = play(url, reader, ["BEGIN", 1, "LOCK notes"], queued)
    assert found == [("UPDATE 1", 2), ("LOCK TABLE", 2), ("SELECT 0", 2)]


def appending(digit):
    return f"UPDATE t SET n = 10 * n + {digit} WHERE id = 1 RETURNING n"


@pytest.mark.slow
@pytest.mark.skipif(not can_trace_processes(), reason="backends are paused only on Linux")
@pytest.mark.parametrize("opening", [[], ["BEGIN"]])
def test_waiters_wake_in_their_order(url, opening):
    waiters = [[digit, *opening, appending(digit)] for digit in (2, 3, 4, 5)]
    for _ in range(by_depth(3, 50)):
        assert [n for n, _ in play(url, HOLDER, *waiters)[1:]] == [12, 123, 1234, 12345]


def test_waiters_that_cannot_be_paused_are_named(url, monkeypatch):
    pool.close_idle()
    monkeypatch.setattr(pausing, "can_pause", lambda *_: False)
    try:
        play(url, HOLDER, [1, FIRST])
        locking = f"{READ} FOR UPDATE"
        play(url, HOLDER, [1, locking], [2, locking], doubt="wake together")
    finally:
        pool.close_idle()


@pytest.mark.parametrize(("call", "doubt"), [("hasty", "lock_timeout"), ("nap", "pg_sleep")])
def test_time_within_a_function_is_named(url, call, doubt):
    play(url, HOLDER, [1, f"SELECT {call}()"], doubt=doubt)


def test_a_deferrable_transaction_waits_for_its_snapshot(url):
    begin = "BEGIN ISOLATION LEVEL SERIALIZABLE"
    reader = [1, "SET lock_timeout = 1", f"{begin} READ ONLY DEFERRABLE", READ]
    assert play(url, [begin, FIRST, 9, "COMMIT"], reader)[1] == (0, 9)


def test_a_prepared_transaction_holds_its_locks_until_the_run_ends(url):
    preparing = ["BEGIN", FIRST, "PREPARE TRANSACTION 'one'"]
    assert play(url, preparing) == [("PREPARE TRANSACTION", 0)]
    found = play(url, preparing, [1, appending(2)], [9, "COMMIT PREPARED 'one'"])
    assert found[1] == (12, 9)


@pytest.mark.parametrize(
    ("signal", "state", "expected"),
    [
        ("cancel", "active", ("57014", 2)),
        ("terminate", "idle in transaction", (2, 2)),
        *when_deep(("terminate", "active", ("57P01", 2))),
    ],
)
def test_the_program_signals_a_backend(url, signal, state, expected):
    sql = (
        f"SELECT pg_{signal}_backend(pid) FROM pg_stat_activity "
        f"WHERE state = '{state}' AND query LIKE 'UPDATE%'"
    )
    assert play(url, HOLDER, [1, appending(2)], [2, sql])[1] == expected


@pytest.mark.parametrize(
    ("leaving", "total", "is_named"), [("cancel", 1, False), ("close", 2, False), ("die", 1, True)]
)
def test_a_client_leaves_while_its_statement_waits(url, leaving, total, is_named):
    async def program():
        holder = asyncio.create_task(perform(url, HOLDER))
        await asyncio.sleep(1)
        connection = await connect(url)
        connection.pgconn.send_query(FIRST.encode())
        await asyncio.sleep(1)
        if leaving == "cancel":
            await connection.cancel_safe()
        elif leaving == "die":
            here.scheduler.loop.servers.open[-1].drop()
        await connection.close()
        await holder
        return (await perform(url, [READ]))[0], bool(doubts())

    assert scheduled(program) == (total, is_named)


def test_a_closed_connection_has_freed_its_locks(url):
    found = play(url, ["SELECT pg_advisory_lock(1)"], [1, "SELECT pg_try_advisory_lock(1)"])
    assert found[1] == (True, 1)


@pytest.mark.slow
@pytest.mark.parametrize("listening", ["LISTEN news", "SELECT subscribe()"])
@pytest.mark.parametrize("notifying", ["NOTIFY news, '{}'", "SELECT pg_notify('news', '{}')"])
def test_a_notification_arrives_with_its_commit(url, listening, notifying):
    async def program():
        lost = ["BEGIN", notifying.format("lost"), "ROLLBACK"]
        script = [*lost, "BEGIN", notifying.format("kept"), 5, "COMMIT"]
        async with await connect(url) as connection:
            await connection.execute(listening)
            sender = asyncio.create_task(perform(url, script))
            heard = [(n.payload, seconds()) async for n in connection.notifies(timeout=9)]
        await sender
        return heard

    assert scheduled(program) == [("kept", 5)]


@pytest.mark.slow
def test_a_lock_from_outside_is_not_the_fault_of_the_program(postgres, intercepted, monkeypatch):
    async def program():
        await perform(postgres, ["SELECT pg_advisory_lock(7)"])

    monkeypatch.setattr(waits, "PATIENCE", 0.05)
    with psycopg.connect(postgres) as outsider:
        outsider.execute("SELECT pg_advisory_lock(7)")
        ending = scheduled_run(program).ending
    assert ending.kind is AbortKind.ESCAPED
    assert "outside the run" in ending.text


@pytest.mark.skipif(not can_trace_processes(), reason="backends are paused only on Linux")
@pytest.mark.parametrize("seed", range(by_depth(1, 20)))
def test_a_crowd_repeats(url, seed):
    random = Random(seed)
    scripts = []
    for digit in range(1, 5):
        choices = [appending(digit), SECOND, f"{READ} FOR SHARE", "SELECT pg_sleep(0.3)"]
        first, second = random.sample(choices, k=2)
        scripts.append(["BEGIN", random.random(), first, random.random(), second, "COMMIT", READ])
    assert play(url, *scripts) == play(url, *scripts) == play(url, *scripts)
