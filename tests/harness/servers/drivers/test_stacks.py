"""Each driver loses an update, waits for a lock and crashes, with pools that outlive the runs."""

import asyncio
import inspect
import threading
import time

import pytest

from quorate.harness import Host
from quorate.harness.event_loop.scheduler import here
from quorate.tests.depth import by_depth
from quorate.tests.harness.servers.drivers import stacks
from quorate.tests.harness.servers.fixtures import scheduled, scheduled_run

pytestmark = pytest.mark.usefixtures("intercepted")
FEW = "psycopg-pool", "psycopg2-pool", "sqlalchemy-asyncpg", "django"


@pytest.fixture(params=by_depth(FEW, tuple(stacks.STACKS)))
def withdraw(request, database):
    """Starts a withdrawal as a task or as a thread, and returns its future."""
    stack = stacks.STACKS[request.param](database(stacks.SCHEMA))

    def start(*args, **options):
        if inspect.iscoroutinefunction(stack):
            return asyncio.create_task(stack(*args, **options))
        loop = asyncio.get_running_loop()
        future = loop.create_future()

        def work():
            loop.call_soon_threadsafe(future.set_result, stack(*args, **options))

        threading.Thread(target=work).start()
        return future

    yield start
    getattr(stack, "close", int)()


@pytest.mark.slow
@pytest.mark.parametrize(("lock", "left", "seconds"), [(False, 1, 5), (True, 0, 10)])
def test_an_update_is_lost_unless_one_waits_for_the_lock(withdraw, lock, left, seconds):
    async def program():
        began = time.monotonic()
        await asyncio.gather(*(withdraw(1, lock=lock, pause=5) for _ in range(2)))
        return await withdraw(0), round(time.monotonic() - began)

    assert scheduled(program) == (left, seconds)


def test_the_first_run_of_a_process_is_like_the_later_ones(withdraw):
    async def program():
        await asyncio.gather(withdraw(1, lock=True), withdraw(1, lock=True))
        log = here.scheduler.loop.servers.log
        assert {entry.trip.file for entry in log if entry.trip.request.commits} <= {
            stacks.__file__,
            __file__,
        }

    first, second = (scheduled_run(program) for _ in range(2))
    assert first.ending is second.ending is None
    assert (first.digest, first.shape.points) == (second.digest, second.shape.points)


@pytest.mark.slow
@pytest.mark.parametrize("withdraw", ["psycopg2-pool"], indirect=True)
def test_the_idle_connections_of_many_lives_do_not_pile_up(withdraw):
    async def program():
        for _ in range(27):
            with Host("wallet"):
                await withdraw(0)
            Host("wallet").crash()
        return len(here.scheduler.loop.servers.open)

    assert scheduled(program) < 27


@pytest.mark.slow
def test_crashes_free_the_lock_and_leak_no_slot_of_a_pool(withdraw):
    async def program():
        for _ in range(3):
            with Host("wallet"):
                withdraw(1, lock=True, pause=1000)
            await asyncio.sleep(1)
            Host("wallet").crash()
        with Host("wallet"):
            return await withdraw(1, lock=True)

    assert scheduled(program) == scheduled(program) == 2
