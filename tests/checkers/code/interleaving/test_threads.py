"""Threads under the scheduler: where they change, and how far their orders are all tried."""

import asyncio
from functools import partial

import pytest

from quorate.checkers.code.interleaving import interleave
from quorate.checkers.code.interleaving.enumeration import ChoiceRecorder, ThreadEnumeration
from quorate.checkers.code.interleaving.reduction import enumeration as reduced
from quorate.checkers.code.interleaving.result import SavedSchedule
from quorate.checkers.code.interleaving.running import run
from quorate.harness.event_loop.schedule import Schedule
from quorate.harness.event_loop.threaded.threads import as_program
from quorate.support.errors import UsageError
from quorate.support.processes import ProcessPool
from quorate.tests.checkers.code.interleaving import threaded
from quorate.tests.depth import by_depth, shallow_cases, when_deep

pytestmark = pytest.mark.slow


def search(program, schedules=600, **options):
    return interleave(program, schedules=schedules, workers=1, time_limit=60, **options)


@pytest.mark.parametrize(
    ("name", "failure"),
    [
        ("split_lock", "AssertionError"),
        ("opposite_order", "waits for ever"),
        ("lost_update", "AssertionError"),
        ("stolen_wake_up", "IndexError"),
        ("half_written", "ValueError"),
        ("through_a_getter", "AssertionError"),
        ("forgotten_job", "job 1 raised ZeroDivisionError"),
        ("failing_callback", "a callback raised ZeroDivisionError"),
        *when_deep(
            ("pool_split", "AssertionError"),
            ("lost_wake_up", "AssertionError"),
            ("emptied_queue", "Empty"),
            ("timer_and_barrier", "AssertionError"),
        ),
    ],
)
@pytest.mark.usefixtures("first_failure_is_enough")
def test_a_race_is_told_from_its_repair(name, failure):
    program = getattr(threaded, name)
    assert failure in search(program).reason
    repaired = search(partial(program, right=True), by_depth(16, 2000))
    assert repaired, str(repaired)


@pytest.mark.usefixtures("first_failure_is_enough")
def test_two_reads_are_parted_only_on_request_and_the_schedule_keeps_that():
    found = search(threaded.torn_read, 6)
    assert found
    assert not found.document()["complete"]
    assert "complete" not in str(found)
    found = search(threaded.torn_read, lines=True)
    saved = SavedSchedule.of(found.saved.document())
    assert interleave(threaded.torn_read, saved=saved).reason == found.reason
    assert "AssertionError" in found.reason


def test_the_exception_of_an_awaited_job_is_retrieved():
    async def program():
        with pytest.raises(ValueError, match="invalid literal"):
            await asyncio.to_thread(int, "x")

    found = search(program, 4)
    assert (bool(found), "ValueError" in str(found)) == (True, False), str(found)


@shallow_cases("among all objects")
@pytest.mark.parametrize("few", [0, 10**6], ids=["among all objects", "among referrers"])
def test_locks_that_were_made_on_import_wait_in_virtual_time(few, monkeypatch):
    monkeypatch.setattr("quorate.support.heap.searching._FEW", few)
    assert search(threaded.locks_of_import, 8)


def test_a_plain_function_that_deadlocks_names_the_line_of_each_thread():
    found = search(threaded.joins_with_the_lock)
    assert [one.partition(" (threaded.py:")[0] for one in found.ending.details] == [
        "the main thread",
        "thread take#1",
    ]


def test_a_plain_function_ends_with_its_last_thread():
    assert "ZeroDivisionError" in search(threaded.unjoined).reason


@pytest.mark.usefixtures("few_last_turns")
def test_a_plain_function_that_polls_for_ever_fails():
    assert "has not ended" in search(threaded.polls_in_vain).reason


def test_calls_that_python_refuses_are_refused():
    assert search(threaded.misuses, 1)


def test_generous_time_outs_do_not_alarm():
    assert search(partial(threaded.timer_and_barrier, right=True), 16)


def test_a_thread_that_spins_gives_way():
    assert search(threaded.spinning, 1)


@pytest.mark.parametrize(
    "name", ["alone", "sleeping", "drawing", "reading_the_clock", "with_timer"]
)
def test_a_search_is_complete_only_if_nothing_but_the_order_varies(name):
    found = search(getattr(threaded, name), 30, lines=True, preemptions=0)
    assert found
    assert found.document()["complete"] == ("complete" in str(found)) == (name == "alone")
    assert any("not every order" in one for one in found.notes) == (name == "with_timer")


def test_a_search_that_is_cut_short_states_the_bound_that_it_reached(monkeypatch):
    monkeypatch.setattr(reduced, "can_read_frames", lambda: False)
    found = search(partial(threaded.split_lock, right=True), 12, preemptions=2)
    assert found.coverage.preemptions == 0
    assert any("not every order with up to 2 preemptions" in one for one in found.notes)
    with pytest.raises(UsageError, match="preemptions"):
        search(threaded.alone, preemptions=-1)


def _orders_by_hand(scripts, left, last=None, holder=None):
    """The orders of marks with some preemptions left. `(` takes the lock, and `)` frees it."""
    able = [at for at, one in enumerate(scripts) if one and not (one[0] == "(" and holder)]
    found = set() if able else {""}
    for at in able:
        if (rest := left - (last in able and at != last)) >= 0:
            step = scripts[at][0]
            after = [*scripts[:at], scripts[at][1:], *scripts[at + 1 :]]
            later = _orders_by_hand(after, rest, at, step == "(" or (holder and step != ")"))
            found |= {step.strip("()") + one for one in later}
    return found


def orders_agree(scripts, bound):
    found = set()

    def program():
        marks = []
        lock = threaded.Lock()
        steps = {"(": lock.acquire, ")": lock.release}

        def follow(script):
            for step in [steps.get(one) or partial(marks.append, one) for one in script]:
                step()

        threaded.together(*[partial(follow, one) for one in scripts])
        found.add("".join(marks))

    def attempt(schedule):
        recorder = ChoiceRecorder(schedule)
        return run(as_program(program), recorder, patience=5000, limit=100), recorder.choices

    def enumerated(_):
        orders = ThreadEnumeration(Schedule(lines=True), bound)
        assert not any(one.ending for one in orders.runs(attempt))
        return found, orders.coverage

    (finished,) = ProcessPool().run(enumerated, [None])
    orders, coverage = finished.result()
    assert (coverage.preemptions, coverage.is_complete) == (bound, True)
    return orders == _orders_by_hand(scripts, bound)


@pytest.mark.parametrize(("scripts", "bound"), [(["ab", "c", "d"], 0), (["(ab)c", "d(e)"], 1)])
def test_the_orders_are_those_that_a_recursion_finds(scripts, bound):
    assert orders_agree(scripts, bound)


def test_a_pass_says_how_long_the_main_thread_was_preempted():
    limit = "the main thread is preempted for at most 20 ms at a time"
    assert limit in search(partial(threaded.split_lock, right=True), 4).notes
    assert limit not in search(threaded.split_lock).notes
