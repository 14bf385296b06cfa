"""Races through state that outlives a run, or changes without an instruction of the program."""

import os
import threading
import weakref
from contextlib import suppress
from functools import cache, partial
from itertools import count

import pytest

from quorate.checkers.code.interleaving import interleave
from quorate.checkers.code.interleaving.alternation import AlternatingSearch
from quorate.checkers.code.interleaving.reduction import enumeration as reduced
from quorate.tests.checkers.code.interleaving.threaded import together
from quorate.tests.depth import when_deep

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("first_failure_is_enough")]
search = partial(interleave, schedules=200, workers=1, time_limit=600)


class Settings:
    is_loaded = False


SETTINGS = Settings()
TABLE = {"rows": set()}
LOADED = threading.Event()


def first_then(change, has_changed):
    def check():
        assert has_changed()

    together(change, check)


@pytest.mark.parametrize(
    ("change", "has_changed"),
    [
        (lambda: TABLE["rows"].add(1), lambda: TABLE["rows"]),
        (lambda: setattr(Settings, "is_loaded", True), lambda: Settings.is_loaded),
        *when_deep(
            (lambda: setattr(SETTINGS, "is_loaded", True), lambda: SETTINGS.is_loaded),
            (LOADED.set, LOADED.is_set),
        ),
    ],
)
def test_an_earlier_run_does_not_hide_a_race_on_global_state(change, has_changed):
    assert "AssertionError" in search(partial(first_then, change, has_changed)).reason


def test_state_that_is_restored_has_not_changed():
    def program():
        together(partial(TABLE["rows"].add, 1), int)
        TABLE["rows"].clear()

    found = search(program, lines=True)
    assert "complete for any number" in str(found)
    assert "shared a process" not in str(found)


def test_a_native_cache_does_not_hide_a_race():
    load = cache(int)
    found = search(partial(first_then, load, lambda: load.cache_info().currsize))
    assert "AssertionError" in found.reason


def test_what_a_later_order_leaves_does_not_hide_a_race():
    surprises = count()

    def program():
        marks = []
        together(*(partial(marks.append, mark) for mark in "abc"))
        if marks != [*"abc"] and next(surprises) == 0:
            assert marks != [*"cba"]

    assert "AssertionError" in search(program).reason


def test_orders_that_share_a_process_are_named(monkeypatch):
    monkeypatch.setattr(reduced, "can_read_frames", lambda: False)
    found = search(partial(together, int, int), schedules=12, preemptions=0)
    assert "runs shared a process" in str(found)
    assert found.document()["shared_process"]


def test_a_reduced_search_that_is_short_of_time_shares_a_process_and_says_so(monkeypatch):
    def hurried(*args):
        return AlternatingSearch(*args[:-1], has_time=lambda: False)

    monkeypatch.setitem(interleave.__globals__, "AlternatingSearch", hurried)
    covered = search(partial(together, int, int)).coverage
    assert (covered.is_exhausted, covered.shares_process) == (True, True)


def native_callback():
    kept = [Settings()]
    alive = set()
    alive.add(weakref.ref(kept[0], alive.discard))
    first_then(kept.clear, lambda: not alive)


def relay(inner):
    yield from inner


def inner_generator(end):
    inner = (number for number in (1, 2))
    outer = [relay(inner)]
    next(outer[0])
    first_then(partial(end, outer), lambda: not next(inner, 0))


class View:
    def __init__(self, table):
        self.keys = table.keys

    def __getitem__(self, key):
        return key


def borrowed_keys():
    table = {}
    first_then(partial(table.setdefault, 1), partial(dict, View(table)))


def copied_keywords():
    make = partial(dict)
    made = []
    together(lambda: made.append(partial(make)()), lambda: make.keywords.update(key=1))
    assert made == [{}]


def truth_of_a_member():
    class Groups(dict):
        def __contains__(self, key):
            return self[key]

    groups = Groups(admins=[])
    first_then(lambda: groups["admins"].append(1), lambda: "admins" in groups)


def delegated_call():
    items = []

    class Delegate:
        def __get__(self, owner, cls):
            return items.append

    class Adder:
        __call__ = Delegate()

    first_then(partial(Adder(), 1), lambda: items)


@pytest.mark.parametrize(
    "program",
    [
        native_callback,
        partial(inner_generator, lambda outer: outer[0].close()),
        partial(inner_generator, list.clear),
        *when_deep(borrowed_keys, copied_keywords, truth_of_a_member, delegated_call),
    ],
)
def test_a_change_by_the_interpreter_itself_is_tried_in_both_orders(program):
    found = search(program)
    assert "AssertionError" in found.reason, str(found)


def shared_generator(orders):
    numbers = (number for number in (1, 2))
    taken = []

    def take():
        taken.append(next(numbers))
        with suppress(KeyError):
            raise KeyError  # It needs the thread's stack of exceptions to be intact.

    together(take, take)
    assert taken in orders


def test_a_switch_at_a_yield_leaves_the_interpreter_intact():
    found = search(partial(shared_generator, [[1, 2], [2, 1]]))
    assert found.coverage.is_exhausted
    assert "AssertionError" in search(partial(shared_generator, [[1, 2]])).reason


def test_threads_switch_between_the_values_of_a_generator():
    def values(table):
        yield from table.values()

    def program():
        table = {1: 1, 2: 2}
        together(lambda: [].append(sum(values(table))), table.clear)

    assert "changed size" in search(program).reason


def test_an_order_that_ends_the_process_is_named():
    def program():
        marks = []
        together(partial(marks.append, 1), lambda: marks or os._exit(1))

    assert "while the orders of the threads were tried" in " ".join(
        search(program, schedules=8).notes
    )
