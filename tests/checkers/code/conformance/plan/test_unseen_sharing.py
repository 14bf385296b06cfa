"""Races in steps that seem to share nothing, when each runs alone and only its calls are seen."""

import textwrap
from pathlib import Path

import pytest

from quorate.checkers.code.interleaving import Interleaving
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import write
from quorate.tests.depth import quick_cases

__all__ = ["intercepted_once", "own_imports", "quorate"]

SPEC = """
from quorate.language import *

class Pair(Spec):
    is_used: bool = False

    @request
    def first(self) -> None:
        self.is_used = True

    @request
    def second(self) -> None: ...

    @invariant
    def typed(self) -> bool:
        return self.is_used in (False, True)
"""
CODE = """
import sqlite3, threading
from contextlib import closing

READ = "SELECT value FROM numbers"
WRITE = "UPDATE numbers SET value = value"
FLAG = False

class Store:
    def __init__(self, folder):
        self.path = str(folder / "db")
        self.lock = threading.Lock()
        self.flag = False
        self.flags = dict(busy=False)
        self.queues = dict(jobs=[])
        self.db = self.connect()
        self.db.execute("CREATE TABLE numbers AS SELECT 1 AS value UNION SELECT 2")
        self.db.execute("CREATE TABLE uses AS SELECT 0 AS is_used")

    def connect(self, timeout=5):
        return sqlite3.connect(self.path, timeout, isolation_level=None, check_same_thread=False)

    def use(self):
        with closing(self.connect()) as db:
            db.execute("UPDATE uses SET is_used = 1")

    def is_used(self):
        with closing(self.connect()) as db:
            return db.execute("SELECT is_used FROM uses").fetchall() == [(1,)]

    def mark(self):
        self.flag = True

    def first(self):
{first}

    def second(self):
{second}
"""
ADAPTER = """
from store import Store
from quorate.harness.system import System, host

class Adapter(System):
    concurrent = threaded = True

    @host
    def store(self, folder):
        return Store(folder)

    def first(self):
        self.store.use()
        self.store.first()

    def second(self):
        self.store.second()

    def project(self):
        return {"is_used": self.store.is_used()}
"""


def reads_twice(place):
    return f"with self.lock:\n    before = {place}\n    after = {place}\nassert before == after"


def if_busy(statement):
    return f"if self.lock.locked():\n    {statement}"


IMPATIENT = "with closing(self.connect(0)) as db:\n    db.execute(WRITE)"
PATIENT = "with closing(self.connect()) as db:\n    db.execute(WRITE)"
RACES = {
    "an equal attribute": (reads_twice("self.flag"), "self.flag = self.lock.locked()"),
    "an equal global": (reads_twice("FLAG"), "global FLAG\nFLAG = self.lock.locked()"),
    "an equal item of an alias": (
        reads_twice('self.flags["busy"]'),
        'flags = self.flags\nflags["busy"] = self.lock.locked()',
    ),
    "an equal update": (
        reads_twice('self.flags["busy"]'),
        "[self.flags][0].update(busy=self.lock.locked())",
    ),
    "a store that no lone step reaches": (reads_twice("self.flag"), if_busy("self.flag = True")),
    "a method that no lone step reaches": (
        reads_twice("len(self.flags)"),
        if_busy("self.flags.clear()"),
    ),
    "an item that no lone step reaches": (
        reads_twice('len(self.queues["jobs"])'),
        if_busy('self.queues["jobs"].append(1)'),
    ),
    "an alias that no lone step reaches": (
        reads_twice('len(self.queues["jobs"])'),
        if_busy('jobs = self.queues.get("jobs"); jobs.append(1)'),
    ),
    "a helper that no lone step reaches": (reads_twice("self.flag"), if_busy("self.mark()")),
    "an attribute of a shared connection": (
        reads_twice("self.db.total_changes"),
        "self.db.execute(WRITE)",
    ),
    "rows of a loop": (
        "rows = self.connect().execute(READ)\nfor row in rows:\n    pass",
        IMPATIENT,
    ),
    "a dropped cursor": ("rows = self.connect().execute(READ)\nrows = None", IMPATIENT),
}
UPGRADES = "db.execute(READ).fetchall()\ndb.execute(WRITE)\ndb.commit()\ndb.close()"
NO_WRITE_LOCK = {
    "a temporary table": (
        'db.execute("CREATE TEMP TABLE notes (note)")\ndb.execute("BEGIN")\n'
        'db.execute("INSERT INTO notes VALUES (1)")'
    ),
    "a write of no rows": 'db.execute("BEGIN")\ndb.executemany(WRITE, [])',
    "a script that commits": 'db.execute("BEGIN IMMEDIATE")\ndb.executescript("BEGIN")',
}
RACES |= {
    name: (f"db = self.connect()\n{begins}\n{UPGRADES}", PATIENT)
    for name, begins in NO_WRITE_LOCK.items()
}


@quick_cases("an equal attribute", "rows of a loop")
@pytest.mark.parametrize("name", RACES)
def test_the_plan_alone_finds_a_race(quorate, monkeypatch, name):
    monkeypatch.setenv("QUORATE_COUNTS", "")
    monkeypatch.setattr("quorate.checkers.code.conformance.campaign_plan.SCHEDULES", 0)
    monkeypatch.setattr(
        "quorate.checkers.code.conformance.overlaps.search.OverlapTester._with_delays",
        lambda *_: Interleaving(),
    )
    first, second = (textwrap.indent(body, " " * 8) for body in RACES[name])
    write(Path(), "pair.py", SPEC)
    write(Path(), "store.py", CODE.format(first=first, second=second))
    write(Path(), "adapter.py", ADAPTER)
    words = "--against", "adapter.py:Adapter", "--stages", "transitions,overlaps", "--workers", 1
    ran = quorate("conform", "pair.py", *words, "--fail-fast", "--json", "-")
    assert (ran.status, ran.json["stage"]) == (1, "overlaps"), ran
