"""An interception leaves the standard library and the program as it has found it."""

import gc
import os
import queue
import threading

import pytest

from quorate.harness.event_loop.intercepting import (
    intercepting,
    wrap_all_locks,
    wrap_all_locks_once,
)
from quorate.support import heap
from quorate.support.stalls import is_excused

pytestmark = pytest.mark.slow


def test_both_simple_queues_are_as_before():
    before = queue.SimpleQueue, vars(queue)["_PySimpleQueue"]
    with intercepting():
        assert queue.SimpleQueue is before[1]
    assert (queue.SimpleQueue, vars(queue)["_PySimpleQueue"]) == before
    assert before[0] is not before[1]


def test_a_table_of_locks_is_as_before_but_for_what_the_program_changed():
    table = {key: threading.Lock() for key in range(1000)}
    wanted = {key: id(lock) for key, lock in table.items() if key}
    with intercepting():
        wrap_all_locks()
        assert set(map(id, table.values())).isdisjoint(wanted.values())
        del table[0]
    assert {key: id(lock) for key, lock in table.items()} == wanted


def test_a_callback_of_the_collector_is_no_part_of_a_run():
    """That of Hypothesis reads the clock, and then no search of threads was complete."""
    phases = []
    gc.callbacks.append(callback := lambda phase, _: phases.append(phase))
    try:
        with intercepting():
            phases.clear()
            gc.collect(0)
            assert not phases
        gc.collect(0)
        assert phases
    finally:
        gc.callbacks.remove(callback)


def test_an_interception_leaves_nothing_that_the_next_has_to_look_through():
    def holders():
        with intercepting():
            pass
        return len(heap.referrers([os.kill]))

    first = holders()
    assert holders() <= first


def test_no_search_of_the_heap_counts_as_the_time_of_a_call(monkeypatch):
    searches = []

    def noting(real):
        return lambda *objects: searches.append(is_excused()) or real(*objects)

    for name in ("get_objects", "get_referrers"):
        monkeypatch.setattr(gc, name, noting(getattr(gc, name)))
    with intercepting():
        wrap_all_locks_once()
    assert set(searches) == {True}
