"""`FileLog` keeps what was forced, and tells damage from a torn write."""

import errno
import os
import shutil
from pathlib import Path
from random import Random

import pytest

from quorate.runtime.storage import FileLog, MemoryLog, StorageError
from quorate.runtime.storage.file import tear
from quorate.tests.depth import by_depth

ENTRIES = (("a", b"one"), ("ü", b""), ("a", bytes(range(20))))


@pytest.fixture
def path(tmp_path):
    with FileLog(tmp_path / "log") as log:
        log.append("gone", b"x", forced=False)
        log.discard("gone")
        for key, entry in ENTRIES:
            log.append(key, entry, forced=True)
    return tmp_path / "log"


def reopened(path):
    with FileLog(path) as log:
        return log.entries()


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(2, 30)))
def test_it_agrees_with_the_log_in_memory_across_crashes(tmp_path, seed):
    random = Random(seed)
    twin = MemoryLog()
    log = FileLog(tmp_path / "log")
    for _ in range(150):
        key = random.choice("abc")
        choice = random.random()
        if choice < 0.7:
            entry = random.randbytes(random.choice([3, 100_000]))
            forced = random.random() < 0.5
            log.append(key, entry, forced=forced)
            twin.append(key, entry, forced=forced)
        elif choice < 0.9:
            log.discard(key)
            twin.discard(key)
        else:
            writes = log.writes
            log.abandon()
            twin.crash()
            tear(tmp_path / "log", random)
            log = FileLog(tmp_path / "log")
            assert log.writes == writes
        assert log.entries() == twin.entries()
    log.close()


@pytest.mark.slow
def test_no_damaged_byte_is_taken_for_good(path):
    good = path.read_bytes()
    harmless = 0
    for at in range(len(good)):
        path.write_bytes(good[:at] + bytes([good[at] ^ 4]) + good[at + 1 :])
        try:
            assert reopened(path) == ENTRIES
            harmless += 1
        except StorageError:
            pass
    assert harmless == 40  # the two seals, of which one is enough


def test_a_missing_end_is_damage(path):
    good = path.read_bytes()
    for size in range(len(good)):
        path.write_bytes(good[:size])
        with pytest.raises(StorageError, match="damaged"):
            FileLog(path)
        assert path.read_bytes() == good[:size]


def test_a_frame_counts_if_only_its_seal_was_lost(path):
    header = path.read_bytes()[:54]
    with FileLog(path) as log:
        log.append("b", b"late", forced=True)
    path.write_bytes(header + path.read_bytes()[54:])
    assert reopened(path) == (*ENTRIES, ("b", b"late"))


def test_the_file_stays_small_if_entries_are_discarded(path):
    with FileLog(path) as log:
        for number in range(100):
            log.discard(str(number - 1))
            log.append(str(number), bytes(100_000), forced=True)
            assert log.size == path.stat().st_size < 1_500_000
    assert reopened(path) == (*ENTRIES, ("99", bytes(100_000)))


def test_one_process_has_it_at_a_time(path):
    with FileLog(path), pytest.raises(StorageError, match="another process"):
        FileLog(path)


def test_a_failed_write_is_not_tried_again(path, monkeypatch):
    def fail(*_):
        raise OSError(errno.ENOSPC, "No space left on device")

    with FileLog(path) as log:
        with monkeypatch.context() as patch:
            patch.setattr(os, "pwrite", fail)
            with pytest.raises(StorageError, match="No space"):
                log.append("b", b"x", forced=True)
        with pytest.raises(StorageError, match="opened again"):
            log.force()
    assert reopened(path) == ENTRIES


def test_a_file_of_version_1_opens(tmp_path):
    kept = shutil.copy(Path(__file__).with_name("version-1.filelog"), tmp_path / "kept")
    assert reopened(kept) == ENTRIES
