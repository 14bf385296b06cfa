"""The plan beside a twin that puts a second step before every line of a first, on generated code.

The twin runs the lines one by one, without threads, on stand-ins for the lock and for SQLite. It
gives up a schedule in which the second step has to wait. Whatever it finds, the plan must find.
The programs are wrong at one line only, since a plan that lacks some gaps still finds the others.
"""

from functools import cache
from itertools import product
from pathlib import Path
from random import Random
from types import SimpleNamespace

import pytest

from quorate.checkers.code.conformance.overlaps.search import OverlapTester
from quorate.checkers.code.interleaving import Interleaving
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import write
from quorate.tests.depth import by_depth

__all__ = ["intercepted_once", "own_imports", "quorate"]

PLACES = "self.flag", "self.flags[0]"
READS = "x = {place}", "y = {place}"
LINES = (
    *READS * 2,
    "{place} = int(self.lock.locked())",
    "{place} = int(self.lock.locked())",
    "if self.lock.locked(): {place} = 1",
    "self.flags.update({{0: int(self.lock.locked())}})",
    "{place} = x",
    "{place} = 0",
    "x = db.execute(READ).fetchall()[0][0]",
    "for (y,) in db.execute(READ): pass",
    "db.execute(ADD, [1])",
)
REGIONS = (
    ("self.lock.acquire()", "self.lock.release()", 0.6),
    ('db.execute("BEGIN IMMEDIATE")', 'db.execute("COMMIT")', 0.3),
)
"""The first and the last line of each, and its chance. The lock is always taken first."""


def drawn_step(chance, place, reads=()):
    lines = [*chance.choices(LINES, k=chance.randint(1, 3)), *reads]
    lines = [line.format(place=place) for line in lines]
    lines.append("db.execute(ADD, [1 + (x != y)])")
    start = 0
    end = len(lines)
    for opening, closing, share in REGIONS:
        if chance.random() < share:
            start = chance.randrange(start, end)
            end = chance.randint(start + 1, end)
            lines[start:end] = opening, *lines[start:end], closing
            start += 1
            end += 1
    return lines


def drawn(seed):
    """An odd seed has its race between two reads of a place that no lone step leaves changed."""
    chance = Random(seed)
    is_subtle = seed % 2
    for _ in range(5000):
        place = chance.choice(PLACES)
        program = [drawn_step(chance, place, READS if is_subtle else ()), drawn_step(chance, place)]
        if is_subtle and not is_scratch(program):
            continue
        if len(lines := racy_lines(program)) != 1:
            continue
        ((number, at),) = lines
        if not is_subtle or all(line.endswith(place) for line in program[number][at - 1 : at + 1]):
            return program
    raise AssertionError("no program has a race")


# -- the twin --------------------------------------------------------------------------------------


class MustWait(Exception):
    pass


class Lock:
    def __init__(self):
        self.is_held = False

    def locked(self):
        return self.is_held

    def acquire(self):
        if self.is_held:
            raise MustWait
        self.is_held = True

    def release(self):
        self.is_held = False


class Rows(list):
    def fetchall(self):
        return self


class Connection:
    def __init__(self, store):
        self.store = store
        self.uncommitted = None

    def execute(self, statement, arguments=()):
        store = self.store
        is_alone = self.uncommitted is None
        if statement == "READ":
            return Rows([(store.value if is_alone else self.uncommitted,)])
        if is_alone:
            store.write_lock.acquire()
            self.uncommitted = store.value
        if statement == "ADD":
            self.uncommitted = (self.uncommitted + arguments[0]) % 3
        if statement == "COMMIT" or (statement == "ADD" and is_alone):
            store.value = self.uncommitted
            self.uncommitted = None
            store.write_lock.release()
        return None


@cache
def compiled(text):
    return compile(text, "<step>", "exec")


