"""Logs on disk: compressed, rolled over, or still being written."""

import gzip
import struct

import pytest

from quorate.checkers.code.validation import log_lines
from quorate.support.errors import UsageError
from quorate.tests.support.compressing import zstd_frame

LINES = [f'{{"event": "é{number}"}}\n' for number in range(40)]
TEXT = "".join(LINES).encode()
HALVES = TEXT[:301], TEXT[301:]


def lz4_block(data):
    """A block with a single literal, and the empty one that ends a stream."""
    full, rest = divmod(len(data) - 15, 255)
    packed = b"\xf0" + b"\xff" * full + bytes([rest]) + data
    end = b"LZ4Block" + struct.pack("<BIII", 0x15, 0, 0, 0)
    return b"LZ4Block" + struct.pack("<BIII", 0x25, len(packed), len(data), 0) + packed + end


def snappy_block(data):
    """A block with a single literal, of 128 to 16,383 bytes."""
    high, low = divmod(len(data), 128)
    packed = struct.pack("<BBBH", 128 + low, high, 61 << 2, len(data) - 1) + data
    return b"\x82SNAPPY\0" + struct.pack(">III", 1, 1, len(packed)) + packed


CODECS = pytest.mark.parametrize("pack", [zstd_frame, gzip.compress, lz4_block, snappy_block])


def read(path):
    with log_lines(str(path)) as lines:
        return list(lines)


@CODECS
def test_a_compressed_log_is_read_whatever_its_name(pack, tmp_path):
    (tmp_path / "log").write_bytes(b"".join(map(pack, HALVES)))
    assert read(tmp_path / "log") == LINES


@CODECS
def test_only_a_log_in_progress_may_be_cut_short(pack, tmp_path):
    for name in ("log", "log.inprogress"):
        (tmp_path / name).write_bytes(pack(HALVES[0]) + pack(HALVES[1])[:18])
    assert read(tmp_path / "log.inprogress") == LINES[: HALVES[0].count(b"\n")]
    with pytest.raises(UsageError, match="cut short"):
        read(tmp_path / "log")


@CODECS
def test_damage_is_named(pack, tmp_path):
    whole = pack(TEXT)
    (tmp_path / "log").write_bytes(whole[:22] + b"\xff" * (len(whole) - 22))
    with pytest.raises(UsageError, match="the compressed data is"):
        read(tmp_path / "log")


def test_only_an_open_log_may_end_within_a_character(tmp_path):
    for name in ("log", "log.inprogress"):
        (tmp_path / name).write_bytes("a\né".encode()[:-1])
    assert read(tmp_path / "log.inprogress") == ["a\n"]
    with pytest.raises(UsageError, match="line 2 is not UTF-8"):
        read(tmp_path / "log")


def test_joined_logs_may_each_have_a_byte_order_mark(tmp_path):
    (tmp_path / "log").write_bytes(2 * "a\n".encode("utf-8-sig"))
    assert read(tmp_path / "log") == ["a\n", "a\n"]


def test_another_compression_is_named(tmp_path):
    (tmp_path / "log").write_bytes(b"ZV\x01\x00\x10")
    with pytest.raises(UsageError, match="compressed with LZF"):
        read(tmp_path / "log")


def test_a_rolling_log_is_read_in_order_and_only_whole(tmp_path):
    (folder := tmp_path / "eventlog_v2_app").mkdir()
    (folder / "appstatus_app").touch()
    for number, line in enumerate(LINES[:11], 1):
        (folder / f"events_{number}_app.zstd").write_bytes(zstd_frame(line.encode()))
    assert read(folder) == LINES[:11]
    with pytest.raises(UsageError, match="name the folder"):
        read(folder / "events_2_app.zstd")
    (folder / "events_3_app.zstd").unlink()
    with pytest.raises(UsageError, match="part 3 is missing"):
        read(folder)
    (folder / "events_1_app.zstd").rename(folder / "events_2_app.zstd.compact")
    with pytest.raises(UsageError, match="compaction"):
        read(folder)


def test_only_the_last_part_of_a_log_in_progress_may_be_cut_short(tmp_path):
    (tmp_path / "appstatus_app.inprogress").touch()
    whole = zstd_frame(TEXT)
    cut = zstd_frame(TEXT)[:18]
    (tmp_path / "events_1_app").write_bytes(whole)
    (tmp_path / "events_2_app").write_bytes(cut)
    assert read(tmp_path) == LINES
    (tmp_path / "events_3_app").write_bytes(whole)
    with pytest.raises(UsageError, match="events_2_app: the compressed data is cut short"):
        read(tmp_path)
