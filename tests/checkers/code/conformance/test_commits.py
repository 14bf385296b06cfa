"""The crashes of `conform` come before each commit to SQLite, also where the code does not wait."""

import sqlite3
from contextlib import closing, contextmanager, suppress
from itertools import count
from pathlib import Path

import pytest

from quorate.harness.event_loop.intercepting import intercepting
from quorate.harness.event_loop.loop import SimulatedLoop
from quorate.harness.event_loop.schedule import Schedule
from quorate.harness.event_loop.scheduler import DelayChooser, HostDied, TaskGroup, here
from quorate.harness.event_loop.sqlite.commits import CommitWatcher
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import when_deep

__all__ = ["intercepted_once", "own_imports", "quorate"]

BOOKS = """
import asyncio, sqlite3
from quorate.language import Spec, crash, request, require
from quorate.harness import Control

class Books(Spec):
    debit: int = 0
    credit: int = 0

    @request
    def post(self) -> None:
        require(self.debit < eval("2"))
        self.debit += 1
        self.credit += 1

    @crash
    def reboot(self) -> None:
        pass

class Store:
    def __init__(self, db):
        self.db = db

    def add(self, side):
        self.db.execute("insert into entries values (?)", (side,))

    def add_both(self):
        self.add("debit")
        self.add("credit")

    def add_at_once(self):
        with self.db:
            self.db.execute("begin")
            self.add_both()

class Node:
    def __init__(self, db, kept):
        self.own, self.kept, self.lock = Store(db), kept, asyncio.Lock()

    async def post(self):
        CODE

class RightNode(Node):
    async def post(self):
        self.own.add_at_once() if "own" in "CODE" else self.kept.add_at_once()

def add_both(db):
    for side in ("debit", "credit"):
        db.execute("insert into entries values (?)", (side,))

class Session:
    def __init__(self, kind):
        self.db = sqlite3.connect(":memory:", isolation_level=None, check_same_thread=False)
        self.db.execute("create table entries (side)")
        self.kept = Store(self.db)
        self.node = kind(self.db, self.kept)

    async def apply(self, label, before, after):
        if label.action == "post":
            async with self.node.lock:
                await self.node.post()
        else:
            self.node = type(self.node)(self.db, self.kept)

    def project(self):
        sides = [side for (side,) in self.db.execute("select side from entries")]
        return {name: sides.count(name) for name in ("debit", "credit")}

    def close(self):
        self.db.close()

class Adapter:
    control, kind = Control.SCHEDULED, Node

    def start(self, parameters, flaws):
        return Session(self.kind)

class Right(Adapter):
    kind = RightNode
"""


def conformed(quorate, name):
    options = "--against", f"books.py:{name}", "--stages", "crashes"
    ran = quorate("conform", "books.py", *options, "--workers", 1, "-v")
    return ran.status, " ".join(ran.out.split())


@pytest.mark.slow
@pytest.mark.parametrize(
    "code",
    [
        "self.own.add_both()",
        *when_deep("self.kept.add('debit'); self.kept.add('credit')"),
        *when_deep("await asyncio.to_thread(self.own.add_both)"),
        *when_deep("Store(self.own.db).add_both()"),
    ],
)
def test_two_commits_without_an_await_are_not_atomic(quorate, code):
    Path("books.py").write_text(BOOKS.replace("CODE", code))
    status, said = conformed(quorate, "Adapter")
    assert (status, "before a commit to SQLite (books.py:25)" in said) == (1, True), said
    assert "`debit` is already 1, but `credit` is still 0" in said
    assert quorate("replay", "quorate-traces", "--against", "books.py:Adapter").status == 1
    status, said = conformed(quorate, "Right")
    assert (status, "doubt" in said) == (0, False), said
    assert quorate("replay", "quorate-traces", "--against", "books.py:Right").status == 0


@pytest.mark.slow
def test_what_outlives_the_crash_is_not_interrupted_but_named(quorate):
    Path("books.py").write_text(BOOKS.replace("CODE", "self.kept.add_both()"))
    status, said = conformed(quorate, "Adapter")
    assert (status, "between the writes: Store.add_both" in said) == (0, True), said
    status, said = conformed(quorate, "Right")
    assert (status, "doubt" in said, "or use a database" in said) == (0, False, True), said


def awaiting(*calls):
    return "; await asyncio.sleep(0); ".join(f"self.own.{one}" for one in calls)


BEGIN = "db.execute('begin')"
DEBIT = "add('debit')"
CREDIT = "add('credit')"
COMMIT = "db.commit()"


