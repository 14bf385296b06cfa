"""Real files: damage is detected, and repaired from another replica."""

import os
from collections import deque
from contextlib import suppress
from copy import deepcopy
from dataclasses import replace
from random import Random

import pytest

from quorate.implementations import gfs
from quorate.implementations.gfs.adapter import disk_after
from quorate.implementations.gfs.messages import (
    Clone,
    Collect,
    Fetch,
    HasVersion,
    Locate,
    Mutation,
    Push,
    Write,
)
from quorate.runtime.contract import (
    CancelTimer,
    Clock,
    ProtocolError,
    Received,
    Send,
    SetTimer,
    TimedOut,
)
from quorate.runtime.storage import SqliteLog, StorageError

HANDLE = gfs.handle_of("file", 0)
TEXT = b"abcdefghijklmnopqrst"
LARGE = Random(0).randbytes(150_000)
OPTIONS = gfs.GfsOptions(chunk_size=200_000, lease=5, drift=1, dead_after=3)


class SmallBlocks(gfs.ChunkFiles):
    block = 8


@pytest.fixture
def path(tmp_path):
    SmallBlocks(tmp_path).store(Clone(HANDLE, 1, TEXT))
    return tmp_path / f"{HANDLE}.1"


def flipped(data, bit):
    return (int.from_bytes(data, "little") ^ 1 << bit).to_bytes(len(data), "little")


def test_files_agree_with_a_disk_in_memory(path):
    random = Random(1)
    records = [Clone(HANDLE, 1, TEXT)]
    for version in range(2, 150):
        data = random.randbytes(random.randint(1, 20))
        write = Mutation(HANDLE, random.randrange(40), data)
        others = Clone(HANDLE, version, data[1:]), HasVersion(HANDLE, version), records[-1]
        records.append(random.choice((write, write, *others)))
        SmallBlocks(path.parent).store(records[-1])
        files = SmallBlocks(path.parent)
        replicas, held = disk_after(records)
        assert (files.replicas(), files.read(HANDLE, 0, 99)) == (replicas, held[HANDLE])
        assert files.read(HANDLE, write.offset, 9) == held[HANDLE][write.offset :][:9]
    assert len(list(path.parent.iterdir())) == 1


@pytest.mark.slow
def test_every_flipped_bit_and_truncation_and_swapped_blocks_are_detected(path):
    files = SmallBlocks(path.parent)
    good = path.read_bytes()
    assert not files.scrub()
    flips = [flipped(good, bit) for bit in range(8 * len(good))]
    swapped = good[:16] + good[28:40] + good[16:28] + good[40:]
    for bad in (*flips, *(good[:end] for end in range(len(good))), swapped):
        path.write_bytes(bad)
        assert files.scrub() == [gfs.Damaged(HANDLE)]


@pytest.mark.parametrize("offset", [16, 20])
def test_a_write_does_not_hide_damage_in_its_block(path, offset):
    path.write_bytes(path.read_bytes()[:-1] + b"?")
    with suppress(gfs.ChecksumError):
        SmallBlocks(path.parent).store(Mutation(HANDLE, offset, b"!"))
    assert SmallBlocks(path.parent).scrub()


def test_a_torn_append_leaves_the_earlier_records(path, monkeypatch):
    files = SmallBlocks(path.parent)
    before = path.read_bytes()
    synced = []
    monkeypatch.setattr(os, "fsync", lambda _: synced.append(path.read_bytes()))
    files.store(Mutation(HANDLE, 20, TEXT))
    uncommitted, committed = synced
    assert committed == path.read_bytes()
    for end in range(len(before), len(uncommitted) + 1):
        path.write_bytes(uncommitted[:end])
        assert files.read(HANDLE, 0, 99) == TEXT
        files.store(Mutation(HANDLE, 21, b"again"))
        assert files.read(HANDLE, 0, 99) == TEXT + b"\0again"


def test_a_crash_during_a_clone_leaves_the_highest_whole_version(path):
    old = path.read_bytes()
    SmallBlocks(path.parent).store(Clone(HANDLE, 10, b"new"))
    path.with_suffix(".9").write_bytes(old)
    path.with_name("chunk.draft").write_bytes(old[:9])
    assert SmallBlocks(path.parent).read(HANDLE, 0, 99) == b"new"
    assert list(path.parent.iterdir()) == [path.with_suffix(".10")]


