"""Deadlines, on a clock that the test moves, and handlers for one kind of limit."""

import copy
import gc
import math
import pickle
import signal
import sys
import weakref
from contextlib import suppress

import pytest

from quorate.language.ir.capacity import Capacity, CapacityLimitReached, OutOfCapacity
from quorate.support.limits import (
    INTERRUPTED,
    Cancelled,
    Cause,
    Deadline,
    Limit,
    LimitReached,
    OverallLimit,
    Reason,
    Stop,
    cause_of,
    interrupting_after,
    kind_of,
    limited_overall,
    overall_limit,
    raise_if_cancelled,
    repeat_if_dropped,
    reworded,
)


def test_a_deadline_counts_what_was_spent_before(manual_clock):
    deadline = Deadline(10, spent=3)
    manual_clock.advance(5)
    assert (deadline.elapsed, deadline.remaining, deadline.check()) == (8, 2, 2)
    assert not deadline.is_over
    manual_clock.advance(2)
    assert deadline.is_over
    with pytest.raises(LimitReached, match="the time limit was reached") as raised:
        deadline.check()
    assert raised.value.limit is Limit.TIME


def test_without_a_limit_the_time_is_never_over(manual_clock):
    deadline = Deadline()
    manual_clock.advance(1e9)
    assert (deadline.is_over, deadline.remaining, deadline.check()) == (False, math.inf, None)


def test_a_part_of_the_work_ends_with_the_whole(manual_clock):
    assert [Deadline(10).within(one).remaining for one in (4, 20, math.inf)] == [4, 10, 10]


def test_waiting_is_no_work(manual_clock):
    work = [0]
    manual_clock.process_time = lambda: work[0]
    deadline = Deadline(100).within_work(10)
    part = deadline.within(4)
    manual_clock.advance(50)
    assert (deadline.remaining, part.remaining) == (10, 4)
    work[0] = 4
    assert (deadline.is_over, part.is_over) == (False, True)
    manual_clock.advance(50)
    assert deadline.is_over


@pytest.mark.parametrize("kind", Limit)
def test_a_handler_lets_other_kinds_pass(kind):
    def handled(error):
        try:
            with Limit.STEPS.suppressed():
                raise error
        except Limit.TIME.reached():
            return Limit.TIME
        except Exception:  # noqa: BLE001
            return None
        return Limit.STEPS

    assert handled(LimitReached("why", kind)) is (
        kind if kind in (Limit.TIME, Limit.STEPS) else None
    )
    assert handled(TimeoutError()) is None


def test_the_kind_survives_the_way_from_a_worker():
    copy = pickle.loads(pickle.dumps(LimitReached("why", Limit.MEMORY, 7)))
    assert (str(copy), copy.limit, copy.done) == ("why", Limit.MEMORY, 7)
    full = CapacityLimitReached(OutOfCapacity(Capacity(4, "queue"), 5, "queue"), "why")
    copy = pickle.loads(pickle.dumps(full))
    assert (str(copy), copy.limit) == ("queue grows to 5 elements; why", Limit.CAPACITY)


def test_a_limit_is_not_raised_where_the_garbage_collector_would_drop_it(monkeypatch):
    monkeypatch.setattr("quorate.support.limits._interruptible_files", {__file__})
    monkeypatch.setattr("quorate.support.limits._TICK", 0)
    monkeypatch.setattr("quorate.support.watchdog.TICK", 600)
    ended = []

    def tick_twice(phase, _):
        signal.raise_signal(signal.SIGVTALRM)
        signal.raise_signal(signal.SIGVTALRM)
        ended.append(phase)

    with interrupting_after(0):
        gc.callbacks.append(tick_twice)
        try:
            gc.collect(0)
        finally:
            gc.callbacks.remove(tick_twice)
        with pytest.raises(LimitReached):
            tick_twice("outside", None)
    assert set(ended) == {"start", "stop"}


@pytest.mark.parametrize(
    ("kind", "limit", "words"),
    [
        (Limit.TIME, 0.5, "the limit of 0.5 seconds"),
        (Limit.STATES, 1000, "the limit of 1,000 states"),
        (Limit.DEPTH, 7, "the limit of depth 7"),
        (Limit.MEMORY, None, "the memory limit"),
    ],
)
def test_a_stop_has_its_words_and_survives_the_way_from_a_worker(kind, limit, words):
    error = pickle.loads(pickle.dumps(LimitReached(Stop.at(kind, limit))))
    stop = Stop.of(error)
    assert (stop, stop.kind, stop.limit, error.limit) == (f"{words} was reached", kind, limit, kind)


@pytest.mark.parametrize(
    "copied", [copy.copy, copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x))]
)
def test_a_copy_of_a_stop_is_the_same_reason(copied):
    for stop in INTERRUPTED, Stop.at(Limit.STATES, 5), OverallLimit(1, 0).reason:
        assert (copied(stop), vars(copied(stop))) == (stop, vars(stop))


def test_other_words_keep_what_a_reason_knows():
    stop = pickle.loads(pickle.dumps(reworded(Stop.at(Limit.STATES, 5), "too many")))
    assert (stop, kind_of(stop), stop.limit) == ("too many", Limit.STATES, 5)
    assert cause_of(stop) is Cause.OUT_OF_TIME
    chosen = reworded(Reason("left out", Cause.CHOSEN), "not wanted")
    assert (kind_of(chosen), cause_of(chosen)) == (None, Cause.CHOSEN)
    assert kind_of(reworded("stuck", "interrupted")) is None


def test_a_limit_can_be_shown_in_another_unit():
    assert Stop.at(Limit.MEMORY, shown="5 MiB") == "the memory limit of 5 MiB was reached"


def test_a_kind_that_is_named_counts_more_than_that_of_the_reason():
    assert LimitReached(Stop.at(Limit.TIME), Limit.METHOD).limit is Limit.METHOD


def spin():
    while True:
        with suppress(Exception, KeyboardInterrupt):
            sum(range(1000))


def past_the_limit(work):
    with pytest.raises(LimitReached, match="of 1 second"), limited_overall(1, spent=60):
        work()


def test_an_overall_limit_knows_that_it_has_ended_the_work():
    with suppress(LimitReached), limited_overall(1, spent=60):
        limit = overall_limit()
        spin()
    assert limit.has_interrupted


def test_an_outer_limit_passes_an_inner_one():
    def work():
        with suppress(LimitReached), limited_overall(600):
            spin()

    past_the_limit(work)


def test_a_search_that_was_cancelled_ends_its_caller_too():
    def work():
        try:
            spin()
        except Cancelled as error:
            reason = Stop.of(error)
        raise_if_cancelled(reason)

    past_the_limit(work)


def test_a_cancellation_that_was_dropped_comes_again(monkeypatch):
    def work():
        doomed = set()
        weakref.finalize(doomed, spin)
        del doomed
        spin()

    monkeypatch.setattr(sys, "unraisablehook", repeat_if_dropped)
    past_the_limit(work)
