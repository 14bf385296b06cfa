"""The runs that `interleave` needs with the reduction, and what it says without it."""

import math
import sys
import threading
import weakref
from functools import partial

import pytest

from quorate.checkers.code.interleaving import alternation, interleave
from quorate.checkers.code.interleaving.reduction import enumeration
from quorate.checkers.code.interleaving.result import SavedSchedule
from quorate.support import watchdog
from quorate.tests.checkers.code.interleaving.threaded import together
from quorate.tests.depth import by_depth, quick_cases, shallow_cases, when_deep

STARTED = []


def search(program, schedules=600, **options):
    return interleave(program, schedules=schedules, workers=1, time_limit=600, **options)


def around_a_lock(threads):
    lock = threading.Lock()
    total = [0]

    def add():
        with lock:
            total[0] += 1

    together(*[add] * threads)
    assert total == [threads]


@pytest.mark.slow
@shallow_cases("3-6-True")
@pytest.mark.parametrize(
    ("threads", "orders", "lines"), [(4, 24, False), (3, 6, True), *when_deep((5, 120, True))]
)
def test_each_order_of_taking_a_lock_is_run_and_few_others(threads, orders, lines, monkeypatch):
    if threads > 4:  # The estimate of this search is so high that it would give way to the other.
        monkeypatch.setattr(alternation, "HEAD_START", math.inf)
    found = search(partial(around_a_lock, threads), schedules=1200, lines=lines)
    assert found.coverage.is_exhausted
    assert 1 + orders <= found.schedules <= 1 + 2 * orders


@pytest.mark.slow
def test_the_ticks_of_the_watchdog_add_no_runs(monkeypatch):
    def work():
        for _ in range(400):
            int("9" * 4000)  # A tick in native work is handled outside the trace function.

    def program():
        other = threading.Thread(target=work)
        other.start()
        with threading.Lock():  # It begins a step of the main thread, which gets the ticks.
            work()
        other.join()

    monkeypatch.setattr(watchdog, "TICK", 0.005)
    found = search(program, schedules=10)
    assert (found.schedules, found.coverage.is_exhausted) == (2, True)


@pytest.mark.slow
def test_threads_that_share_nothing_have_one_order():
    def program():
        results = [0, 0, 0]

        def work(index):
            own = {}
            for number in range(3):
                own[number] = [number]
            print("done", index)  # noqa: T201 - it orders nothing
            results[index] = len(own)

        together(*[partial(work, index) for index in range(3)])

    found = search(program, lines=True)
    assert (found.schedules, found.coverage.is_exhausted) == (2, True)


@pytest.mark.slow
def test_a_reduced_search_that_is_cut_short_claims_nothing():
    assert search(partial(around_a_lock, 4), 12, preemptions=2).coverage is None


@pytest.mark.slow
def test_runs_that_need_a_process_each_are_reduced():
    def program():
        assert not STARTED
        STARTED.append(True)
        around_a_lock(2)

    found = search(program)
    assert (found.schedules, found.coverage.is_exhausted) == (4, True)


@pytest.mark.slow
@pytest.mark.usefixtures("first_failure_is_enough")
def test_a_race_that_needs_four_preemptions_is_found_and_replays():
    def program():
        marks = []

        def mark(name):
            for _ in range(3):
                marks.append(name)  # noqa: PERF401 - each is a step

        together(partial(mark, "a"), partial(mark, "b"))
        assert "".join(marks) != "ababab"

    found = search(program)
    assert "AssertionError" in found.reason
    assert found.schedules <= 1 + 20
    assert (
        interleave(program, saved=SavedSchedule.of(found.saved.document())).reason == found.reason
    )


class Finalized:
    def __del__(self):
        pass


def drops_a_list():
    len([Finalized()])


def drops_a_generator():
    def numbers():
        try:
            yield 1
        finally:
            pass

    started = numbers()
    next(started)
    del started


@quick_cases("Finalized-finalizer")
@pytest.mark.parametrize(
    ("work", "reason"),
    [
        (Finalized, "finalizer"),
        (drops_a_list, "finalizer"),
        (drops_a_generator, "finalizer"),
        (lambda: weakref.finalize(set(), int), "finalizer"),
        (lambda: threading.current_thread().ident, "identifier"),
        (lambda: sys.setprofile(None), "sys.setprofile"),
    ],
)
def test_a_program_that_cannot_be_followed_is_searched_in_full(work, reason):
    found = search(partial(together, work, work), by_depth(6, 20), preemptions=0)
    assert not found.coverage.is_exhausted
    assert any("not skipped" in note and reason in note for note in found.notes)


@pytest.mark.slow
def test_an_unknown_interpreter_is_named(monkeypatch):
    monkeypatch.setattr(enumeration, "can_read_frames", lambda: False)
    found = search(partial(around_a_lock, 2), 6, preemptions=0)
    assert (found.coverage.preemptions, found.coverage.is_exhausted) == (0, False)
    assert any("this build of Python" in note for note in found.notes)