def test_a_damaged_replica_confirms_nothing_and_refuses_a_late_clone(path):
    files = SmallBlocks(path.parent)
    core = gfs.Chunkserver(OPTIONS, files.replicas(), 0)
    path.unlink()
    write = Received("primary", Write(1, Mutation(HANDLE, 20, b"x")))
    assert files.feed(core, write) == [CancelTimer(HANDLE)]
    core = gfs.Chunkserver(OPTIONS, SmallBlocks(path.parent).replicas(), 0)
    assert core.handle(Received("primary", Clone(HANDLE, 1))) == []


def test_a_scrub_reports_a_replica_until_it_is_set_aside(path):
    files = SmallBlocks(path.parent)
    path.write_bytes(b"")
    (damaged,) = files.scrub()
    files.store(damaged)
    assert files.scrub() == []
    with pytest.raises(gfs.ChecksumError, match=f"chunk {HANDLE} is damaged"):
        files.read(HANDLE, 0, 1)


def test_new_parent_folders_are_synced(tmp_path, monkeypatch):
    synced = set()
    folder = tmp_path / "a" / "b" / "c"
    monkeypatch.setattr(os, "fsync", lambda descriptor: synced.add(os.fstat(descriptor).st_ino))
    SmallBlocks(folder)
    assert synced == {one.stat().st_ino for one in (folder, *folder.parents[:3])}


def test_each_change_is_synced(path, monkeypatch):
    synced = []
    folder = path.parent
    monkeypatch.setattr(os, "fsync", lambda descriptor: synced.append(os.fstat(descriptor).st_ino))
    files = SmallBlocks(folder)
    assert synced == [folder.parent.stat().st_ino, folder.stat().st_ino]
    for record, changed in (
        (Mutation(HANDLE, 0, TEXT), path),
        (Clone(HANDLE, 1), folder),
        (Collect(HANDLE, 2), folder),
    ):
        synced.clear()
        files.store(record)
        assert synced[-1] == changed.stat().st_ino


def test_a_malformed_handle_is_refused(tmp_path):
    with pytest.raises(StorageError, match="not a handle"):
        gfs.ChunkFiles(tmp_path).store(Clone("a/b", 1))


class Cluster:
    """Cores on real disks, with a perfect network. All timers last one tick."""

    def __init__(self, folder):
        self.options = OPTIONS
        self.received = []
        self.folder = folder
        self.now = 0
        self.results = []
        self.timers = {}
        self.logs = {name: SqliteLog(folder / name) for name in ("master", "backup")}
        self.cores = {"client": gfs.GfsClient(OPTIONS), "backup": gfs.GfsLogBackup()}
        self.files = {}
        self.start("master", *"abcd")

    def start(self, *names):
        for name in names:
            if name == "master":
                self.cores[name] = gfs.GfsMaster(
                    self.options, gfs.CODEC.load(self.logs[name]), self.now
                )
            else:
                self.files[name] = gfs.ChunkFiles(self.folder / name)
                self.cores[name] = gfs.Chunkserver(
                    self.options, self.files[name].replicas(), self.now
                )
            self.timers[name] = {self.cores[name].start()[-1].timer}

    def feed(self, name, event):
        queue = deque([(name, event)])
        while queue:
            name, event = queue.popleft()
            core = self.cores[name]
            core.handle(Clock(self.now))
            if name in self.files:
                effects = self.files[name].feed(core, event)
            else:
                effects = gfs.CODEC.persist(core.handle(event), self.logs.get(name))
            for effect in effects:
                match effect:
                    case Send(to, message) if to in self.cores:
                        queue.append((to, Received(name, message)))
                        self.received.append(queue[-1])
                    case SetTimer(key):
                        self.timers.setdefault(name, set()).add(key)
                    case CancelTimer(key):
                        self.timers[name].discard(key)
                    case gfs.Appended() | gfs.WasRead():
                        self.results.append(effect)

    def call(self, kind, *arguments, ticks=15):
        self.feed("client", kind(str(self.now), "file", *arguments))
        for _ in range(ticks):
            self.now += 1
            for name in self.cores:
                for key in sorted(self.timers.get(name, ())):
                    if key in self.timers[name]:
                        self.timers[name].remove(key)
                        self.feed(name, TimedOut(key))
        return self.results.pop()

    def holders(self, data):
        intact = {
            name
            for name, files in self.files.items()
            for one in files.replicas()
            if one.intact and one.handle == HANDLE
        }
        return {name for name in intact if self.files[name].read(HANDLE, 0, 200_000) == data}


@pytest.fixture
def cluster(tmp_path):
    made = Cluster(tmp_path)
    made.call(gfs.Append, LARGE)
    assert made.holders(LARGE) == set("abc")
    yield made
    for log in made.logs.values():
        log.close()


