"""Crashes at commits, losses of earlier calls, zeros, and the difference from a kill."""

import asyncio
import json
import os
import sqlite3
import sys
import tempfile
import threading
from contextlib import suppress
from functools import partial
from itertools import product
from pathlib import Path

import pytest

from quorate.checkers.code.interleaving import interleave
from quorate.checkers.code.interleaving.result import SavedSchedule
from quorate.checkers.code.interleaving.strategies import BaselineRunSize, kills
from quorate.harness.event_loop.schedule import Schedule, ScheduleDecision
from quorate.harness.event_loop.threaded.threads import as_program
from quorate.runtime.storage.sqlite import SqliteLog
from quorate.support.errors import UsageError
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.code.interleaving import crashing, durable
from quorate.tests.checkers.code.interleaving.crashing import bank, by_commit, call, two_calls
from quorate.tests.checkers.code.interleaving.test_disks import (
    Forgetful,
    after_a_crash,
    failure,
    ran,
    runs,
)
from quorate.tests.depth import by_depth, quick_cases, when_deep

pytestmark = pytest.mark.usefixtures("folders_in_memory", "first_failure_is_enough")
RUNS = by_depth(12, 40)
CRASHES = "crash=call", "crash=node", "crash=node_with_job"
HOSTS = [call, crashing.in_a_task, crashing.in_a_job, crashing.in_a_thread, crashing.with_a_thread]
MOVES = [function for name, function in vars(crashing).items() if name.startswith("by_")]
SAVES = [crashing.creating, crashing.appending, crashing.renaming]
JOURNALS = [f"journal_mode = {mode}" for mode in ("delete", "wal")]


def assert_found(*program, faults=CRASHES):
    program = as_program(partial(*program))
    assert failure(program, 0, faults) is None
    text = failure(program, 500, faults) or ""
    assert "AssertionError" in text or "FileNotFoundError" in text, text


def assert_quiet(*program, faults=CRASHES):
    found = list(runs(as_program(partial(*program)), RUNS, faults))
    assert [run.ending for run in found if run.ending or run.unfollowed] == []
    assert [omission for run in found for omission in run.untried if omission.is_doubt] == []
    assert any(x.kind in ("crash", "kill") for run in found for x in run.schedule.decisions)


def searched(*program, faults, schedules=300):
    return interleave(
        partial(*program), faults=faults, schedules=schedules, workers=1, time_limit=600
    )


def kinds(found):
    return [omission.kind for omission in found.omissions]


@quick_cases("with_a_thread-by_many-journal_mode = delete")
@pytest.mark.parametrize(
    ("host", "move", "pragma"),
    by_depth(
        [*zip(HOSTS * 2, MOVES, JOURNALS * 4, strict=False)], [*product(HOSTS, MOVES, JOURNALS)]
    ),
)
def test_a_crash_comes_between_two_commits(host, move, pragma):
    assert_found(bank, host, move, False, pragma)
    assert_quiet(bank, host, move, True, pragma)


@pytest.mark.slow
@pytest.mark.parametrize("move", by_depth([by_commit], MOVES))
def test_a_kill_ends_the_transaction_on_a_connection_that_the_host_was_given(move):
    shared = partial(bank, call, move, is_shared=True)
    assert_found(shared, False, faults=("kill=call",))
    assert_quiet(shared, True, faults=("kill=call",))


@pytest.mark.slow
def test_nobody_waits_for_a_thread_that_has_caught_the_death_of_its_host():
    async def node(work):
        stop = threading.Event()

        def serve():  # as the worker of aiosqlite does
            with suppress(BaseException):
                work()
            stop.wait()

        threading.Thread(target=serve).start()
        await asyncio.sleep(5)
        stop.set()

    assert_quiet(bank, lambda work: asyncio.run(node(work)), by_commit, True)


@pytest.mark.slow
def test_a_connection_that_outlives_its_crash_is_a_doubt_and_no_failure():
    def work(path, kept):
        kept[:] = kept or [sqlite3.connect(path)]
        kept[0].cursor().execute("pragma user_version = 1")
        kept[0].close()

    def main():
        with tempfile.TemporaryDirectory() as folder:
            call(work, f"{folder}/db", [])

    found = searched(main, faults=["crash=call"], schedules=RUNS)
    assert (found.failure, kinds(found)) == (None, [OmissionKind.ESCAPED_RUNS])
    assert "connect in each call" in str(found)


def test_a_crash_comes_after_the_last_commit():
    assert_found(crashing.outbox, False)
    assert_quiet(crashing.outbox, True)


@pytest.mark.slow
def test_a_commit_that_sqlite_does_not_sync_is_a_doubt_only_if_the_power_can_fail():
    program = bank, call, by_commit, True, "synchronous = off"
    found = searched(*program, faults=["crash=call"], schedules=RUNS)
    assert kinds(found) == [OmissionKind.UNSYNCED_COMMIT]
    assert_quiet(*program, faults=("kill=call",))


@pytest.mark.slow
@pytest.mark.parametrize("pragma", [*JOURNALS, *when_deep("journal_mode = truncate")])
def test_a_folder_that_sqlite_syncs_keeps_its_names(pragma):
    assert_quiet(crashing.private_database, pragma)


def test_a_folder_that_sqlite_does_not_sync_can_lose_a_name():
    assert_found(crashing.private_database, "synchronous = off")
    assert_found(crashing.private_database, "synchronous = full", "new/db")


def test_a_database_that_another_binding_may_write_is_named(monkeypatch):
    monkeypatch.setitem(sys.modules, "apsw", None)
    found = list(runs(as_program(partial(crashing.private_database, JOURNALS[0])), RUNS, CRASHES))
    assert not any(run.ending for run in found)
    assert any(run.unfollowed for run in found)