@pytest.mark.slow
@pytest.mark.parametrize(
    "first",
    [
        (BEGIN, DEBIT),
        (BEGIN, "db.execute('savepoint a')", DEBIT, "db.execute('release a')"),
        *when_deep(("db.executescript('begin; insert into entries values (%r)' % 'debit')",)),
    ],
)
def test_a_crash_at_an_await_rolls_the_transaction_back(quorate, first):
    Path("books.py").write_text(BOOKS.replace("CODE", awaiting(*first, CREDIT, COMMIT)))
    status, said = conformed(quorate, "Adapter")
    assert (status, "doubt" in said) == (0, False), said


@pytest.mark.slow
def test_an_empty_transaction_may_stay_open(quorate):
    begin = "db.in_transaction or self.own.db.execute('begin')"
    code = awaiting(begin, DEBIT, CREDIT, COMMIT, BEGIN)
    Path("books.py").write_text(BOOKS.replace("CODE", code))
    status, said = conformed(quorate, "Adapter")
    assert (status, "doubt" in said) == (0, False), said


def test_a_second_step_must_not_commit_half_of_the_first(quorate):
    begin = "db.in_transaction or self.own.db.execute('begin')"
    text = BOOKS.replace("async with self.node.lock:", "if True:")
    Path("books.py").write_text(text.replace("CODE", awaiting(begin, DEBIT, CREDIT, COMMIT)))
    status, said = conformed(quorate, "Adapter")
    assert (status, "no order of the two steps gives" in said) == (1, True), said


@pytest.mark.slow
def test_the_release_of_an_inner_savepoint_is_no_commit(quorate):
    begin = "db.in_transaction or self.own.db.execute('begin')"
    code = awaiting(begin, "db.execute('savepoint a')", "add_both()", "db.execute('release a')")
    Path("books.py").write_text(BOOKS.replace("CODE", code))
    _, said = conformed(quorate, "Adapter")
    assert ("before a commit" in said, "would undo them: post" in said) == (False, True), said


@pytest.mark.slow
def test_a_crash_rolls_back_what_the_step_would_have_rolled_back(quorate):
    text = BOOKS.replace("self.debit += 1", "").replace("self.credit += 1", "")
    Path("books.py").write_text(text.replace("CODE", awaiting(BEGIN, DEBIT, "db.rollback()")))
    status, said = conformed(quorate, "Adapter")
    assert (status, "doubt" in said) == (0, False), said


@pytest.mark.slow
def test_a_plain_function_that_commits_twice_is_named(quorate):
    Path("books.py").write_text(BOOKS.replace("await self.node.post()", "add_both(self.db)"))
    status, said = conformed(quorate, "Adapter")
    assert (status, "between the writes: add_both" in said) == (0, True), said


@pytest.mark.slow
def test_a_plain_function_that_does_not_commit_is_named(quorate):
    text = BOOKS.replace("await self.node.post()", "add_both(self.db)")
    Path("books.py").write_text(text.replace("isolation_level=None, ", ""))
    status, said = conformed(quorate, "Adapter")
    assert (status, "a real crash would undo them: post" in said) == (3, True), said


def block(*lines):
    return "\n        ".join(lines)


@pytest.mark.slow
def test_code_that_catches_the_crash_and_returns_has_not_answered(quorate):
    code = block("try: self.own.add_at_once()", "except: return False")
    Path("books.py").write_text(BOOKS.replace('"CODE"', '""').replace("CODE", code))
    status, said = conformed(quorate, "Adapter")
    assert (status, "doubt" in said) == (0, False), said


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "doubt"),
    [
        ("self.own.db.isolation_level = ''; self.own.add_both()", "do not commit"),
        ("globals()[self.own.db].add_both()", "Store.add_both"),
        (
            block("while True:", " try: return self.own.add_at_once()", " except BaseException: 0"),
            "catches BaseException",
        ),
        (
            block("try: self.own.add('debit')", "finally: self.kept.credits += 1"),
            "stopped, has changed `credit`",
        ),
    ],
)
def test_what_a_crash_cannot_imitate_is_a_doubt(quorate, code, doubt):
    text = BOOKS.replace("class Store:", "class Store:\n    credits = 0")
    text = text.replace("sides.count(name)", "sides.count(name) + self.kept.credits * (name < 'd')")
    made = "self.kept = Store(self.db)"
    text = text.replace(made, f"{made}; globals()[self.db] = Store(self.db)")
    Path("books.py").write_text(text.replace('"CODE"', '""').replace("CODE", code))
    status, said = conformed(quorate, "Adapter")
    is_only_hidden = doubt == "Store.add_both"
    assert (status, doubt in said.partition("doubt")[2]) == (0 if is_only_hidden else 3, True), said


