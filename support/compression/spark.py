"""The framings of lz4-java and snappy-java, in which Spark can write its event logs."""

from __future__ import annotations

import io
import struct
from collections.abc import Generator, Iterator
from contextlib import contextmanager

LZ4_MARK = b"LZ4Block"
SNAPPY_MARK = b"\x82SNAPPY"

_LARGEST_BLOCK = 1 << 25  # The limit of lz4-java. It keeps a damaged size from filling the memory.
_LZ4_HEADER = struct.Struct("<8sBIII")  # mark, method, sizes packed and unpacked, checksum
_LZ4_IS_PACKED = 0x20
_SNAPPY_HEADER_SIZE = 16


def lz4_blocks(file: io.BufferedReader) -> Generator[bytes]:
    """The content of a stream of lz4-java, which ends with an empty block.

    Raises EOFError, ValueError.
    """
    from cramjam import lz4

    size = 0
    while file.peek(1):
        mark, method, packed, size, _ = _LZ4_HEADER.unpack(_exactly(file, _LZ4_HEADER.size))
        if mark != LZ4_MARK or size > _LARGEST_BLOCK:
            raise ValueError("no block begins here")
        data = _exactly(file, packed)
        if method & _LZ4_IS_PACKED:
            content = bytearray(size)
            with _damage():
                data = bytes(content[: lz4.decompress_block_into(data, content, output_len=size)])
        if len(data) != size:
            raise ValueError("a block does not have its stated size")
        yield data
    if size:
        raise EOFError


def snappy_blocks(file: io.BufferedReader) -> Generator[bytes]:
    """The content of a stream of snappy-java. Raises EOFError, ValueError."""
    from cramjam import snappy

    while file.peek(1):
        head = _exactly(file, 4)
        if SNAPPY_MARK.startswith(head):  # The header comes again where streams are joined.
            _exactly(file, _SNAPPY_HEADER_SIZE - len(head))
            continue
        data = _exactly(file, int.from_bytes(head))
        with _damage():
            if snappy.decompress_raw_len(data) > _LARGEST_BLOCK:
                raise ValueError("no block begins here")
            content = bytes(snappy.decompress_raw(data))
        yield content


@contextmanager
def _damage() -> Iterator[None]:
    from cramjam import DecompressionError

    try:
        yield
    except (DecompressionError, OSError) as error:
        raise ValueError(error) from None


def _exactly(file: io.BufferedReader, size: int) -> bytes:
    if size > 2 * _LARGEST_BLOCK:
        raise ValueError("no block begins here")
    data = file.read(size)
    if len(data) < size:
        raise EOFError
    return data
