"""A native call is no point while its thread may hold a lock that the scheduler does not know."""

import io
import logging
import multiprocessing
import os
import sqlite3
from functools import partial

import pytest

from quorate.checkers.code.interleaving import interleave
from quorate.tests.checkers.code.interleaving.native_calls import around
from quorate.tests.checkers.code.interleaving.threaded import together

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("first_failure_is_enough")]
search = partial(interleave, workers=1, time_limit=600)


def lock_of_processes():
    lock = multiprocessing.Lock()

    def work():
        with lock:
            os.getcwd()

    return work


def traced_statement():
    connection = sqlite3.connect(":memory:", check_same_thread=False)
    log = logging.getLogger(__name__)
    connection.set_trace_callback(lambda statement: log.error("ran %s", statement))
    return lambda: connection.execute("SELECT 1").fetchall()


def buffered_stream():
    class Raw(io.RawIOBase):
        def writable(self):
            return True

        def write(self, data):
            os.getcwd()
            return len(data)

    stream = io.BufferedWriter(Raw(), 1)
    return lambda: stream.write(b"more than it holds")


@pytest.mark.parametrize("make", [lock_of_processes, traced_statement, buffered_stream])
def test_no_run_blocks_and_the_skipped_point_is_named(make):
    found = search(lambda: together(*[make()] * 2), schedules=24)
    assert (bool(found), found.hindrances) == (True, ()), str(found)
    assert "while a real lock may be held" in " ".join(found.notes)


def test_calls_are_points_again_after_the_release():
    def program():
        work = lock_of_processes()
        around(lambda: (work(), os.getcwd()))

    assert "AssertionError" in search(program, schedules=300).reason