IN_A_THREAD = """
from concurrent.futures import ThreadPoolExecutor

def connect(node, name):
    node.mine = Store(sqlite3.connect(name, uri=True, isolation_level=None))

async def in_a_thread(node):
    if not hasattr(node, "pool"):
        name = f"file:{id(node.kept)}?mode=memory&cache=shared"
        node.pool = ThreadPoolExecutor(1, initializer=connect, initargs=(node, name))
    run = asyncio.get_running_loop().run_in_executor
    await run(node.pool, lambda: node.mine.db.execute("begin").close())
    await run(node.pool, lambda: node.mine.add_both())
    await run(node.pool, lambda: node.mine.db.commit())
"""


@pytest.mark.slow
@pytest.mark.parametrize("whose", ["peer", "thread"])
def test_a_transaction_that_cannot_be_rolled_back_is_a_doubt(quorate, whose):
    if whose == "peer":
        made = "self.kept = Store(self.db)"
        text = BOOKS.replace(made, f"{made}; self.kept.peer = kind(self.db, self.kept)")
        code = awaiting(BEGIN, DEBIT, CREDIT, COMMIT) + "; await self.kept.peer.ping()"
        code += "\n\n    async def ping(self): ..."
    else:
        shared = 'f"file:{id(self)}?mode=memory&cache=shared", uri=True'
        text = BOOKS.replace('":memory:"', shared) + IN_A_THREAD
        text = text.replace("self.kept = Store(self.db)", "self.kept = self")
        code = "await in_a_thread(self)"
    Path("books.py").write_text(text.replace('"CODE"', '""').replace("CODE", code))
    status, said = conformed(quorate, "Adapter")
    assert (status, "an open transaction may be" in said) == (3, True), said


ADD = "insert into t values (?)"


def in_a_block(db):
    with db:
        db.execute(ADD, (1,))
        db.cursor().execute(ADD, (2,))
    with db:
        db.execute(ADD, (3,))


def with_cleanup(db):
    try:
        db.execute(ADD, (1,))
        db.commit()
    finally:
        db.execute(ADD, (2,))
        db.commit()


def by_statements(db):
    for text in ("/* a */ Begin", "insert into t values (1)", "select * from t", "-- b\nEND"):
        db.execute(text)
    db.execute("with two as (select 2) insert into t select * from two")


def many(db):
    db.executemany(ADD, [(1,), (2,), (3,)])
    db.commit()


def script(db):
    db.executescript(
        "insert into t values (';'); begin; insert into t values (2);"
        " insert into t values (3); commit; select 1; delete from t"
    )


def script_in_a_transaction(db):
    db.execute(ADD, (1,))
    db.executescript("insert into t values (2)")


def script_with_rollback(db):
    db.executescript(
        "begin; insert into t values (1); rollback; insert into t values (2); delete from t"
    )


SAVEPOINTS = (
    "savepoint a; insert into t values (1); savepoint b; savepoint A; rollback to savepoint b;"
    " release 'b'; insert into t values (2); RELEASE SAVEPOINT \"a\"; insert into t values (3)"
)


def script_with_savepoints(db):
    db.executescript(SAVEPOINTS)


def with_savepoints(db):
    for text in SAVEPOINTS.split(";"):
        db.execute(text)


def with_spaced_names(db):
    for text in ('savepoint "a 1"', "insert into t values (1)", "savepoint [a 2]", "release 'a 1'"):
        db.execute(text)


def script_with_comments(db):
    db.executescript(
        "begin; insert into t values (1); savepoint /* new */ a; rollback -- undo\n to a;"
        " release a/* done */; rollback; insert into t values (2)"
    )


def without_autocommit(db):
    with suppress(AttributeError):  # before Python 3.12
        db.autocommit = False
    many(db)
    db.execute(ADD, (4,))
    db.rollback()
    db.execute(ADD, (5,))
    db.commit()


def with_a_new_mode(db):
    db.execute(ADD, (1,))
    db.isolation_level = None
    db.execute("; insert into t values (2)")


def migration(db):
    for text in ("create table if not exists t (n)", "create table u (n)", "drop table u"):
        db.execute(text)


def with_a_version(db):
    for text in ("pragma user_version", "insert into t values (1)", "pragma user_version = 1"):
        db.execute(text)


def with_autocommit(db):
    with suppress(AttributeError):  # before Python 3.12
        db.autocommit = True
    by_statements(db)


