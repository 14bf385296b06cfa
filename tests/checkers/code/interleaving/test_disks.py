"""A crash loses what was not synced, and nothing else."""

import asyncio
import json
import mmap
import os
import shutil
import sqlite3
import tempfile
import time
from contextlib import closing, suppress
from functools import partial
from pathlib import Path
from random import Random

import pytest

from quorate.checkers.code.interleaving import interleave
from quorate.checkers.code.interleaving.result import SavedSchedule
from quorate.checkers.code.interleaving.running import run
from quorate.checkers.code.interleaving.strategies import strategy
from quorate.harness.event_loop.schedule import Schedule, ScheduleDecision
from quorate.harness.event_loop.scheduler import DelayChooser
from quorate.harness.event_loop.threaded.threads import as_program
from quorate.runtime.storage import file as storage
from quorate.tests.checkers.code.interleaving import durable
from quorate.tests.checkers.code.interleaving.durable import append_all, count_up, on_a_host
from quorate.tests.depth import by_depth, when_deep

pytestmark = pytest.mark.usefixtures("folders_in_memory")
RUNS = by_depth(12, 2000)
FAULTS = "crash=node", "crash=node_with_job"


def ran(program, chooser):
    return run(program, chooser, patience=100_000, limit=60)


def runs(program, count, faults=FAULTS):
    """The plain run and some random ones, in this process."""
    yield (first := ran(program, DelayChooser(Schedule(faults=faults))))
    for seed in range(count):
        yield ran(program, strategy(Schedule(seed=seed, faults=faults), first.shape, 1))


def failure(program, count, faults=FAULTS):
    return next((one.ending.text for one in runs(program, count, faults) if one.ending), None)


@pytest.mark.slow
@pytest.mark.parametrize("host", [durable.node, durable.node_with_job])
@pytest.mark.parametrize("work", [append_all, count_up])
def test_right_code_never_alarms(work, host):
    found = list(runs(partial(on_a_host, work, "", host), RUNS))
    assert [one.ending for one in found if one.ending or one.unfollowed] == []
    assert any(x.kind == "forget" for one in found for x in one.schedule.decisions)


@pytest.mark.slow
@pytest.mark.parametrize("host", [durable.node, *when_deep(durable.node_with_job)])
@pytest.mark.parametrize(
    ("work", "mistake"),
    [
        *((append_all, one) for one in ("no checksum", "torn tail stays", "answer before sync")),
        *((count_up, one) for one in ("in place", "removal first", "rename before sync")),
        *((x, one) for x in (append_all, count_up) for one in ("no flush", "no sync")),
        *((x, "no sync of the folder") for x in (append_all, count_up)),
    ],
)
def test_each_classic_mistake_is_found(work, mistake, host):
    program = partial(on_a_host, work, mistake, host)
    assert ran(program, DelayChooser(Schedule(faults=FAULTS))).ending is None
    assert " raised " in failure(program, 1000)


@pytest.mark.slow
def test_the_loss_of_a_plain_function_is_shrunk_told_and_replayed():
    program = partial(durable.plainly, "no sync of the folder")
    found = interleave(program, faults=["crash=count_up"], workers=1, time_limit=600)
    crash, loss = found.failure.told
    assert crash.startswith("count_up#1 dies ")
    assert "state.new" in loss
    assert "(durable.py:" in loss
    assert loss.endswith(": the folder was not synced")
    saved = SavedSchedule.of(json.loads(json.dumps(found.saved.document())))
    assert interleave(program, saved=saved).failure.told == found.failure.told


