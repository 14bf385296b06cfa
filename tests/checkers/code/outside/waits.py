"""Ways to wait outside the scheduler, and a counter that uses them."""

import _thread
import ctypes
import fcntl
import os
import threading
from concurrent.futures import ThreadPoolExecutor

from quorate.harness import Control
from quorate.language import Spec, invariant, request


def on_a_real_lock():
    lock = _thread.allocate_lock()
    lock.acquire()
    lock.acquire()  # on_a_real_lock


def deaf_to_signals(library=ctypes.CDLL):
    native = library(None)
    mutex = ctypes.create_string_buffer(128)
    native.pthread_mutex_init(mutex, None)
    native.pthread_mutex_lock(mutex)
    native.pthread_mutex_lock(mutex)  # deaf_to_signals


def with_the_interpreters_lock():
    deaf_to_signals(ctypes.PyDLL)


def in_an_executor():
    with ThreadPoolExecutor(1) as pool:
        pool.submit(deaf_to_signals).result()


def line_of(mark):
    with open(__file__) as lines:
        (number,) = (at for at, line in enumerate(lines, 1) if line.endswith(f"# {mark}\n"))
    return f"waits.py:{number}"


class Row:
    """A value whose lock the system keeps, as a database keeps that of a row."""

    def __init__(self, path, *, locks_first=True):
        self.path = path
        self.locks_first = locks_first
        self.value = 0

    def add(self):
        value = self.value
        with open(self.path) as file:
            fcntl.flock(file, fcntl.LOCK_EX)  # row
            if self.locks_first:
                value = self.value
            self.value = min(value + 1, 2)


def two_writers(path):
    row = Row(path)
    threads = [threading.Thread(target=row.add) for _ in range(2)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert row.value == 2


class Count(Spec):
    value: int = 0

    @request
    def add(self) -> None:
        self.value = min(self.value + 1, 2)

    @invariant
    def is_small(self) -> bool:
        return self.value <= 2


class Session:
    def __init__(self, row, also):
        self.row = row
        self.also = also

    def apply(self, label, before, after):
        self.also()
        self.row.add()

    def project(self):
        return {"value": self.row.value}

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def __init__(self, path=__file__, also=int, *, threaded=False, locks_first=True):
        self.path = path
        self.also = also
        self.threaded = threaded
        self.locks_first = locks_first

    def start(self, parameters, flaws):
        return Session(Row(self.path, locks_first=self.locks_first), self.also)


class Waiting(Adapter):
    """For commands, which are told by the environment how to wait."""

    def __init__(self):
        super().__init__(also=globals()[os.environ["WAIT"]])
