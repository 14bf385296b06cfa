"""Tests that need no async plugin. A name ends with the outcome that the marker has to give."""

import asyncio
import os
import sys
import threading
import time
import unittest
import warnings
from pathlib import Path

import pytest

from quorate.tests.checkers.code.interleaving import durable, programs

once = pytest.mark.interleave(schedules=1)
often = pytest.mark.interleave(schedules=8, workers=1)
searched = pytest.mark.interleave(schedules=300, workers=1, time_limit=600)


@pytest.fixture(scope="session")
def shared():
    Path("shared").touch(exist_ok=False)
    yield
    Path("shared").unlink()


@pytest.fixture(scope="module")
async def loop_of_module():
    return asyncio.get_running_loop()


@pytest.fixture
async def jobs():
    async def work():
        while True:
            (await queue.get()).set_result("done")

    queue = asyncio.Queue()
    task = asyncio.create_task(work())
    yield queue
    task.cancel()


class TestInstance:
    @often
    async def test_all_is_new_passed(self, shared, loop_of_module, jobs, tmp_path, capsys, recwarn):
        assert not vars(self)
        self.used = True
        (tmp_path / "file").touch(exist_ok=False)
        await jobs.put(future := loop_of_module.create_future())
        sys.stdout.write(await asyncio.to_thread(str, await future))
        warnings.warn("old", stacklevel=1)
        assert (capsys.readouterr().out, len(recwarn)) == ("done", 1)
        assert os.environ["PYTHONHASHSEED"] == "0"


@pytest.fixture
def stock():
    stock = {"left": 1}
    yield stock
    assert stock["left"] >= 0


@searched
async def test_race_in_teardown_error(stock):
    async def buy(arrival):
        await asyncio.sleep(arrival)
        if await asyncio.to_thread(stock.get, "left"):
            stock["left"] -= 1

    await asyncio.gather(buy(0), buy(0.1))


@pytest.mark.interleave(
    schedule="quorate-traces/test_it.py.test_race_in_teardown_error.schedule.json"
)
async def test_again_failed(stock):
    async def buy(arrival):
        await asyncio.sleep(arrival)
        if await asyncio.to_thread(stock.get, "left"):
            stock["left"] -= 1

    await asyncio.gather(buy(0), buy(0.1))
    left = stock["left"]
    stock["left"] = 0
    assert left == 0


@once
@pytest.mark.filterwarnings("error")
async def test_warning_failed():
    warnings.warn("old", DeprecationWarning, stacklevel=1)


@once
async def test_subtest_failed(subtests):
    with subtests.test():
        raise LookupError


@once
class TestCase(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        self.loop = asyncio.get_running_loop()

    async def test_virtual_time_passed(self):
        await asyncio.sleep(86_400)
        assert self.loop is asyncio.get_running_loop()


@once
async def test_unread_exception_failed():
    await programs.unretrieved()


@once
async def test_read_exception_passed():
    async def fails():
        raise KeyError

    await asyncio.gather(fails(), return_exceptions=True)


@once
def test_subprocess_failed():
    os.system("true")


@pytest.mark.interleave(libraries=["no_such_library"])
def test_unknown_library_failed(): ...


@pytest.mark.interleave(speed=3)
async def test_misused_failed(): ...


@pytest.fixture(scope="class")
def borrowed():
    borrowed = []
    yield borrowed
    assert not borrowed


class TestLeak:
    @once
    def test_wider_teardown_error(self, borrowed):
        borrowed.append("connection")


@pytest.mark.interleave(faults=["crash=count_up"], schedules=300, workers=1, time_limit=600)
def test_unsynced_file_in_tmp_path_failed(tmp_path):
    durable.count_up(tmp_path, [], "no sync")


@pytest.mark.interleave(faults=["crash=count_up"], schedules=8, workers=1, time_limit=600)
def test_synced_file_in_tmp_path_passed(tmp_path):
    durable.count_up(tmp_path, [], "")


@pytest.fixture(scope="session")
def migrated():
    Path("migrated").mkdir()


@pytest.fixture(scope="module")
def absent():
    Path("asked").mkdir()
    pytest.skip("there is no server")


@pytest.mark.interleave(schedules=3, workers=1, time_limit=600)
async def test_wider_fixture_by_name_passed(request):
    request.getfixturevalue("migrated")


@pytest.mark.interleave(schedules=3, workers=1, time_limit=600)
async def test_wider_fixture_by_name_skipped(request):
    request.getfixturevalue("absent")


@once
def test_unjoined_thread_passed():
    threading.Thread(target=time.sleep, args=[500]).start()
