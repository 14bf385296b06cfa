"""Races that need a switch at a native call, or at a callback. No line of theirs is a point."""

import ctypes
import logging
import os
import socket
import sqlite3
import tempfile
import threading
import zlib
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing, nullcontext
from pathlib import Path


def twice(work, right):
    lock = threading.Lock() if right else nullcontext()

    def guarded():
        with lock:
            work()

    other = threading.Thread(target=guarded)
    other.start()
    guarded()
    other.join()


def statements(right=False):
    def deposit():
        for (balance,) in [*db.execute("select balance from account")]:
            db.execute("update account set balance = ?", (balance + 1,))

    with closing(sqlite3.connect(":memory:", check_same_thread=False)) as db:
        db.executescript("create table account(balance); insert into account values (0)")
        twice(deposit, right)
        assert db.execute("select balance from account").fetchone() == (2,)


def link_once(right=False):
    with tempfile.TemporaryDirectory() as folder:
        link = Path(folder, "link")
        twice(lambda: link.exists() or link.symlink_to(folder), right)


def shared_offset(right=False):
    def read():
        file.seek(0)
        assert file.read(3) == b'"""'

    with open(__file__, "rb") as file:
        twice(read, right)


def shared_socket(right=False):
    def send():
        sender.sendall(b"<")
        sender.sendall(b">")

    sender, receiver = socket.socketpair()
    with sender:
        twice(send, right)
    with receiver, receiver.makefile("rb") as stream:
        assert stream.read() == b"<><>"


def around(call, right=False):
    def count():
        first = next(numbers)
        call()
        assert next(numbers) == first + 1

    numbers = iter(range(4))
    twice(count, right)


def listing(right=False):
    around(lambda: os.listdir(os.sep), right)


def failing_call(right=False):
    around(lambda: os.path.exists(f"{__file__}/none"), right)


def compressing(right=False):
    around(lambda: zlib.compress(b"text"), right)


def logging_a_line(right=False):
    around(lambda: logging.getLogger(__name__).error("text"), right)


def c_function(right=False):
    library = ctypes.CDLL(None)
    around(lambda: library.abs(1), right)


def callback(right=False):
    future = Future()
    pending = {future}
    future.add_done_callback(pending.discard)
    other = threading.Thread(target=future.set_result, args=(1,))
    other.start()
    other.join() if right else future.result()
    assert not pending


def callback_of_a_job(right=False):
    done = []
    with ThreadPoolExecutor(1) as pool:
        job = pool.submit(int)
        job.add_done_callback(done.append)
        pool.shutdown() if right else job.result()
        assert done
