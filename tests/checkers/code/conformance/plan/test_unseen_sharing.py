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
{start}

    def connect(self, timeout=5):
        options = dict(timeout=timeout, isolation_level=None, check_same_thread=False)
        return sqlite3.connect(self.path, **options)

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

{module}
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

CLOSURES = """
def counter():
    count = 0
    def read():
        return count
    def add():
        nonlocal count
        count += 1
    return read, add
"""
PRIVATE_GLOBAL = """
__count = 0
def read():
    return __count
def store(count):
    global __count
    __count = count
"""
KEEPER = """
import queue
def keep(lists, wake):
    lists.put(own := [])
    while wake.get():
        own.append(1)
"""
WITH_SETUP = {
    "a local variable of another thread": (
        "if not self.lists.empty():\n    own = self.lists.get()\n"
        + textwrap.indent(reads_twice("len(own)"), "    "),
        "self.wake.put(True)",
        (
            "self.lists, self.wake = queue.Queue(), queue.Queue()\n"
            "threading.Thread(target=keep, args=[self.lists, self.wake], daemon=True).start()"
        ),
        KEEPER,
    ),
    "a file that is flushed when it is dropped": (
        'file = open(self.note, "w")\nfile.write("a")\nfile = None\nopen(self.note, "w").close()',
        "assert not self.note.read_text()",
        'self.note = folder / "note"\nself.note.touch()',
    ),
    "a variable of a closure": (
        reads_twice("self.read()"),
        "self.add()",
        "self.read, self.add = counter()",
        CLOSURES,
    ),
    "a global with two underscores": (
        reads_twice("read()"),
        "store(read() + 1)",
        "store(0)",
        PRIVATE_GLOBAL,
    ),
    "a module that a function imports": (
        "import settings\n" + reads_twice("settings.count"),
        "import settings\nsettings.count += 1",
        "import settings\nsettings.count = 0",
    ),
    "a module of a namespace package": (
        reads_twice("app.settings.count"),
        "app.settings.count += 1",
        "app.settings.count = 0",
        "import app.settings",
    ),
    "a variable of Python's library": (
        reads_twice("ftplib.FTP.port"),
        "ftplib.FTP.port += 1",
        "ftplib.FTP.port = 21",
        "import ftplib",
    ),
    "a bound method of a native counter": (
        "before = self.number()\nafter = self.number()\nassert after == before + 1",
        "self.number()",
        "self.number = itertools.count().__next__",
        "import itertools",
    ),
    "an object in a weak dictionary": (
        'job = self.jobs["job"] = Job()\n' + reads_twice("job.count"),
        'if job := self.jobs.get("job"):\n    job.count += 1',
        "self.jobs = weakref.WeakValueDictionary()",
        "import weakref\nclass Job:\n    count = 0",
    ),
    "the default of a context variable": (
        reads_twice("len(self.notes.get())"),
        "self.notes.get().append(1)",
        'self.notes = contextvars.ContextVar("notes", default=[])',
        "import contextvars",
    ),
    "a view of a buffer": (
        reads_twice("self.view[0]"),
        "self.view[0] ^= 1",
        "self.view = memoryview(bytearray(1))",
    ),
    "an attribute of a text": (
        reads_twice("self.name.count"),
        "self.name.count += 1",
        "self.name = Name()",
        "class Name(str):\n    count = 0",
    ),
    "an equal value of another form": (
        reads_twice("str(self.price)"),
        if_busy('self.price = self.price.quantize(Decimal("0.01"))'),
        "self.price = Decimal(1)",
        "from decimal import Decimal",
    ),
    "a setting of a shared connection": (
        reads_twice("self.db.execute(READ).fetchall()"),
        if_busy("self.db.row_factory = sqlite3.Row"),
    ),
    "the level of a logger": (
        reads_twice("self.log.level"),
        "self.log.level += 1",
        'self.log = logging.Logger("store")',
        "import logging",
    ),
    "a list on a shared connection": (
        reads_twice("len(self.db.pending)"),
        "self.db.pending.append(1)",
        (
            "self.db = sqlite3.connect(self.path, factory=Db, check_same_thread=False)\n"
            "self.db.pending = []"
        ),
        "class Db(sqlite3.Connection): ...",
    ),
}
"""After the two steps come further lines of the constructor, and of the module."""
RACES |= WITH_SETUP


def program(first, second, start="", module=""):
    first, second, start = (textwrap.indent(body, " " * 8) for body in (first, second, start))
    return CODE.format(first=first, second=second, start=start, module=module)


