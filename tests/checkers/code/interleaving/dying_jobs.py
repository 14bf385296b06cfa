"""Hosts that leave their work to a pool, and a store that outlives them."""

import asyncio
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from quorate.harness import Host
from quorate.harness.event_loop.plain_hosts import as_host

LOCK = threading.Lock()


def write(lives, life, seconds):
    with LOCK:
        if seconds:
            time.sleep(seconds)
        lives["late"] |= life != lives["now"]


async def serve(lives, seconds):
    lives["now"] += 1
    await asyncio.to_thread(write, lives, lives["now"], seconds)


async def fenced(seconds=5):
    """It is right, since no job of a dead host writes after the restart."""
    lives = {"now": 0, "late": False}
    await asyncio.gather(asyncio.create_task(serve(lives, seconds)), asyncio.sleep(0.001))
    await asyncio.sleep(60)
    assert not lives["late"]


@as_host
def serve_plainly(pool, lives):
    lives["now"] += 1
    pool.submit(write, lives, lives["now"], 0).result()


def fenced_in_a_busy_pool():
    lives = {"now": 0, "late": False}
    with ThreadPoolExecutor(1) as pool:
        pool.submit(time.sleep, 60)
        serve_plainly(pool, lives)
    assert not lives["late"]


async def signal_job():
    go = threading.Event()
    job = asyncio.get_running_loop().run_in_executor(None, go.wait)
    await asyncio.sleep(1)
    go.set()
    await job


async def with_a_waiting_job():
    await asyncio.create_task(signal_job())


def spin(flags):
    while not flags:
        pass


async def stop_job():
    flags = []
    job = asyncio.get_running_loop().run_in_executor(None, spin, flags)
    await asyncio.sleep(0.001)
    flags.append("stop")
    await job


async def with_a_spinning_job():
    await asyncio.create_task(stop_job())


async def answer_early(answers, stored):
    if not answers:
        job = asyncio.get_running_loop().run_in_executor(None, store, stored)
        answers.append(1)
        await job


def store(stored):
    time.sleep(0.01)
    stored.append(1)


async def loses_a_write():
    answers = []
    stored = []
    await asyncio.create_task(answer_early(answers, stored))
    await asyncio.sleep(60)
    assert stored == answers


async def waiting_in_a_declared_host():
    """It is right, since the crash frees the only worker."""
    pool = ThreadPoolExecutor(1)
    with Host("server"):
        pool.submit(threading.Event().wait)
    await asyncio.sleep(1)
    Host("server").crash()
    await asyncio.wrap_future(pool.submit(int))
