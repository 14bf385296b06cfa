"""Threads change at native calls, at the callbacks of futures, and inside named libraries."""

import asyncio
import importlib
import io
import os
import sys
from dataclasses import replace
from functools import partial
from pathlib import Path

import numpy as np
import pytest

from quorate.checkers.code.interleaving import interleave
from quorate.checkers.code.interleaving.result import SavedSchedule
from quorate.harness.event_loop.schedule import RULES, Schedule
from quorate.support.errors import UsageError
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.code.interleaving import native_calls
from quorate.tests.checkers.code.interleaving.threaded import together
from quorate.tests.depth import by_depth, when_deep

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("first_failure_is_enough")]
search = partial(interleave, schedules=300, workers=1, time_limit=600)

BOOKS = """\
import threading

class Ledger:
    def __init__(self):
        self.rows = threading.Lock()
        self.totals = threading.Lock()
        self.count = 0

    def post(self):
        with self.rows:
            with self.totals:
                pass

    def audit(self):
        with self.totals:
            with self.rows:
                pass

    def number(self):
        found = self.count
        self.count = found + 1

    def average(self):
        try:
            return 1 / self.count
        finally:
            self.count = 0
"""


@pytest.mark.parametrize(
    "name",
    [
        *("statements", "shared_offset", "callback"),
        *when_deep("link_once", "shared_socket", "listing", "failing_call", "compressing"),
        *when_deep("logging_a_line", "c_function", "callback_of_a_job"),
    ],
)
def test_a_race_is_found_without_lines_and_its_repair_is_quiet(name):
    program = getattr(native_calls, name)
    found = search(program)
    assert found.verdict == "failed", str(found)
    repaired = search(partial(program, right=True), schedules=by_depth(8, 100))
    assert (bool(repaired), repaired.hindrances) == (True, ()), str(repaired)


def test_a_function_of_an_extension_is_a_point():
    assert search(partial(native_calls.around, lambda: np.zeros(1))).verdict == "failed"


def test_calls_that_keep_the_lock_are_no_points():
    def calls():
        return os.getpid(), io.StringIO("a").readlines(), sorted("ab"), dict.fromkeys("a")

    assert search(partial(native_calls.around, calls), schedules=20)


def test_a_schedule_of_the_first_rules_repeats_although_points_were_added():
    saved = SavedSchedule.read(Path(__file__).with_name("rules-1.schedule.json"))
    assert interleave(native_calls.statements, saved=saved).verdict == "failed"
    renumbered = replace(saved, schedule=replace(saved.schedule, rules=RULES))
    stale = interleave(native_calls.statements, saved=renumbered)
    assert stale.ending is None
    assert OmissionKind.STALE_SCHEDULE in [omission.kind for omission in stale.omissions]


def test_a_schedule_of_later_rules_is_refused():
    with pytest.raises(ValueError, match="rules"):
        Schedule.read(Schedule(rules=RULES + 1).document())


@pytest.fixture
def ledger(tmp_path, monkeypatch):
    package = tmp_path / "site-packages" / "accounting"
    package.mkdir(parents=True)
    (package / "__init__.py").touch()
    (package / "unused.py").touch()
    (package / "books.py").write_text(BOOKS)
    monkeypatch.syspath_prepend(package.parent)
    yield importlib.import_module("accounting.books").Ledger
    del sys.modules["accounting"], sys.modules["accounting.books"]


def numbered(ledger, right=False):
    book = ledger()
    native_calls.twice(book.number, right)
    assert book.count == 2


async def numbered_in_jobs(ledger):
    book = ledger()
    await asyncio.gather(asyncio.to_thread(book.number), asyncio.to_thread(book.number))
    assert book.count == 2


@pytest.mark.parametrize(
    ("function", "name"),
    [(numbered, "accounting"), *when_deep((numbered_in_jobs, "accounting.books"))],
)
def test_a_race_inside_a_named_library_is_shown_and_saved(ledger, function, name):
    program = partial(function, ledger)
    found = search(program, libraries=[name])
    assert "accounting/books.py:21)" in " ".join(found.failure.told)
    assert "self.count = found + 1" in [row.text for row in found.failure.rows]
    saved = SavedSchedule.of(found.saved.document())
    assert interleave(program, saved=saved).reason == found.reason


def test_the_table_has_the_line_at_which_a_named_library_raises(ledger):
    found = search(lambda: together(ledger().average), libraries=["accounting"])
    assert "return 1 / self.count" in [row.text for row in found.failure.rows]


def test_a_search_is_complete_only_with_the_libraries_that_ran(ledger):
    program = partial(numbered, ledger, right=True)
    without = search(
        program, lines=True, preemptions=0, schedules=10, libraries="accounting.unused"
    )
    assert (without.document()["complete"], "complete" in str(without)) == (False, False)
    assert "inside the rest of accounting (--library)" in str(without.coverage)
    (doubt,) = (omission for omission in without.omissions if omission.is_doubt)
    assert "no line of accounting.unused ran" in str(doubt)
    named = search(program, lines=True, preemptions=0, schedules=10, libraries=["accounting"])
    assert named.document()["complete"]
    assert "your own files and of accounting, but not within a line" in str(named.coverage)
    assert not any(omission.is_doubt for omission in named.omissions)


def test_a_deadlock_shows_the_lines_of_a_library_that_is_not_named(ledger):
    def program():
        book = ledger()
        together(book.post, book.audit)

    found = search(program)
    waiting = " ".join(found.ending.details)
    assert ("books.py:11)" in waiting, "books.py:16)" in waiting) == (True, True), waiting
    assert "is preempted (accounting/books.py:" in " ".join(found.failure.told)


@pytest.mark.parametrize(
    ("libraries", "message"),
    [
        (["Acounting"], "unknown library 'Acounting'; did you mean 'accounting'"),
        (["accounting,accounting.none"], "unknown library 'accounting.none'"),
        ([""], "unknown library"),
        ([".books"], "unknown library"),
        (["queue"], "part of Python"),
        (["quorate"], "of Quorate"),
        (["numpy.random.mtrand"], "native code"),
        (True, "a list of strings"),
    ],
)
@pytest.mark.usefixtures("ledger")
def test_a_wrong_library_is_refused(libraries, message):
    with pytest.raises(UsageError, match=message):
        search(int, libraries=libraries)