def outcome(state, first, at, second):
    """The state after `second` has run before the line of `first` with the index `at`."""
    value, flag, item = state
    store = SimpleNamespace(value=value, flag=flag, flags={0: item}, lock=Lock(), write_lock=Lock())
    outer, inner = (
        {"self": store, "db": Connection(store), "x": 0, "y": 0, "READ": "READ", "ADD": "ADD"}
        for _ in range(2)
    )
    for lines, variables in ((first[:at], outer), (second, inner), (first[at:], outer)):
        exec(compiled("\n".join(lines)), variables)
    return store.value, store.flag, store.flags[0]


def after(state, step):
    return outcome(state, step, 0, [])


def reachable(program):
    states = [(0, 0, 0)]
    for state in states:
        states += sorted({after(state, step) for step in program}.difference(states))
    return states


def is_scratch(program):
    """True if the memory is the same between any two steps. The adapter does not show it then."""
    return all(state[1:] == (0, 0) for state in reachable(program))


def racy_lines(program):
    lines = set()
    shown = 1 if is_scratch(program) else 3
    for state, (number, first), second in product(reachable(program), enumerate(program), program):
        ends = after(after(state, first), second), after(after(state, second), first)
        allowed = [end[:shown] for end in ends]
        for at in range(len(first)):
            try:
                if outcome(state, first, at, second)[:shown] not in allowed:
                    lines.add((number, at))
            except MustWait:
                continue
    return lines


# -- the same program for Quorate ------------------------------------------------------------------

SPEC = """
from quorate.language import *

class Triple(Spec):
    value: int = 0
    flag: int = 0
    item: int = 0

    @invariant
    def small(self) -> bool:
        return self.value < 3
"""
CODE = """
import sqlite3, threading
from contextlib import closing

READ = "SELECT value FROM tally"
ADD = "UPDATE tally SET value = (value + ?) % 3"

class Store:
    def __init__(self, folder):
        self.path = str(folder / "db")
        self.lock = threading.Lock()
        self.flag = 0
        self.flags = {0: 0}
        with self.connect() as db:
            db.execute("CREATE TABLE tally AS SELECT 0 AS value")

    def connect(self):
        return closing(sqlite3.connect(self.path, isolation_level=None))

    def value(self):
        with self.connect() as db:
            return db.execute(READ).fetchall()[0][0]
"""
ADAPTER = """
from store import Store
from quorate.harness.system import System, host

class Adapter(System):
    concurrent = threaded = True

    @host
    def store(self, folder):
        return Store(folder)

    def project(self):
        return dict(value=self.store.value(), {memory})
"""


def put(program):
    spec = SPEC
    code = CODE
    memory = "flag=self.store.flag, item=self.store.flags[0]"
    adapter = ADAPTER.format(memory="flag=0, item=0" if is_scratch(program) else memory)
    variables = "self.value, self.flag, self.item"
    for number, step in enumerate(program):
        spec += f"\n    @request\n    def op{number}(self) -> None:\n"
        for at, state in enumerate(reachable(program)):
            spec += f"        {'elif' if at else 'if'} ({variables}) == {state}:\n"
            spec += f"            {variables} = {after(state, step)}\n"
        code += f"\n    def op{number}(self, x=0, y=0):\n        with self.connect() as db:\n"
        code += "".join(f"            {line}\n" for line in step)
        adapter += f"\n    def op{number}(self):\n        self.store.op{number}()\n"
    write(Path(), "triple.py", spec)
    write(Path(), "store.py", code)
    write(Path(), "adapter.py", adapter)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(12, 300)))
def test_the_plan_finds_what_one_preemption_shows(quorate, monkeypatch, seed):
    monkeypatch.setenv("QUORATE_COUNTS", "")
    monkeypatch.setattr(OverlapTester, "_with_delays", lambda *_: Interleaving())
    put(program := drawn(seed))
    words = "--against", "adapter.py:Adapter", "--stages", "transitions,overlaps", "--workers", 1
    ran = quorate("conform", "triple.py", *words, "--fail-fast", "--json", "-")
    assert (ran.status, ran.json["stage"]) == (1, "overlaps"), (program, racy_lines(program))
