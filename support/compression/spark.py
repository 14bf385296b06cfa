"""Unpacks the streams of lz4-java and snappy-java, in which Spark can write its event logs.

Both are rows of small blocks. A block alternates between literal bytes and copies of what it has
produced so far. They are decoded here because `cramjam`, which has both formats, cannot stream
zstd, and so would be a second library for compression.
"""

from __future__ import annotations

import io
import struct
from collections.abc import Iterator

LZ4_MARK = b"LZ4Block"
SNAPPY_MARK = b"\x82SNAPPY"

_LARGEST_BLOCK = 1 << 25  # The limit of lz4-java. It keeps a damaged size from filling the memory.
_LZ4_HEADER = struct.Struct("<8sBIII")  # mark, method, sizes packed and unpacked, checksum
_LZ4_IS_PACKED = 0x20
_SNAPPY_HEADER_SIZE = 16
_WRONG_SIZE = "a block does not have its stated size"


def lz4_blocks(file: io.BufferedReader) -> Iterator[bytes]:
    """The content of a stream of lz4-java. Raises EOFError, ValueError."""
    while file.peek(1):
        mark, method, packed, size, _ = _LZ4_HEADER.unpack(_exactly(file, _LZ4_HEADER.size))
        if mark != LZ4_MARK or size > _LARGEST_BLOCK:
            raise ValueError("no block begins here")
        data = _exactly(file, packed)
        try:
            yield _whole(_lz4(data, size) if method & _LZ4_IS_PACKED else data, size)
        except IndexError:
            raise ValueError(_WRONG_SIZE) from None


def snappy_blocks(file: io.BufferedReader) -> Iterator[bytes]:
    """The content of a stream of snappy-java. Raises EOFError, ValueError."""
    while file.peek(1):
        head = _exactly(file, 4)
        if SNAPPY_MARK.startswith(head):  # The header comes again where streams are joined.
            _exactly(file, _SNAPPY_HEADER_SIZE - len(head))
            continue
        try:
            yield _snappy(_exactly(file, int.from_bytes(head)))
        except IndexError:
            raise ValueError(_WRONG_SIZE) from None


def _lz4(data: bytes, size: int) -> bytearray:
    """A token has the length of a literal in its high half, and that of a copy in its low half."""
    content = bytearray()
    at = 0
    while True:
        token = data[at]
        length, at = _lz4_length(token >> 4, data, at + 1)
        content += data[at : at + length]
        at += length
        if at == len(data):  # The last literal has no copy after it.
            return content
        distance = data[at] | data[at + 1] << 8
        length, at = _lz4_length(token & 15, data, at + 2)
        _copy(content, distance, length + 4, size)


def _lz4_length(length: int, data: bytes, at: int) -> tuple[int, int]:
    """A length and the place after it. To 15, bytes are added up to one that is not 255."""
    has_more = length == 15
    while has_more:
        length += data[at]
        has_more = data[at] == 255
        at += 1
    return length, at


def _snappy(data: bytes) -> bytes:
    """After the size, the two low bits of each tag choose a literal or one of three copies."""
    size, at = _snappy_size(data)
    content = bytearray()
    while at < len(data):
        length, kind = divmod(data[at], 4)
        at += 1
        if kind == 0:
            if length >= 60:  # The length is in the next one to four bytes.
                width = length - 59
                length = int.from_bytes(data[at : at + width], "little")
                at += width
            content += data[at : at + length + 1]
            at += length + 1
        elif kind == 1:
            _copy(content, length >> 3 << 8 | data[at], (length & 7) + 4, size)
            at += 1
        else:
            width = 2 if kind == 2 else 4
            _copy(content, int.from_bytes(data[at : at + width], "little"), length + 1, size)
            at += width
    if at > len(data):
        raise ValueError(_WRONG_SIZE)
    return _whole(content, size)


def _snappy_size(data: bytes) -> tuple[int, int]:
    """The size of the content, which has seven bits in each byte, and the place after it."""
    size = 0
    for at in range(4):
        size |= (data[at] & 127) << 7 * at
        if size > _LARGEST_BLOCK:
            break
        if data[at] < 128:
            return size, at + 1
    raise ValueError("no block begins here")


def _copy(content: bytearray, distance: int, length: int, size: int) -> None:
    """Append bytes from some distance back. A copy that is longer than that repeats itself."""
    start = len(content) - distance
    if distance == 0 or start < 0 or len(content) + length > size:
        raise ValueError("a copy reaches beyond its block")
    piece = content[start : start + length]
    content += piece if length <= distance else (piece * (length // distance + 1))[:length]


def _whole(content: bytes | bytearray, size: int) -> bytes:
    if len(content) != size:
        raise ValueError(_WRONG_SIZE)
    return bytes(content)


def _exactly(file: io.BufferedReader, size: int) -> bytes:
    if size > 2 * _LARGEST_BLOCK:
        raise ValueError("no block begins here")
    data = file.read(size)
    if len(data) < size:
        raise EOFError
    return data