@pytest.mark.filterwarnings("ignore::ResourceWarning")
@quick_cases("an equal attribute")
@pytest.mark.parametrize("name", RACES)
def test_the_plan_alone_finds_a_race(quorate, monkeypatch, name):
    monkeypatch.setenv("QUORATE_COUNTS", "")
    monkeypatch.setattr("quorate.checkers.code.conformance.campaign_plan.SCHEDULES", 0)
    monkeypatch.setattr(
        "quorate.checkers.code.conformance.overlaps.search.OverlapTester._with_delays",
        lambda *_: Interleaving(),
    )
    write(Path(), "pair.py", SPEC)
    write(Path(), "store.py", program(*RACES[name]))
    write(Path(), "settings.py", "count = 0")
    Path("app").mkdir()
    write(Path("app"), "settings.py", "count = 0")
    write(Path(), "adapter.py", ADAPTER)
    words = "--against", "adapter.py:Adapter", "--stages", "transitions,overlaps", "--workers", 1
    ran = quorate("conform", "pair.py", *words, "--fail-fast", "--json", "-")
    assert (ran.status, ran.json["stage"]) == (1, "overlaps"), ran


DISK = """
class Store:
    def __init__(self, disk):
        self.disk = disk

    def first(self):
        disk = self.disk
        disk[0] = 0
        disk[0] = 2
        disk[0] = 1
        disk[0] = 1

    def second(self): ...
"""
ON_DISK = """
from store import Store
from quorate.harness.system import System, host

class Adapter(System):
    concurrent = threaded = True

    def setup(self):
        self.disk = memoryview(bytearray(1))

    @host
    def store(self):
        return Store(self.disk)

    def first(self):
        self.store.first()

    def second(self):
        self.store.second()

    def project(self):
        return {"is_used": [False, True, "torn"][self.disk[0]]}
"""


@pytest.mark.slow
def test_the_plan_alone_finds_a_crash_between_two_writes_to_a_view(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "")
    monkeypatch.setattr("quorate.checkers.code.conformance.campaign_plan.CRASHES", 0)
    write(Path(), "pair.py", f"{SPEC}\n    @crash\n    def reboot(self) -> None: ...\n")
    write(Path(), "store.py", DISK)
    write(Path(), "adapter.py", ON_DISK)
    words = "--against", "adapter.py:Adapter", "--stages", "transitions,crashes", "--workers", 1
    ran = quorate("conform", "pair.py", *words, "--fail-fast", "--json", "-")
    assert (ran.status, ran.json["stage"]) == (1, "crashes"), ran


BOOKS = """
from quorate.language import *

class Books(Spec):
    debit: int = 0
    credit: int = 0

    @request
    def book(self) -> None:
        self.debit = self.credit = 1

    @request
    def balance(self) -> int:
        return self.debit - self.credit

    @crash
    def reboot(self) -> None: ...

    @invariant
    def balanced(self) -> bool:
        return self.debit == self.credit
"""
LEDGER = """
class Store:
    def __init__(self, disk):
        self.disk = disk

    def book(self):
        {book}

    def balance(self):
        return self.disk["debit"] - self.disk["credit"]
"""
RECORDING = """
from store import Store
from quorate.harness.system import System, host

class Adapter(System):
    concurrent = threaded = True

    def setup(self):
        self.disk = dict(debit=0, credit=0)
        self.debit = self.credit = 0

    @host
    def store(self):
        return Store(self.disk)

    def book(self):
        self.store.book()
        self.debit = self.credit = 1

    def balance(self):
        return self.store.balance()

    def project(self):
        return {"debit": self.debit, "credit": self.credit}
"""
BOOKINGS = {
    "whole": ("self.disk.update(debit=1, credit=1)", 0),
    "torn": ('self.disk["debit"] = 1\n        self.disk["credit"] = 1', 1),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", BOOKINGS)
def test_a_query_shows_half_a_step_that_only_the_caller_records(quorate, monkeypatch, name):
    monkeypatch.setenv("QUORATE_COUNTS", "")
    monkeypatch.setattr("quorate.checkers.code.conformance.campaign_plan.CRASHES", 0)
    book, status = BOOKINGS[name]
    write(Path(), "books.py", BOOKS)
    write(Path(), "store.py", LEDGER.format(book=book))
    write(Path(), "adapter.py", RECORDING)
    words = "--against", "adapter.py:Adapter", "--stages", "transitions,crashes", "--workers", 1
    ran = quorate("conform", "books.py", *words, "--fail-fast", "--json", "-")
    assert ran.status == status, ran
