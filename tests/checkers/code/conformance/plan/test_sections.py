"""A threaded step has gaps only where another could notice, and keeps each that holds a race."""

import os
import textwrap
from pathlib import Path

import pytest

from quorate.checkers.code.conformance.crashes.declared import HostProber
from quorate.checkers.code.conformance.crashes.search import CrashTester
from quorate.checkers.code.conformance.overlaps.search import OverlapTester
from quorate.harness.event_loop.resources import PointKind
from quorate.harness.event_loop.threaded.threads import local
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import write
from quorate.tests.depth import quick_cases

__all__ = ["intercepted_once", "own_imports", "quorate"]

SPEC = """
from quorate.language import *

class Tally(Spec):
    count: int = 0

    @request
    def add(self) -> None:
        self.count = min(self.count + 1, 3)

    @crash
    def reboot(self) -> None: ...

    @invariant
    def small(self) -> bool:
        return self.count <= 3
"""
CODE = """
import array, itertools, sqlite3
from contextlib import closing

READ = "SELECT value FROM tally"
WRITE = "UPDATE tally SET value = min(?, 3)"
SCRATCH = dict()

class Store:
    scratch = None

    def __init__(self, folder):
        self.path = str(folder / "db")
        with closing(self.connect()) as db:
            db.execute("CREATE TABLE IF NOT EXISTS tally AS SELECT 0 AS value")
        {start}

    def connect(self):
        db = sqlite3.connect(self.path, isolation_level=None)
        db.row_factory = sqlite3.Row
        return db

    def count(self):
        with closing(self.connect()) as db:
            return db.execute(READ).fetchone()[0]

    def add(self):
        with closing(self.connect()) as db:
{add}
"""
ADAPTER = """
from store import Store
from quorate.harness.system import System, host

class Adapter(System):
    concurrent = threaded = True

    @host
    def store(self, folder):
        return Store(folder)

    def add(self):
        self.store.add()

    def project(self):
        return {"count": self.store.count()}
"""
READS = "value = db.execute(READ).fetchone()[0]\n"
WRITES = "db.execute(WRITE, [value + 1])\n"
BEGINS = 'db.execute("BEGIN IMMEDIATE")\n'
DROPS_ROWS = """
def peek():
    rows = self.connect().execute("SELECT value FROM tally, (SELECT 1 UNION SELECT 2)")
    return rows.fetchone()
peek()
"""
RIGHT = f"{BEGINS}{READS}{WRITES}db.commit()"


def through(place):
    """Right but for a step that comes between two lines, neither of which has an operation."""
    return f"{place} = 1\nstep = {place}\n{place} = 0\n" + RIGHT.replace("+ 1", "+ step")


RACES = {
    "two statements": ("", READS + WRITES),
    "a read before the transaction": ("", f"{READS}{BEGINS}{WRITES}db.commit()"),
    "a deferred transaction": ("", RIGHT.replace(" IMMEDIATE", "")),
    "no patience": ("", f'db.execute("PRAGMA busy_timeout = 0")\n{RIGHT}'),
    "a cursor that a helper has dropped": ("", DROPS_ROWS + READS + WRITES),
    "an attribute": ("", through("self.scratch")),
    "a class": ("", through("Store.scratch")),
    "a module": ("", through("SCRATCH[0]")),
    "an array": ('self.cells = array.array("b", [0])', through("self.cells[0]")),
    "a native counter": (
        "self.numbers = itertools.count(self.count())",
        f"value = next(self.numbers)\n{BEGINS}{WRITES}db.commit()",
    ),
}


@pytest.fixture
def conform(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "")
    monkeypatch.setattr("quorate.checkers.code.conformance.campaign_plan.SCHEDULES", 0)
    monkeypatch.setattr("quorate.checkers.code.conformance.campaign_plan.CRASHES", 0)

    def run(start, add, stage):
        write(Path(), "tally.py", SPEC)
        write(Path(), "store.py", CODE.format(start=start, add=textwrap.indent(add, " " * 12)))
        write(Path(), "adapter.py", ADAPTER)
        words = "--against", "adapter.py:Adapter", "--stages", f"transitions,{stage}"
        return quorate("conform", "tally.py", *words, "--workers", 1, "--fail-fast", "--json", "-")

    return run


@quick_cases("two statements")
@pytest.mark.parametrize("name", RACES)
def test_the_plan_alone_finds_a_race(conform, name):
    ran = conform(*RACES[name], "overlaps")
    assert (ran.status, ran.json["stage"]) == (1, "overlaps")


@pytest.mark.slow
def test_the_plan_alone_finds_a_crash_between_two_transactions(conform):
    ran = conform("", f"{READS}db.execute(WRITE, [2])\n{WRITES}", "crashes")
    assert (ran.status, ran.json["stage"]) == (1, "crashes")


@pytest.fixture
def logged(monkeypatch):
    """Have the workers log a number for each result of a method. Returns a way to read them."""
    log = os.open("numbers.log", os.O_WRONLY | os.O_APPEND | os.O_CREAT)

    def follow(owner, name, number):
        real = getattr(owner, name)

        def method(*arguments):
            result = real(*arguments)
            os.write(log, b"%d " % number(result))
            return result

        monkeypatch.setattr(owner, name, method)
        return lambda: set(map(int, Path("numbers.log").read_text().split()))

    yield follow
    os.close(log)


PRIVATE_STORES = """
notes = {"rows": []}
for row in [*range(3)]:
    notes["rows"].append(row)
    notes[SCRATCH.get("key")] = self.local.note = row
"""
LOCKED = textwrap.indent(READS + WRITES + "self.calls += 1\nvalue = self.calls", "    ")
FEW_SECTIONS = {
    "a transaction": ("", f"{RIGHT}\nvalue = None", 3),
    "own objects": ("import threading; self.local = threading.local()", RIGHT + PRIVATE_STORES, 3),
    "a variable that it does not read again": ("self.calls = 0", f"self.calls += 1\n{RIGHT}", 4),
    "a lock": (
        "import threading; self.lock = threading.Lock(); self.calls = 0",
        f"with self.lock:\n{LOCKED}",
        4,
    ),
}


@quick_cases("a transaction", "a lock")
@pytest.mark.parametrize("name", FEW_SECTIONS)
def test_a_pair_runs_once_between_two_conflicts(conform, logged, name):
    start, add, runs = FEW_SECTIONS[name]
    numbers = logged(OverlapTester, "_swept", len)
    assert conform(start, add, "overlaps").status == 0
    assert numbers() == {runs}


def test_a_crash_comes_before_within_and_after_a_transaction(conform, logged):
    def moments(struck):
        return len({run.moment for run in struck.runs if run.point is PointKind.AWAIT})

    numbers = logged(CrashTester, "_struck_and_weighed", moments)
    assert conform("", RIGHT + "\nvalue = None" * 9, "crashes").status == 0
    assert max(numbers()) == 3


def test_no_probe_reads_the_state_while_a_thread_has_its_turn(conform, logged):
    """The loop's thread runs the watchdog's handler even then."""

    def is_beside(_):
        return local.thread is None and local.threads.running is not None

    numbers = logged(HostProber, "_end_stretch", is_beside)
    assert conform("", RIGHT, "crashes").status == 0
    assert numbers() == {False}
