"""Programs with commits, several calls of a host, and logs. Each can be right or wrong."""

import asyncio
import os
import sqlite3
import tempfile
import threading
from contextlib import closing
from pathlib import Path

from quorate.harness.event_loop.plain_hosts import as_host
from quorate.tests.checkers.code.interleaving.durable import node, node_with_job, sync_folder

# -- ways to run work as a host --------------------------------------------------------------------


@as_host
def call(work, *arguments):
    work(*arguments)


@as_host
def other_call(work, *arguments):
    work(*arguments)


def in_a_thread(*arguments):
    thread = threading.Thread(target=call, args=arguments)
    thread.start()
    thread.join()


def with_a_thread(work, *arguments):
    def wait():
        thread = threading.Thread(target=work, args=arguments)
        thread.start()
        thread.join()

    call(wait)


def in_a_task(*arguments):
    asyncio.run(node(*arguments))


def in_a_job(*arguments):
    asyncio.run(node_with_job(*arguments))


# -- commits ---------------------------------------------------------------------------------------

TAKE = "update account set balance = balance - 1 where id = 1"
GIVE = "update account set balance = balance + 1 where id = 2"


def by_commit(db, is_right):
    db.execute(TAKE)
    if not is_right:
        db.commit()
    db.execute(GIVE)
    db.commit()


def by_with(db, is_right):
    for statements in [(TAKE, GIVE)] if is_right else [(TAKE,), (GIVE,)]:
        try:
            with db:
                for statement in statements:
                    db.execute(statement)
        except sqlite3.Error:
            os._exit(1)  # A dead host must not see that its connection is closed.


def by_autocommit(db, is_right):
    db.isolation_level = None
    for statement in ("begin", TAKE, GIVE, "commit") if is_right else (TAKE, GIVE):
        db.execute(statement)


def by_script(db, is_right):
    db.executescript(f"begin; {TAKE}; {GIVE}; commit" if is_right else f"{TAKE}; {GIVE}")


def by_many(db, is_right):
    db.isolation_level = "" if is_right else None
    db.executemany("update account set balance = balance + ? where id = ?", [(-1, 1), (1, 2)])
    db.commit()


def by_returning(db, is_right):
    db.isolation_level = "" if is_right else None
    for statement in (TAKE, GIVE):
        db.execute(f"{statement} returning id").fetchall()
    db.commit()


def by_backup(db, is_right):
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as copy:
        db.backup(copy)
        copy.execute(TAKE)
        if not is_right:
            copy.backup(db)
        copy.execute(GIVE)
        copy.backup(db)


def by_schema(db, is_right):
    assert len(db.execute("select name from sqlite_master").fetchall()) != 2
    script = "create table if not exists a(n); create table if not exists b(n)"
    db.executescript(f"begin; {script}; commit" if is_right else script)


def bank(host, move, is_right, pragma="journal_mode = delete", is_shared=False):
    def transfer(db):
        db.execute(f"pragma {pragma}").fetchall()
        assert db.execute("select sum(balance) from account").fetchone() == (10,)
        move(db, is_right)

    def connect_and_transfer():
        with closing(sqlite3.connect(path)) as own:
            transfer(own)

    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "bank")
        with closing(sqlite3.connect(path, check_same_thread=False)) as db:
            db.execute("create table account as select 1 id, 10 balance union select 2, 0")
            host(lambda: transfer(db) if is_shared else connect_and_transfer())


def outbox(is_right):
    """Wrong if it marks the letter before it sends it. Only a crash after the commit shows that."""
    sent = []

    def send(path):
        with closing(sqlite3.connect(path)) as db:
            if db.execute("pragma user_version").fetchone() == (0,):
                if is_right:
                    sent.append("letter")
                db.execute("pragma user_version = 1")
                sent.append("letter")

    with tempfile.TemporaryDirectory() as folder:
        call(send, f"{folder}/db")
    assert sent


def private_database(pragma, name="db"):
    """The host makes the file. Right if SQLite syncs every folder that has a new name."""

    def serve(path, acknowledged):
        path.parent.mkdir(exist_ok=True)
        path.touch(0o600)
        with closing(sqlite3.connect(path, isolation_level=None)) as db:
            db.execute(f"pragma {pragma}").fetchall()
            db.execute("create table if not exists note(text)")
            assert len(db.execute("select * from note").fetchall()) >= len(acknowledged)
            for text in "ab":
                db.execute("insert into note values (?)", text)
                acknowledged.append(text)

    with tempfile.TemporaryDirectory() as folder:
        call(serve, Path(folder, name), [])


# -- earlier calls ---------------------------------------------------------------------------------


def write(path, text, is_synced):
    with open(path, "a") as file:
        file.write(text)
        file.flush()
        if is_synced:
            os.fsync(file)


def creating(folder, key, is_right):
    write(folder / key, key, is_right)
    sync_folder(folder)


def appending(folder, key, is_right):
    write(folder / "a", key, is_right)
    sync_folder(folder)


def renaming(folder, key, is_right):
    write(folder / f"{key}.new", key, True)
    os.replace(folder / f"{key}.new", folder / key)
    if is_right:
        sync_folder(folder)


def two_calls(host, save, is_right, second_host=None):
    with tempfile.TemporaryDirectory() as folder:
        host(save, Path(folder), "a", is_right)
        (second_host or host)(save, Path(folder), "b", is_right)
        assert "a" in Path(folder, "a").read_text()


def commits_and_calls():
    """A program whose points have other numbers under the rules of version 1."""

    def work(folder, key, acknowledged):
        assert not acknowledged or (folder / key).read_text()
        with closing(sqlite3.connect(folder / "db")) as db:
            db.execute("pragma user_version = 1")
        creating(folder, key, False)
        if key == "b":
            acknowledged.append(key)

    with tempfile.TemporaryDirectory() as folder:
        for key in "ab":
            call(work, Path(folder), key, [])


# -- zeros -----------------------------------------------------------------------------------------


def log(host, is_right):
    """A log that drops a short last record. Wrong if it trusts any record of full length."""

    def append(path, acknowledged):
        data = path.read_bytes().rstrip(b"\0" if is_right else b"")
        whole = len(data) // 8
        assert data.startswith(b"deposit\n" * max(whole, len(acknowledged)))
        os.truncate(path, 8 * whole)
        for number in range(2):
            write(path, "deposit\n", True)
            acknowledged.append(number)

    with tempfile.TemporaryDirectory() as folder:
        (path := Path(folder, "log")).touch()
        host(append, path, [])
