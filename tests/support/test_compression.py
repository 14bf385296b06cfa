"""Compressed files are streamed, and Spark's blocks are read as their own libraries write them."""

import gzip
import io
import struct
import tracemalloc

import pytest

from quorate.support.compression import unpacked
from quorate.tests.support.compressing import zstd_frame

ASCII = bytes(range(32, 127))
TEXT = ASCII + b"ab" * 150 + b"hello, hello; " + ASCII + b"hello."
# These two are from cramjam's `lz4.compress_block` and `snappy.compress_raw`.
LZ4 = bytes.fromhex(
    "ff52202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f404142434445464748494a4b"
    "4c4d4e4f505152535455565758595a5b5c5d5e5f606162636465666768696a6b6c6d6e6f70717273747576777879"
    "7a7b7c7d7e61620200ff187168656c6c6f2c2007002f3b2099014c6068656c6c6f2e"
)
SNAPPY = bytes.fromhex(
    "fe03f065202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f40414243444546474849"
    "4a4b4c4d4e4f505152535455565758595a5b5c5d5e5f606162636465666768696a6b6c6d6e6f7071727374757677"
    "78797a7b7c7d7e61626162616261fe0400fe0400fe0400fe04009204001868656c6c6f2c200507043b20fe99017a"
    "99011468656c6c6f2e"
)


def lz4(block, size=None, method=0x25):
    size = len(TEXT) if size is None else size
    return b"LZ4Block" + struct.pack("<BIII", method, len(block), size, 0) + block


def snappy(block):
    return b"\x82SNAPPY\0" + struct.pack(">III", 1, 1, len(block)) + block


def read(data):
    with unpacked(io.BytesIO(data)) as (content, _):
        return content.read()


def test_literals_and_copies_are_unpacked():
    assert read(lz4(LZ4) + lz4(b"raw", 3, 0x15) + lz4(b"", 0, 0x15)) == TEXT + b"raw"
    assert read(snappy(SNAPPY) + snappy(b"\5\4ab\x0b\2\0\0\0")) == TEXT + b"ababa"


def test_lz4_that_is_cut_between_two_blocks_is_cut_short():
    with pytest.raises(OSError, match="cut short"):
        read(lz4(LZ4))
    with unpacked(io.BytesIO(lz4(LZ4)), may_be_cut=True) as (content, _):
        assert content.read() == TEXT


@pytest.mark.parametrize("pack", [gzip.compress, zstd_frame], ids=["gzip", "zstd"])
def test_a_later_member_is_cut_short_at_any_byte(pack):
    member = pack(TEXT)
    for size in range(1, len(member)):
        with pytest.raises(OSError, match="cut short"):
            read(member + member[:size])
        with unpacked(io.BytesIO(member + member[:size]), may_be_cut=True) as (content, _):
            assert content.read().startswith(TEXT)


def test_a_window_that_zstd_refuses_is_not_called_damage():
    # From `echo a | zstd --long=31 --no-check`.
    with pytest.raises(OSError, match=r"^compressed with zstd --long, .*: unpack it first"):
        read(bytes.fromhex("28b52ffd00a8110000610a"))


def test_a_full_temporary_folder_is_not_called_damage():
    resource = pytest.importorskip("resource")
    packed = zstd_frame(bytes(1 << 16)) * 2
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (len(packed) + 100, limits[1]))
    try:
        with pytest.raises(OSError, match=r"^cannot be unpacked into the temporary folder"):
            read(packed)
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)


def test_the_frames_of_pzstd_are_read():
    frame = zstd_frame(TEXT)
    assert read((struct.pack("<III", 0x184D2A50, 4, len(frame)) + frame) * 2) == TEXT * 2


@pytest.mark.parametrize(("frame", "block"), [(lz4, LZ4), (snappy, SNAPPY)], ids=["lz4", "snappy"])
def test_a_block_that_lacks_its_end_is_damaged(frame, block):
    for size in range(len(block)):
        with pytest.raises(OSError, match="the compressed data is damaged"):
            read(frame(block[:size]))


@pytest.mark.parametrize(
    "data",
    [
        lz4(b"\x10a\0\0\0", 5),
        lz4(b"\x10a\2\0\0", 5),
        lz4(LZ4, 100),
        lz4(LZ4, 1 << 31),
        snappy(b"\xff\xff\xff\x7f"),
    ],
    ids=["no distance", "before the start", "too long", "huge lz4", "huge snappy"],
)
def test_a_copy_or_a_size_beyond_the_block_is_damage(data):
    with pytest.raises(OSError, match="the compressed data is damaged"):
        read(data)


@pytest.mark.slow
@pytest.mark.parametrize("pack", [gzip.compress, zstd_frame], ids=["gzip", "zstd"])
def test_a_large_file_is_not_held_in_memory(pack):
    file = io.BytesIO(pack(bytes(1 << 18)) * 64)
    tracemalloc.start()
    try:
        with unpacked(file) as (content, _):
            size = sum(map(len, iter(content.read1, b"")))
        assert size == 1 << 24
        assert tracemalloc.get_traced_memory()[1] < 1 << 21
    finally:
        tracemalloc.stop()
