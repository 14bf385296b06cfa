"""`interleave` on real servers: races, hangs and faults, each beside its repair."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest

from quorate.checkers.code.interleaving import interleave
from quorate.checkers.code.interleaving.result import SavedSchedule
from quorate.support.omissions import OmissionKind
from quorate.tests.depth import by_depth, when_deep

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("shared_interception")]
psycopg = pytest.importorskip("psycopg")

RUNS = by_depth(8, 20)


@pytest.fixture
def url(database):
    return database("CREATE TABLE wallet (n int); INSERT INTO wallet VALUES (2)")


def search(program, *args, schedules=RUNS, workers=1, **options):
    def main():
        return program(*args)

    return interleave(main, schedules=schedules, workers=workers, time_limit=60, **options)


def execute(url, sql):
    with psycopg.connect(url, autocommit=True) as connection:
        return connection.execute(sql).fetchone()[0]


def left(url):
    return execute(url, "SELECT n FROM wallet")


def withdraw(url, lock):
    with psycopg.connect(url) as connection:
        (n,) = connection.execute(f"SELECT n FROM wallet {lock}").fetchone()
        connection.execute("UPDATE wallet SET n = %s", (n - 1,))


async def withdraw_later(url, lock):
    async with await psycopg.AsyncConnection.connect(url) as connection:
        (n,) = await (await connection.execute(f"SELECT n FROM wallet {lock}")).fetchone()
        await connection.execute("UPDATE wallet SET n = %s", (n - 1,))


def threads(url, is_right):
    with ThreadPoolExecutor(2) as pool:
        list(pool.map(withdraw, [url] * 2, ["FOR UPDATE" if is_right else ""] * 2))
    assert left(url) == 0


async def tasks(url, is_right):
    await asyncio.gather(*(withdraw_later(url, "FOR UPDATE" if is_right else "") for _ in "ab"))
    assert left(url) == 0


def own_loop(url, is_right):
    asyncio.run(tasks(url, is_right))


def pay(url, is_right):
    while True:
        with suppress(psycopg.OperationalError):
            return execute(url, f"UPDATE wallet SET n = {1 if is_right else 'n - 1'} RETURNING n")


def retry(url, is_right):
    execute(url, "UPDATE wallet SET n = 2 RETURNING n")
    with ThreadPoolExecutor(1) as pool:
        pool.submit(pay, url, is_right).result()
    assert left(url) == 1


def move(url, is_right):
    with suppress(psycopg.OperationalError), psycopg.connect(url, autocommit=not is_right) as own:
        own.execute("UPDATE wallet SET n = n - 1")
        own.execute("UPDATE wallet SET n = n + 1")


async def move_later(url, is_right):
    async with await psycopg.AsyncConnection.connect(url, autocommit=not is_right) as own:
        await own.execute("UPDATE wallet SET n = n - 1")
        await own.execute("UPDATE wallet SET n = n + 1")


def moving_thread(url, is_right):
    with ThreadPoolExecutor(1) as pool:
        pool.submit(move, url, is_right).result()
    assert left(url) == 2


async def moving_task(url, is_right):
    await asyncio.gather(move_later(url, is_right), return_exceptions=True)
    assert left(url) == 2


def held_lock(url, is_right):
    with psycopg.connect(url, autocommit=is_right) as connection:
        connection.execute("SELECT n FROM wallet FOR UPDATE")
        thread = threading.Thread(target=withdraw, args=(url, ""))
        thread.start()
        thread.join()


@pytest.mark.parametrize(
    ("program", "options", "event"),
    [
        (retry, {"faults": ["lost-answer"]}, "answer_lost"),
        *when_deep(
            (retry, {"faults": ["lost-answer=pay"], "workers": 2}, "answer_lost"),
            (threads, {"lines": True}, "answered"),
            (tasks, {}, "waits"),
            (own_loop, {}, "waits"),
            (held_lock, {}, "waits"),
            (moving_thread, {"faults": ["kill=move"]}, "fault"),
            (moving_thread, {"faults": ["reset"]}, "fault"),
            (moving_task, {"faults": ["crash=move_later"]}, "fault"),
            (moving_task, {"faults": ["cancel"]}, "fault"),
            (moving_task, {"faults": ["reset"]}, "fault"),
        ),
    ],
)
def test_a_mistake_is_found_and_repeats_and_its_repair_passes(url, program, options, event):
    found = search(program, url, False, schedules=200, **options)
    events = [row["event"] for row in found.document()["statements"]]
    assert event in (events[-1:] if program is held_lock else events)
    assert len(found.saved.schedule.decisions) <= 1
    saved = SavedSchedule.of(found.saved.document())
    assert search(program, url, False, saved=saved).statements == found.statements
    repaired = search(program, url, True, **options)
    assert repaired
    assert not any(omission.is_doubt for omission in repaired.omissions)


@pytest.mark.parametrize(
    ("faults", "kind"),
    [
        (["lost-answer"], OmissionKind.UNCAUGHT_FAULT),
        *when_deep(([], OmissionKind.NO_LOST_ANSWER), (["partition"], OmissionKind.UNCUT_SERVER)),
    ],
)
def test_a_fault_that_tests_nothing_is_named(url, faults, kind):
    found = search(threads, url, True, faults=faults)
    assert found
    assert kind in {omission.kind for omission in found.omissions}
