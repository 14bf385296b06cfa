"""The search passes over nothing that it has seen, whatever loops and tasks a program makes."""

import asyncio
import threading
from functools import partial

import pytest

from quorate.checkers.code.interleaving import alarm, interleave, search
from quorate.tests.checkers.code.interleaving import programs
from quorate.tests.depth import when_deep

pytestmark = pytest.mark.slow

searched = partial(interleave, schedules=300, time_limit=600, workers=1)


def spin():
    while True:
        pass


async def spins_on_the_loop():
    spin()


async def spins_in_a_thread():
    await asyncio.to_thread(spin)


@pytest.mark.parametrize("then", [spins_on_the_loop, *when_deep(spins_in_a_thread)])
def test_spinning_after_a_delay_is_a_failure_that_repeats(monkeypatch, then):
    async def program():
        job = asyncio.create_task(asyncio.to_thread(int))
        await asyncio.sleep(0.001)
        if not job.done():
            await then()

    monkeypatch.setattr("quorate.support.watchdog.TICK", 0.02)
    monkeypatch.setattr(alarm, "_UNCHANGED", 0.05)
    monkeypatch.setattr(search, "_SPIN", 0.05)
    monkeypatch.setattr(search, "shrunk", lambda schedule, _: schedule)
    found = searched(program)
    assert (found.verdict, found.reason[:18]) == ("failed", "it spins for ever,"), str(found)
    assert searched(program, saved=found.saved).reason[:18] == "it spins for ever,"


def test_a_swallowed_refusal_is_a_doubt():
    async def program():
        with pytest.raises(ConnectionRefusedError):
            await asyncio.open_connection("127.0.0.1", 1)

    (doubt,) = (one for one in searched(program, schedules=3).omissions if one.is_doubt)
    assert "nothing in the program listens on 127.0.0.1:1 (test_seen.py:" in str(doubt)


def test_a_task_keeps_an_empty_name():
    async def program():
        assert asyncio.create_task(asyncio.sleep(0), name="").get_name() == ""

    assert searched(program, schedules=1)


def own_factory(loop, coroutine, **options):
    return asyncio.Task(coroutine, loop=loop, **options)


@pytest.mark.parametrize("factory", [own_factory, getattr(asyncio, "eager_task_factory", None)])
def test_faults_strike_the_tasks_of_a_factory(factory):
    async def visit(seats):
        await seats.acquire()
        await asyncio.sleep(1)
        seats.release()

    async def program():
        asyncio.get_running_loop().set_task_factory(factory)
        await asyncio.gather(visit(seats := asyncio.Semaphore()), return_exceptions=True)
        assert not seats.locked()

    assert searched(program, faults=["cancel=visit"]).verdict == "failed"


async def awaits(task):
    with pytest.raises(LookupError):
        await task


async def gathers(task):
    await asyncio.gather(task, return_exceptions=True)


async def ignores(_):
    await asyncio.sleep(1)


@pytest.mark.parametrize(("then", "passes"), [(awaits, True), (gathers, True), (ignores, False)])
def test_a_logged_exception_fails_only_if_nobody_else_retrieves_it(then, passes):
    async def job():
        raise LookupError

    def log(task):
        task.get_loop().call_exception_handler({"message": "", "exception": task.exception()})

    async def program():
        (task := asyncio.create_task(job())).add_done_callback(log)
        await then(task)

    assert bool(searched(program, schedules=1)) is passes


def test_a_race_is_found_on_the_second_loop_of_a_program():
    def program():
        asyncio.run(programs.sold_once())
        asyncio.run(programs.sold_twice())

    assert "sold twice" in searched(program).reason


def test_a_loop_in_a_thread_is_scheduled():
    async def answer(_, writer):
        await asyncio.sleep(86_400)
        writer.write(b"late")
        writer.close()

    async def program():
        loop = asyncio.new_event_loop()
        (thread := threading.Thread(target=loop.run_forever)).start()
        serving = asyncio.run_coroutine_threadsafe(asyncio.start_server(answer, "::1", 80), loop)
        await asyncio.wrap_future(serving)
        reader, _ = await asyncio.open_connection("::1", 80)
        assert await reader.read() == b"late"
        loop.call_soon_threadsafe(loop.stop)
        thread.join()

    found = searched(program, schedules=10)
    assert (bool(found), found.hindrances) == (True, ()), str(found)


def test_a_loop_from_before_the_run_is_refused():
    with asyncio.Runner() as older:
        found = searched(lambda: older.run(asyncio.sleep(0)))
    assert "it runs an event loop that is older than the run" in found.obstacle.text
