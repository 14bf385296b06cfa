"""Programs with threads. One that takes `right` has a race unless that is true."""

import asyncio
import contextlib
import queue
import random
import tempfile
import threading
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path
from threading import Lock


def together(*targets):
    threads = [threading.Thread(target=one) for one in targets]
    for one in threads:
        one.start()
    for one in threads:
        one.join()


def guard(right):
    return threading.RLock() if right else contextlib.nullcontext()


def shop(right):
    lock = threading.RLock()
    whole = guard(right)
    left = [1]
    sold = []

    def buy():
        with whole:
            with lock:
                is_there = left[0] > 0
            if is_there:
                with lock:
                    left[0] -= 1
                    sold.append(1)

    return buy, sold


async def split_lock(right=False):
    buy, sold = shop(right)
    together(buy, buy)
    assert len(sold) == 1


def pool_split(right=False):
    buy, sold = shop(right)
    with ThreadPoolExecutor(2) as pool:
        for one in as_completed([pool.submit(buy), pool.submit(buy)]):
            one.result(timeout=5)
    assert len(sold) == 1


async def opposite_order(right=False):
    a = Lock()
    b = Lock()

    def take(first, second):
        with first, second:
            pass

    other = (a, b) if right else (b, a)
    await asyncio.gather(asyncio.to_thread(take, a, b), asyncio.to_thread(take, *other))


def lost_update(right=False):
    lock = guard(right)
    count = 0

    def add():
        nonlocal count
        with lock:
            seen = count
            count = seen + 1

    thread = threading.Thread(target=add)
    thread.start()
    add()
    thread.join(timeout=1)
    assert not thread.is_alive()
    assert count == 2


def lost_wake_up(right=False):
    changed = threading.Condition()
    items = []

    def take():
        is_empty = not items
        with changed:
            if not items if right else is_empty:
                assert changed.wait(5)

    def give():
        with changed:
            items.append(1)
            changed.notify()

    together(take, give)


def stolen_wake_up(right=False):
    returned = threading.Condition()
    idle = [1]

    def borrow():
        with returned:
            while not idle:
                returned.wait()
                if not right:
                    break
            item = idle.pop()
        with returned:
            idle.append(item)
            returned.notify()

    together(borrow, borrow, borrow)


def emptied_queue(right=False):
    jobs = queue.Queue()
    lock = guard(right)
    jobs.put(1)

    def work():
        with lock:
            if not jobs.empty():
                jobs.get_nowait()

    together(work, work)


def half_written(right=False):
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "settings")
        path.write_text("1")

        def write():
            new = path.with_suffix(".new") if right else path
            new.write_text("2")
            new.replace(path)

        together(write, lambda: int(path.read_text()))


class Account:
    def __init__(self):
        self.parts = {"changed": threading.Condition(), "locks": defaultdict(Lock)}


ACCOUNTS = [Account()]


def locks_of_import():
    parts = ACCOUNTS[0].parts
    seen = []

    def visit(name):
        with parts["changed"], parts["locks"]["a"]:
            time.sleep(0.01)
            parts["changed"].notify()
            parts["changed"].wait(0.01)

    def note(name):
        with parts["changed"]:
            seen.append(name)

    together(lambda: visit("a"), lambda: note("a"), lambda: note("b"))
    assert sorted(seen) == ["a", "b"]


def joins_with_the_lock():
    lock = Lock()

    def take():
        with lock:
            pass

    with lock:
        together(take)


def timer_and_barrier(right=False):
    barrier = threading.Barrier(2, timeout=2)
    slots = threading.Semaphore(2 - right)
    marks = []
    watchdog = threading.Timer(10, marks.append, ["late"])
    watchdog.start()
    threading.Thread(target=lambda: [time.sleep(60) for _ in range(99)], daemon=True).start()

    def work():
        barrier.wait()
        with slots:
            marks.append("in")
            marks.append("out")

    together(work, work)
    watchdog.cancel()
    assert marks == ["in", "out"] * 2


def torn_read():
    pair = [0, 0]

    def read():
        first = pair[0]
        assert first == pair[1]

    def write():
        pair[:] = 1, 1

    together(write, read)


def unjoined():
    threading.Thread(target=lambda: (time.sleep(1), 1 / 0)).start()


def spinning():
    done = threading.Event()
    threading.Timer(0.0005, done.set).start()
    while not done.is_set():
        pass


def polls_in_vain():
    states = []
    threading.Thread(target=lambda: states.append("done")).start()
    states.append("begun")
    while states[-1] != "done":
        time.sleep(0.01)


def alone():
    together(int)


def sleeping():
    together(lambda: time.sleep(0.01))


def drawing():
    together(random.random)


def reading_the_clock():
    together(time.time)


async def with_timer():
    await asyncio.gather(asyncio.to_thread(int), asyncio.sleep(0.01))


def through_a_getter(right=False):
    counts = [0]
    whole = guard(right)

    def read():
        return counts[0]

    def count():
        with whole:
            counts[0] = read() + 1

    together(count, count)
    assert counts == [2]


def forgotten_job(right=False):
    with ThreadPoolExecutor(1) as pool:
        job = pool.submit(divmod, 1, 0)
        with contextlib.suppress(ZeroDivisionError):
            list(pool.map(divmod, (1, 2), (0, 0)))
    assert not right or job.exception()


def failing_callback(right=False):
    with ThreadPoolExecutor(1) as pool:
        pool.submit(int, right).add_done_callback(lambda job: 1 / job.result())


def misuses():
    def misuse():
        refused = []
        joins = threading.current_thread().join
        takes = Lock().acquire
        for call in (joins, lambda: time.sleep(-1), lambda: takes(False, 1)):
            try:
                call()
            except (RuntimeError, ValueError):
                refused.append(call)
        assert len(refused) == 3

    together(misuse)