@pytest.mark.slow
def test_our_own_log_in_sqlite_loses_nothing():
    def work(folder, acknowledged, _):
        with SqliteLog(Path(folder, "log")) as log:
            assert len(log.entries()) >= len(acknowledged)
            for key in "ab":
                log.append(key, b"entry", forced=True)
                acknowledged.append(key)

    assert_quiet(durable.on_a_host, work, faults=(*CRASHES, "zeros"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("host", "save"), by_depth([*zip(HOSTS, SAVES, strict=False)], [*product(HOSTS, SAVES)])
)
def test_a_crash_loses_what_an_earlier_call_left_unsynced(host, save):
    assert_found(two_calls, host, save, False)
    assert_quiet(two_calls, host, save, True)


def test_only_the_functions_that_crash_names_lose_power():
    program = two_calls, call, crashing.creating, False, crashing.other_call
    assert_found(*program, faults=("crash=call", "crash=other_call"))
    assert_quiet(*program, faults=("kill=call", "crash=other_call"))
    assert_quiet(*program, faults=("crash=call", "kill=other_call"))


@pytest.mark.parametrize(("second", "left"), [("first", ""), ("second", "a")])
def test_calls_that_overlap_are_one_machine_only_if_they_share_a_folder(tmp_path, second, left):
    async def node(folder, key, seconds):
        crashing.creating(tmp_path / folder, key, False)
        await asyncio.sleep(seconds)

    async def main():
        for folder in ("first", "second"):
            (tmp_path / folder).mkdir()
        await asyncio.gather(node(second, "b", 1), node("first", "a", 0))

    assert ran(main, Forgetful()).ending is None
    assert (tmp_path / "first/a").read_text() == left


def test_a_blob_that_commits_is_a_doubt():
    def change(db, _):
        db.executescript("create table if not exists t as select x'00' n")
        with db.blobopen("t", "n", 1) as blob:
            blob[0] = 1

    (plain,) = runs(as_program(partial(bank, call, change, True)), 0, CRASHES)
    assert [omission.kind for omission in plain.untried] == [OmissionKind.UNWATCHED_WRITE]


@pytest.mark.slow
@pytest.mark.parametrize("host", by_depth(HOSTS[1:2], HOSTS))
def test_zeros_come_only_if_they_are_asked_for(host):
    assert_found(crashing.log, host, False, faults=(*CRASHES, "zeros"))
    assert_quiet(crashing.log, host, True, faults=(*CRASHES, "zeros"))
    assert_quiet(crashing.log, host, False)


@pytest.mark.parametrize(
    ("writes", "kept", "left"),
    [
        ([(4, b"ab")], 0, b"0123\0\0"),
        ([(4, b"ab"), (6, b"c")], 1, b"0123a\0\0"),
        ([(3, b"ab")], 0, b"0123\0"),
        ([(0, b"ab")], 0, b"0123"),
    ],
)
def test_zeros_never_replace_synced_bytes(writes, kept, left):
    def work(folder):
        fd = os.open(folder / "old", os.O_WRONLY)
        for offset, data in writes:
            os.pwrite(fd, data, offset)

    chooser = Forgetful()
    chooser.losses = lambda changes: [ScheduleDecision(min(changes), "zeros", kept=kept)]
    files, run = after_a_crash(work, chooser)
    assert files == {"old": left}
    assert run.schedule.decisions[-1].kind == ("zeros" if 0 in left else "forget")


@pytest.mark.slow
def test_the_result_tells_of_zeros_or_that_they_were_not_tried():
    program = partial(crashing.log, call, False)
    assert kinds(searched(program, faults=["crash=call"], schedules=RUNS)) == [
        OmissionKind.NO_ZEROS
    ]
    found = searched(program, faults=["crash=call", "zeros"])
    assert "which leaves 8 zero bytes at the end" in str(found)
    assert found.advice.endswith("write kill=call instead of crash= and zeros")
    saved = SavedSchedule.of(json.loads(json.dumps(found.saved.document())))
    assert interleave(program, saved=saved).failure.told == found.failure.told
    with pytest.raises(UsageError, match="add crash=FUNCTION"):
        searched(program, faults=["kill=call", "zeros"])


@pytest.mark.slow
@pytest.mark.parametrize(("mistake", "needs_power"), [("no sync", True), ("in place", False)])
def test_a_failure_names_kill_only_if_a_kill_does_not_cause_one(mistake, needs_power):
    for seed in range(by_depth(1, 5)):
        program = partial(durable.plainly, mistake)
        found = interleave(program, faults=["crash=count_up"], seed=seed, workers=1, time_limit=600)
        assert found.failure
        assert ("kill=count_up" in str(found)) is needs_power
        assert ("loss of power" in found.document()["advice"]) is needs_power


def test_a_kill_is_tried_at_the_last_operation_of_a_long_run():
    shape = BaselineRunSize(0, 0, 0, (), 0)._replace(operations=300)
    last = list(kills(Schedule(), shape, 1))[299]
    assert [number for number in range(300) if last.operation("", "host")] == [299]


@pytest.mark.slow
def test_a_crash_of_an_earlier_release_strikes_at_the_same_point():
    saved = SavedSchedule.read(Path(__file__).with_name("crash-rules-1.schedule.json"))
    crash, loss = interleave(crashing.commits_and_calls, saved=saved).failure.told
    assert crash.startswith("call#2 dies as it returns")
    assert loss.startswith("the write of 1 byte to b ")
