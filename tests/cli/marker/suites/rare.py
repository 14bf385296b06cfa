"""Further outcomes. A name ends with the one that the marker has to give."""

import asyncio
import socket
import threading

import pytest

from quorate.tests.checkers.code.interleaving import programs

pytestmark = pytest.mark.interleave(schedules=300, workers=1, time_limit=600)


async def test_it_skipped():
    pytest.skip("not here")


@pytest.mark.xfail(strict=True)
async def test_known_race_xfailed():
    await programs.sold_twice()


@pytest.mark.xfail(strict=True)
async def test_no_race_failed():
    await asyncio.sleep(0)


@pytest.mark.interleave(faults=["crash=typo"], schedules=3)
async def test_strikes_nothing_failed(): ...


@pytest.mark.interleave(faults=["cancel"], schedules=300, workers=1)
async def test_cancelled_failed():
    await programs.leaks_if_cancelled()


async def test_hang_failed():
    await programs.dies_beside_a_heartbeat()


def test_threads_failed():
    left = [1]
    lock = threading.Lock()

    def buy():
        with lock:
            wanted = left[0] > 0
        with lock:
            left[0] -= wanted

    threads = [threading.Thread(target=buy) for _ in range(2)]
    for one in threads:
        one.start()
    for one in threads:
        one.join()
    assert left == [0]


@pytest.mark.filterwarnings("error")
def test_exception_in_a_thread_failed():
    thread = threading.Thread(target=lambda: 1 / 0)
    thread.start()
    thread.join()


@pytest.mark.filterwarnings("error")
async def test_unclosed_socket_failed():
    socket.socket()


@pytest.mark.filterwarnings("error")
async def test_never_awaited_failed():
    asyncio.sleep(0)


async def test_race_after_an_expected_failure_failed(subtests):
    with subtests.test():
        pytest.xfail("known")
    await programs.sold_twice()


class Cycle:
    def __init__(self):
        self.itself = self

    def __del__(self):
        raise KeyError


@pytest.mark.filterwarnings("error")
async def test_unraisable_of_a_cycle_error():
    Cycle()