DAMAGE = {
    "bit": lambda path: path.write_bytes(flipped(path.read_bytes(), 700_000)),
    "header": lambda path: path.write_bytes(flipped(path.read_bytes(), 50)),
    "torn": lambda path: path.write_bytes(path.read_bytes()[:-512] + bytes(512)),
    "short": lambda path: os.truncate(path, 70_000),
    "gone": lambda path: path.unlink(),
}


@pytest.mark.slow
@pytest.mark.parametrize("restarted", ["", "ab"])
@pytest.mark.parametrize("damage", DAMAGE)
def test_two_damaged_replicas_are_repaired_from_the_third(cluster, damage, restarted):
    for name in "ab":
        DAMAGE[damage](*(cluster.folder / name).iterdir())
    cluster.start(*restarted)
    assert cluster.call(gfs.Read, 0, 0, 200_000).data == LARGE
    assert len(cluster.holders(LARGE)) == 3


def test_a_server_that_comes_back_stale_is_not_read(cluster):
    del cluster.cores["a"]
    offset = cluster.call(gfs.Append, b"late").offset
    cluster.start("a", "master")
    assert cluster.call(gfs.Read, 0, offset, 4).data == b"late"
    assert cluster.holders(LARGE) == {"a"}
    assert cluster.holders(LARGE + b"late") == set("bcd")


@pytest.mark.parametrize("name", "ab")  # a has created the chunk, b has got a clone
@pytest.mark.parametrize("flaws", [(), ("clone_to_any_incarnation",)])
def test_a_server_without_its_files_rejoins_despite_late_messages(cluster, name, flaws):
    for path in (cluster.folder / name).iterdir():
        path.unlink()
    files = cluster.files[name] = gfs.ChunkFiles(cluster.folder / name)
    # Its clock begins at 0 again, so that does not tell the lives apart.
    cluster.cores[name] = gfs.Chunkserver(replace(OPTIONS, flaws=flaws), files.replicas(), 0)
    for to, event in list(cluster.received):
        if to == name and not isinstance(event.message, Write | Push):
            cluster.feed(to, event)
    cluster.call(gfs.Read, 0, 0, 1)
    assert cluster.holders(LARGE) == set("abc") - set(name if flaws else "")


@pytest.mark.slow
def test_a_stale_file_is_deleted_and_a_busy_lease_lasts(cluster):
    cluster.options = replace(OPTIONS, collect_stale=True, extend_leases=True)
    del cluster.cores["a"]
    cluster.start("master", *"bcd")
    cluster.call(gfs.Append, b"x")
    cluster.start("a")
    cluster.call(gfs.Append, b"x", ticks=3)
    before = dict(cluster.cores["master"].log.entries)
    for _ in range(3 * OPTIONS.lease):
        cluster.call(gfs.Append, b"x", ticks=1)
    assert cluster.cores["master"].log.entries == before
    assert cluster.holders(LARGE + 17 * b"x") == set("bcd")
    assert not list((cluster.folder / "a").iterdir())


def test_a_master_goes_on_from_the_backup(cluster):
    assert cluster.call(gfs.Append, LARGE[::-1]).index == 1
    cluster.logs["master"].close()
    cluster.logs["master"] = log = SqliteLog(cluster.folder / "restored")
    for key, entry in cluster.logs["backup"].entries():
        log.append(key, entry, forced=True)
    cluster.start("master")
    appended = cluster.call(gfs.Append, b"more")
    assert (appended.index, appended.offset, len(log.entries())) == (1, len(LARGE), 2)
    read = [cluster.call(gfs.Read, index, 0, 200_000).data for index in range(3)]
    assert read == [LARGE, LARGE[::-1] + b"more", None]


def test_impossible_events_raise_and_change_nothing(cluster):
    def state(core):
        return {name: getattr(one, "entries", one) for name, one in vars(core).items()}

    for name, event in [
        ("master", gfs.Assign(HANDLE, "d", frozenset("ad"))),
        ("master", gfs.Assign(HANDLE, "a", frozenset("a"))),
        ("master", Received("client", Locate("r", "file", 2, True))),
        ("master", Clock(0)),
        ("backup", TimedOut("x")),
        ("a", Received("client", Push("r", HANDLE, b""))),
        ("a", Received("client", Fetch("r", HANDLE, 1, -1, 1))),
        ("a", Received("b", Write(1, Mutation(HANDLE, 200_000, b"x")))),
        ("client", gfs.Append("r", "file", 2 * LARGE)),
    ]:
        before = deepcopy(state(cluster.cores[name]))
        with pytest.raises(ProtocolError):
            cluster.cores[name].handle(event)
        assert state(cluster.cores[name]) == before
