"""A torn write takes back only what a silenced node has written, to one file."""

from __future__ import annotations

import os
from random import Random

import pytest

from quorate.checkers.code.stress.torn_writes import SECTOR, TornWrite

OLD = b"acknowledged\n" * 100


@pytest.fixture
def log(tmp_path):
    (tmp_path / "log").write_bytes(OLD)
    return tmp_path / "log"


def test_an_append_is_cut_inside(log):
    for seed in range(3):
        old = log.read_bytes()
        tear = TornWrite(log.parent, "l*")
        log.write_bytes(old + b"abc")
        assert tear.apply(Random(seed))
        assert log.read_bytes() in (old + b"a", old + b"ab")


def test_room_that_was_reserved_keeps_whole_sectors(log):
    os.truncate(log, size := 100_000)
    sizes = set()
    for seed in range(5):
        log.write_bytes(OLD.ljust(size, b"\0"))
        tear = TornWrite(log.parent, "log")
        log.write_bytes((OLD + b"x" * 1000).ljust(size, b"\0"))
        assert tear.apply(Random(seed))
        assert log.stat().st_size == size
        assert log.read_bytes().startswith(OLD)
        sizes.add(len(log.read_bytes().rstrip(b"\0")))
    assert {len(OLD)} < sizes <= {len(OLD), 3 * SECTOR, 4 * SECTOR}


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (b"1" + OLD, b"2" + OLD + b"x" * 1000),
        (b"1" + bytes(2000), b"2" + b"x" * 2000),
        (bytes(5000), b"1" + bytes(3999) + b"x" * 1000),
    ],
    ids=["appended", "reserved", "blank"],
)
def test_a_header_is_never_left_without_the_data_that_was_synced_before_it(log, old, new):
    log.write_bytes(old)
    tear = TornWrite(log.parent, "log")
    log.write_bytes(new)
    assert not tear.apply(Random(0))
    assert log.read_bytes() == new


@pytest.mark.parametrize("change", ["nothing", "another file", "replaced", "shortened"])
def test_other_changes_are_left_alone(log, change):
    tear = TornWrite(log.parent, "log")
    other = log.with_name("snapshot")
    text = {"nothing": OLD, "shortened": OLD[:9]}.get(change, OLD + b"more")
    if change in ("another file", "replaced"):
        other.write_bytes(text)
    if change == "replaced":
        other.replace(log)
    elif change != "nothing":
        log.write_bytes(text)
    assert not tear.apply(Random(0))
    assert log.read_bytes() == text
