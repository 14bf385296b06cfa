"""A log in a file that cannot be written: it keeps what it has, and takes nothing more."""

from __future__ import annotations

import itertools
import sqlite3
import subprocess
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from quorate.runtime.storage import MemoryLog, SqliteLog, StorageError, StorageLog


def numbered(log: SqliteLog, size: int, force_every: int) -> tuple[int, int]:
    """Append until that fails; how many entries were taken, and how many of them forced."""
    taken = forced = 0
    while True:
        force = taken % force_every == force_every - 1
        try:
            log.append("key", b"%d:" % taken + bytes(size), forced=force)
        except StorageError:
            return taken, forced
        taken += 1
        forced = taken if force else forced


def numbers(path: Path) -> list[int]:
    with SqliteLog(path) as log:
        return [int(entry.split(b":")[0]) for _, entry in log.entries()]


def require_broken(log: SqliteLog) -> None:
    uses: tuple[Callable[[], object], ...] = (
        partial(log.append, "key", b"more", forced=False),
        partial(log.append, "key", b"more", forced=True),
        partial(log.discard, "key"),
        log.force,
        log.entries,
    )
    for use in uses:
        with pytest.raises(StorageError, match=r"full|injected.* closed and opened again"):
            use()


@pytest.mark.parametrize("force_every", [1, 7, 1_000_000])
def test_a_full_database_loses_nothing_that_was_appended(tmp_path: Path, force_every: int) -> None:
    log = SqliteLog(tmp_path / "log")
    log._connection.execute("PRAGMA max_page_count=40")
    taken, _ = numbered(log, 1000, force_every)
    require_broken(log)
    log.close()
    assert taken > 20
    assert numbers(tmp_path / "log") == list(range(taken))


@pytest.fixture
def small_disk(tmp_path: Path) -> Iterator[Path]:
    folder = tmp_path / "disk"
    folder.mkdir()
    mount = ["mount", "-t", "tmpfs", "-o", "size=512k", "tmpfs", str(folder)]
    try:
        done = subprocess.run(mount, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        pytest.skip("there is no program `mount`")
    if done.returncode:
        pytest.skip(f"a small file system cannot be mounted here: {done.stderr.strip()}")
    try:
        yield folder
    finally:
        subprocess.run(["umount", str(folder)], check=True)


@pytest.mark.parametrize("size", [10, 5000])
@pytest.mark.parametrize("force_every", [1, 7])
def test_a_full_disk_loses_nothing_that_was_forced(
    small_disk: Path, force_every: int, size: int
) -> None:
    with SqliteLog(small_disk / "log") as log:
        taken, forced = numbered(log, size, force_every)
        require_broken(log)
    found = numbers(small_disk / "log")  # the disk is as full as before
    assert found == list(range(len(found)))
    assert 0 < forced <= len(found) <= taken + 1
    subprocess.run(["mount", "-o", "remount,size=1m", str(small_disk)], check=True)
    with SqliteLog(small_disk / "log") as log:
        log.append("key", b"%d:" % len(found), forced=True)
    assert numbers(small_disk / "log") == list(range(len(found) + 1))


STEPS: tuple[Callable[[StorageLog], None], ...] = (
    lambda log: log.append("a", b"1", forced=False),
    lambda log: log.append("b", b"2", forced=False),
    lambda log: log.append("a", b"3", forced=True),
    lambda log: log.discard("a"),
    lambda log: log.append("c", b"4", forced=False),
    lambda log: log.append("a", b"5", forced=False),
    lambda log: log.force(),
    lambda log: log.append("b", b"6", forced=False),
    lambda log: log.discard("c"),
    lambda log: log.append("d", b"7", forced=False),
)


class Failing(sqlite3.Connection):
    """A connection on which one statement fails."""

    left = -1
    """Statements until then; below 0, none fails."""
    rolls_back = False
    """Roll back the whole transaction, as SQLite does for most errors."""
    carries_out = False
    """Execute the statement despite the error, as when a sync fails."""
    error: type[Exception] = sqlite3.OperationalError

    def execute(self, *statement: Any) -> sqlite3.Cursor:
        Failing.left -= 1
        if Failing.left != 0:
            return super().execute(*statement)
        if self.carries_out:
            super().execute(*statement)
        if self.rolls_back and self.in_transaction:
            super().execute("ROLLBACK")
        raise self.error("injected")


@pytest.fixture
def failing(monkeypatch: pytest.MonkeyPatch) -> type[Failing]:
    monkeypatch.setattr(sqlite3, "connect", partial(sqlite3.connect, factory=Failing))
    for name in ("left", "rolls_back", "carries_out", "error"):
        monkeypatch.setattr(Failing, name, getattr(Failing, name))
    return Failing


@pytest.mark.slow
@pytest.mark.parametrize("error", [sqlite3.OperationalError, MemoryError])
@pytest.mark.parametrize("how", ["", "rolls_back", "carries_out"])
def test_an_error_in_any_statement(
    tmp_path: Path, failing: type[Failing], how: str, error: type[Exception]
) -> None:
    failing.error = error
    if how:
        setattr(failing, how, True)
    failed = 0
    for number in itertools.count(1):
        log = SqliteLog(tmp_path / str(number))
        twin = MemoryLog()
        failing.left = number
        before: tuple[tuple[str, bytes], ...] = ()
        for step in STEPS:
            before = twin.entries()
            step(twin)
            try:
                step(log)
            except StorageError:
                require_broken(log)
                break
        else:
            before = twin.entries()
        log.close()
        if failing.left > 0:  # every statement had its turn
            break
        failing.left = -1
        failed += 1
        with SqliteLog(tmp_path / str(number)) as log:
            assert log.entries() in (before, twin.entries())
    assert failed > len(STEPS)


def test_an_error_while_opening_leaves_a_log_that_opens(
    tmp_path: Path, failing: type[Failing]
) -> None:
    for number in range(1, 8):
        failing.left = number
        with pytest.raises(StorageError, match="injected"):
            SqliteLog(tmp_path / str(number))
        assert numbers(tmp_path / str(number)) == []


def test_a_file_that_was_cut_is_refused_or_has_all_that_was_forced(tmp_path: Path) -> None:
    path = tmp_path / "log"
    with SqliteLog(path) as log:
        for number in range(60):
            log.append("key", b"%d:" % number + bytes(500), forced=False)
    whole = path.read_bytes()
    for length in (*range(1, 101, 33), *range(4096, len(whole), 4096), len(whole) - 1):
        path.write_bytes(whole[:length])
        with pytest.raises(StorageError, match=r"malformed|not a database|missing"):
            numbers(path)


def test_text_is_refused_before_it_is_stored(tmp_path: Path) -> None:
    with SqliteLog(tmp_path / "log") as log:
        with pytest.raises(TypeError):
            log.append("key", "text", forced=True)  # type: ignore[arg-type]
        assert log.entries() == ()