@pytest.mark.slow
@pytest.mark.parametrize("host", ["node_with_job", "own_loop"])
def test_hosts_die_in_a_loop_of_the_program_and_with_one(host):
    def own_loop(work, *arguments):
        async def serve():
            done = asyncio.Event()
            task = asyncio.create_task(durable.node(work, *arguments))
            task.add_done_callback(lambda _: task.exception() or done.set())
            await done.wait()

        asyncio.run(serve())

    async def node_with_loop(*arguments):
        await asyncio.get_running_loop().run_in_executor(None, own_loop, *arguments)

    node = node_with_loop if host == "own_loop" else durable.node_with_job
    program = as_program(lambda: asyncio.run(on_a_host(count_up, "", node)))
    found = list(runs(program, RUNS // 2, (f"crash={host}",)))
    assert [one.ending for one in found if one.ending] == []
    assert any(x.kind == "crash" for one in found for x in one.schedule.decisions)


@pytest.mark.slow
def test_the_main_task_of_a_loop_can_be_a_host():
    def main(mistake):
        with tempfile.TemporaryDirectory() as folder:
            asyncio.run(durable.node(count_up, folder, [], mistake))

    assert failure(as_program(partial(main, "")), RUNS // 2) is None
    assert " raised " in failure(as_program(partial(main, "no sync")), 1000)


def test_a_host_on_the_loop_of_another_thread_is_refused():
    async def main():
        await asyncio.to_thread(asyncio.run, on_a_host(count_up))

    assert failure(main, 0).startswith("the host node#1 runs on a loop outside the main thread")


@pytest.mark.slow
def test_a_kill_loses_only_what_python_has_buffered():
    assert failure(partial(on_a_host, append_all, "no sync"), RUNS, ("kill=node",)) is None
    assert " raised " in failure(partial(on_a_host, append_all, "no flush"), 1000, ("kill=node",))


@pytest.mark.slow
def test_a_thread_can_be_a_host():
    right = list(runs(as_program(durable.served_by_threads), RUNS // 2, ("crash=serve",)))
    assert [one.ending for one in right if one.ending] == []
    assert any(x.kind == "forget" for one in right for x in one.schedule.decisions)
    wrong = as_program(partial(durable.served_by_threads, "no sync"))
    assert "an acknowledged record is gone" in failure(wrong, 1000, ("crash=serve",))


class Forgetful(DelayChooser):
    """Crashes the host once, as it sleeps, and loses what `choose` gives for each change."""

    def __init__(self, choose=lambda number, size: 0):
        super().__init__(Schedule(faults=FAULTS))
        self.choose = choose
        self.crashes = [ScheduleDecision("", "crash", target="node#1")]

    def turn(self, key, timer):
        return self.crashes.pop() if timer and self.crashes else None

    def losses(self, changes):
        kept = {key: self.choose(at, changes[key]) for at, key in enumerate(changes)}
        return [ScheduleDecision(x, "forget", kept=n) for x, n in kept.items() if n is not None]


def tree(folder):
    found = sorted(Path(folder).rglob("*"))
    return {str(x.relative_to(folder)): x.read_bytes() if x.is_file() else None for x in found}


def after_a_crash(work, chooser):
    """The files that are left, and the run. The file `old` was there before."""
    lives = []
    left = []

    async def node(folder):
        lives.append(None)
        if len(lives) == 1:
            lives[0] = work(Path(folder))
            await asyncio.sleep(1)
        left.append(tree(folder))

    async def main():
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "old").write_bytes(b"0123")
            await asyncio.create_task(node(folder))

    found = run(main, chooser, patience=100_000, limit=60, traced=True)
    assert (found.ending, len(lives)) == (None, 2)
    return left[0], found


def through(flags, write):
    return lambda folder: write(os.open(folder / "old", flags))


def sync_file(path):
    with open(path) as file:
        os.fsync(file)


@pytest.mark.parametrize(
    ("work", "left"),
    [
        (through(os.O_WRONLY | os.O_APPEND, lambda fd: os.write(fd, b"45")), b"0123"),
        (through(os.O_WRONLY | os.O_APPEND | os.O_SYNC, lambda fd: os.write(fd, b"45")), b"012345"),
        (through(os.O_WRONLY, lambda fd: (os.pwrite(fd, b"x", 1), os.fsync(fd))), b"0x23"),
        (through(os.O_WRONLY, lambda fd: os.writev(fd, [b"a", b"b"])), b"0123"),
        (through(os.O_WRONLY, lambda fd: (os.writev(fd, [b"a", b"b"]), os.fsync(fd))), b"ab23"),
        (lambda folder: os.truncate(folder / "old", 1), b"0123"),
        (lambda folder: (os.truncate(folder / "old", 1), sync_file(folder / "old")), b"0"),
        (lambda folder: (folder / "old").write_text("new"), b"0123"),
        (lambda folder: ((folder / "old").write_text("new"), os.sync()), b"new"),
        (lambda folder: (folder / "old").unlink(), b"0123"),
        (lambda folder: ((folder / "old").unlink(), durable.sync_folder(folder)), None),
        (lambda folder: shutil.copy(folder / "old", folder / "copy"), b"0123"),
        (lambda folder: shutil.move(folder / "old", tempfile.mkdtemp(dir=folder)), b"0123"),
        (lambda folder: os.link(folder / "old", folder / "link"), b"0123"),
        (lambda folder: os.symlink("old", folder / "link"), b"0123"),
        (lambda folder: tempfile.NamedTemporaryFile(dir=folder, delete=False).close(), b"0123"),
    ],
)
def test_each_way_to_write_is_followed(work, left):
    found, run = after_a_crash(work, Forgetful())
    assert (found, run.unfollowed) == ({"old": left} if left else {}, ())


def test_a_synchronous_write_in_place_does_not_sync_other_writes():
    def work(folder):
        os.write(os.open(folder / "old", os.O_WRONLY | os.O_APPEND), b"45")
        os.write(os.open(folder / "old", os.O_WRONLY | os.O_DSYNC), b"H")

    assert after_a_crash(work, Forgetful())[0] == {"old": b"H123"}


def test_the_buffer_of_python_is_lost_and_named():
    def work(folder):
        file = open(folder / "old", "a")  # noqa: SIM115
        file.write("45")
        return file

    left, found = after_a_crash(work, Forgetful())
    assert left == {"old": b"0123"}
    assert "with 2 bytes for old (opened at test_disks.py:" in found.told[0]


def test_a_file_loses_a_tail_but_an_overwrite_can_overtake_it():
    def work(folder):
        with open(folder / "old", "r+b", buffering=0) as file:
            for place, data in ((4, b"ab"), (6, b"cd"), (8, b"ef"), (0, b"H")):
                os.pwrite(file.fileno(), data, place)

    left, found = after_a_crash(work, Forgetful(lambda number, _: 1 if number == 1 else None))
    assert left == {"old": b"H123abc"}
    assert "is torn after 1 byte, and with it a later write of 2 bytes" in found.told[1]


def test_writes_that_cannot_be_followed_are_named_and_stay(tmp_path):
    def work(folder):
        with open(folder / "old", "r+b") as file, mmap.mmap(file.fileno(), 0) as memory:
            memory[:1] = b"m"
        with closing(sqlite3.connect(folder / "db")) as database:
            database.execute("create table t(n)")
        (tmp_path / "outside").write_text("kept")

    left, found = after_a_crash(work, Forgetful())
    assert (left["old"], bool(left["db"])) == (b"m123", True)
    assert (tmp_path / "outside").read_text() == "kept"
    assert [one.split()[0] for one in found.unfollowed] == ["old", "a"]


def at_random(chance, folder, steps):
    """Some file operations, of which many fail."""
    names = [folder / one for one in ("old", "a", "d", "e", "d/a", "d/e", "e/a")]
    for _ in range(steps):
        one = chance.choice(names)
        other = chance.choice(names)
        data = chance.randbytes(3)
        with suppress(OSError):
            match chance.randrange(8):
                case 0 | 1:
                    with open(one, chance.choice(("wb", "ab", "r+b"))) as file:
                        file.write(data)
                case 2 | 3:
                    os.replace(one, other)
                case 4:
                    one.mkdir()
                case 5:
                    (shutil.rmtree if one.is_dir() else os.unlink)(one)
                case 6:
                    os.truncate(one, chance.randrange(6))


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(4, 500)))
def test_random_operations_against_copies_of_the_folder(seed):
    copies = []

    def work(folder):
        chance = Random(seed)
        at_random(chance, folder, 20)
        (folder / "kept").write_bytes(b"synced")
        for path in (folder, *folder.rglob("*")):
            durable.sync_folder(path)
        copies.append(tree(folder))
        at_random(chance, folder, 40)
        copies.append(tree(folder))

    assert after_a_crash(work, Forgetful())[0] == copies[0]
    assert after_a_crash(work, Forgetful(lambda *_: None))[0] == copies[1]
    chance = Random(seed)
    left, found = after_a_crash(work, Forgetful(lambda *_: chance.choice((0, 1, *[None] * 6))))
    assert (left["kept"], found.unfollowed) == (b"synced", ())


def force_entries(folder, acknowledged, _):
    storage.make_folder(Path(folder, "node", "data"))
    with storage.FileLog(Path(folder, "node", "data", "log")) as log:
        keys = [int(key) for key, _ in log.entries()]
        assert keys == keys[:1] or keys == [keys[0], keys[0] + 1]
        assert max(keys, default=0) >= max(acknowledged, default=0)
        for number in range(max(keys, default=0) + 1, 7):
            log.append(str(number), bytes(20), forced=False)
            log.discard(str(number - 2))
            log.force()
            acknowledged.append(number)


@pytest.mark.slow
def test_our_own_log_loses_nothing(monkeypatch):
    monkeypatch.setattr(storage, "_SLACK", 50)  # so that it is also rewritten
    assert failure(partial(on_a_host, force_entries), RUNS) is None
    assert failure(partial(on_a_host, force_entries), RUNS, (*FAULTS, "zeros")) is None
    monkeypatch.setattr(storage, "sync_folder", lambda _: None)
    assert "AssertionError" in failure(partial(on_a_host, force_entries), 1000)


async def two_writers(hold, begin="begin immediate"):
    """Return how long each has taken."""

    def add(path):
        began = time.monotonic()
        with closing(sqlite3.connect(path, isolation_level=None)) as database:
            database.execute("pragma busy_timeout = 30000")
            database.execute(begin)
            database.execute("select * from t").fetchall()
            time.sleep(hold)
            database.execute("insert into t values (1)")
            database.execute("commit")
        return round(time.monotonic() - began)

    with tempfile.TemporaryDirectory() as folder:
        with closing(sqlite3.connect(path := f"{folder}/db")) as database:
            database.execute("create table t(n)")
        taken = await asyncio.gather(*(asyncio.to_thread(add, path) for _ in range(2)))
        assert sorted(taken) == [hold, 2 * hold]


def test_sqlite_waits_for_a_lock_in_virtual_time():
    assert failure(partial(two_writers, 20), 0, ()) is None


def test_sqlite_still_gives_up_and_still_refuses_to_deadlock():
    late, upgrading = (
        ran(partial(two_writers, *arguments), DelayChooser(Schedule())).ending
        for arguments in ((40,), (1, "begin"))
    )
    assert "database is locked" in late.text
    assert "database is locked" in upgrading.text
    assert (late.timed_out, upgrading.timed_out) == (True, False)


def test_a_dead_host_has_no_locks_in_sqlite():
    found = list(runs(durable.restarts_with_database, by_depth(5, 300), ("crash=with_database",)))
    assert [one.ending for one in found if one.ending] == []
    assert not any(run.unfollowed or run.untried for run in found)