@contextmanager
def watching(on_point=lambda *_: None):
    """The databases of a run, and the host whose code runs."""
    host = TaskGroup("host")
    with closing(SimulatedLoop(DelayChooser(Schedule()))) as loop, loop.entered():
        loop.files.is_on = True
        loop.hosts.owner = lambda _: host
        loop.hosts.on_point = on_point
        loop.databases.watch(is_on=True)
        yield loop.databases


def left_by_crash(work, level, fatal):
    """The rows after a crash before a commit, or None if there are fewer commits."""
    commits = count()

    def die(host, point):
        if next(commits) == fatal:
            here.scheduler.databases.abort(host)
            host.dead = True
            raise HostDied

    with intercepting(), closing(sqlite3.connect(":memory:", isolation_level=level)) as db:
        db.execute("create table t (n)")
        try:
            with watching(die):
                work(db)
        except HostDied:
            return [n for (n,) in db.execute("select n from t")]
    return None


@pytest.mark.slow
@pytest.mark.parametrize(
    ("work", "level", "states"),
    [
        (in_a_block, "", [[], [1, 2]]),
        (in_a_block, None, [[], [1], [1, 2]]),
        (with_cleanup, "", [[], [1]]),
        (with_cleanup, None, [[], [1]]),
        (by_statements, "", [[], [1]]),
        (by_statements, None, [[], [1]]),
        (with_autocommit, None, [[], [1]]),
        (script_in_a_transaction, "", [[], [1]]),
        (script_with_rollback, "", [[], [2]]),
        (script_with_savepoints, "", [[], [1, 2]]),
        (with_savepoints, None, [[], [1, 2]]),
        (with_spaced_names, None, [[]]),
        (script_with_comments, "", [[]]),
        (without_autocommit, "", [[], [1, 2, 3]]),
        (with_a_new_mode, "", [[], [1]]),
        (migration, "", [[], []]),
        (with_a_version, None, [[], [1]]),
        (many, "", [[]]),
        (many, None, [[], [1], [1, 2]]),
        (script, "", [[], [";"], [";", 2, 3]]),
    ],
)
def test_a_crash_leaves_the_transactions_before_it(work, level, states):
    assert [left_by_crash(work, level, at) for at in range(len(states) + 1)] == [*states, None]


@contextmanager
def watched():
    """A database in which a row other than 1 fails at the commit, and its watcher."""
    with intercepting(), closing(sqlite3.connect(":memory:")) as db:
        db.executescript(
            "pragma foreign_keys = on; create table p (n primary key); insert into p values (1);"
            " create table t (n references p deferrable initially deferred)"
        )
        with watching() as databases:
            yield db, databases.watcher()


def test_a_call_that_fails_leaves_only_the_rows_that_it_has_changed():
    with watched() as (db, watcher):
        with pytest.raises(sqlite3.IntegrityError):
            db.execute("insert into p values (1)")
        assert (watcher.unfinished(), watcher.has_uncommitted_writes()) == ([db], False)
        with pytest.raises(sqlite3.OperationalError):
            db.executescript("begin; insert into t values (1); rollback to unknown")
        assert watcher.has_uncommitted_writes()


def test_a_rollback_that_fails_undoes_no_write():
    with watched() as (db, watcher):
        db.execute(ADD, (1,))
        with pytest.raises(sqlite3.OperationalError, match="no such savepoint"):
            db.execute("rollback to a")
        assert watcher.has_uncommitted_writes()


def test_a_commit_that_fails_keeps_the_writes_unless_it_ends_a_block():
    with watched() as (db, watcher):
        db.execute(ADD, (2,))
        with pytest.raises(sqlite3.IntegrityError):
            db.commit()
        assert watcher.has_uncommitted_writes()
        with pytest.raises(sqlite3.IntegrityError), db:
            pass
        here.scheduler = None
        db.execute("begin")  # as with `autocommit=False`
        assert not watcher.has_uncommitted_writes()


def test_a_call_that_fails_for_its_arguments_neither_begins_nor_commits():
    with watched() as (db, _):
        with pytest.raises(TypeError):
            db.executemany(ADD, None)
        assert not db.in_transaction
        db.execute(ADD, (1,))
        with pytest.raises(TypeError):
            db.executescript(b"select 1")
        assert db.in_transaction


def test_an_empty_savepoint_does_not_make_an_older_transaction_the_steps():
    watcher = CommitWatcher(lambda *_: None)
    with closing(sqlite3.connect(":memory:")) as db:
        db.execute("begin")
        for text in ("savepoint a", "select 1", "release a"):
            watcher.execute(sqlite3.Cursor.execute, db.cursor(), text)
    assert not watcher.has_written
