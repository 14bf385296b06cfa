"""The lines of a log on disk: plain or compressed, in one file or rolled over several."""

from __future__ import annotations

import gzip
import io
import re
import struct
import sys
import zlib
from collections.abc import Generator, Iterator
from contextlib import AbstractContextManager, closing
from pathlib import Path
from typing import TYPE_CHECKING, BinaryIO, cast

from quorate.support.errors import UsageError
from quorate.support.files import bounded_lines, decoded

if TYPE_CHECKING:
    from _typeshed import WriteableBuffer

_OPEN = ".inprogress"
"""Spark's suffix for a log that is still being written, and may end in the middle of a line."""
_LARGEST_BLOCK = 1 << 25
_UNREAD = {b"ZV\x00": "LZF", b"ZV\x01": "LZF", b"PK\x03\x04": "zip", b"BZh": "bzip2"}
_UNREAD |= {b"\xfd7zXZ": "xz", b"\x04\x22\x4d\x18": "the lz4 command"}


def log_lines(log: str) -> AbstractContextManager[Iterator[str]]:
    """The lines of a file, of the parts in a folder, or of stdin for `-`. Raises UsageError."""
    return closing(_lines(log))


def log_name(log: str) -> str:
    """The name of a log in messages."""
    return "stdin" if log == "-" else log


def _lines(log: str) -> Generator[str]:
    path = Path(log_name(log))
    try:
        if log == "-":
            yield from _text(sys.stdin.buffer, is_open=False)
            return
        parts = _parts(path) if path.is_dir() else [path]
        is_open = log.endswith(_OPEN) or (path.is_dir() and any(path.glob(f"*{_OPEN}")))
        _require_whole(path, alone=True)
        for path in parts:
            with path.open("rb") as file:
                yield from _text(file, is_open=is_open and path == parts[-1])
    except OSError as error:
        raise UsageError(f"{path}: {error.strerror or error}") from None
    except UnicodeDecodeError as error:
        problem = f"byte {error.start} is not {error.encoding.upper()}"
        raise UsageError(f"{path}: not a text ({problem})") from None


def _parts(folder: Path) -> list[Path]:
    """The files of a rolling log in order, as Spark or Databricks names them."""
    numbered = sorted((n, one) for one in folder.iterdir() if (n := _part_number(one)))
    for _, one in numbered:
        _require_whole(one, alone=False)
    for wanted, (number, _) in enumerate(numbered, 1):
        if number != wanted:
            fault = f"part {wanted} is missing" if number > wanted else f"two parts {number}"
            raise UsageError(f"{folder}: not a whole log: {fault}")
    parts = [one for _, one in numbered]
    parts = parts or [*sorted(folder.glob("eventlog-*")), *folder.glob("eventlog")]
    if not parts:
        raise UsageError(f"{folder}: is a directory without the files events_N_* of a rolling log")
    return parts


def _part_number(path: Path) -> int:
    found = re.match(r"events_(\d+)_", path.name)
    return int(found[1]) if found else 0


def _require_whole(path: Path, *, alone: bool) -> None:
    if _part_number(path) and path.suffix == ".compact":
        raise UsageError(f"{path}: not a whole log: compaction has removed the finished jobs")
    if alone and _part_number(path) > 1 and path.resolve().parent.name.startswith("eventlog_v2_"):
        raise UsageError(f"{path}: not a whole log: name the folder that has all its parts")


def _text(file: BinaryIO, *, is_open: bool) -> Iterator[str]:
    buffered: io.BufferedReader = io.BufferedReader(cast(io.RawIOBase, file))
    try:
        blocks = _unpacked(buffered, is_open)
        stream = buffered if blocks is None else _ByteBlockStream(blocks)
        with decoded(cast(BinaryIO, stream)) as text:
            yield from (one for one in bounded_lines(text) if one[-1] == "\n" or not is_open)
    finally:
        buffered.detach()


def _unpacked(file: io.BufferedReader, is_open: bool) -> Iterator[bytes] | None:
    """The content of a compressed file, known by its first bytes; None for any other."""
    start = file.peek(8)
    for mark, name in _UNREAD.items():
        if start.startswith(mark):
            raise OSError(f"compressed with {name}, which is not read: unpack it first")
    codecs = {b"\x28\xb5\x2f\xfd": _zstd, b"\x1f\x8b": _gzip, b"LZ4Block": _lz4}
    codec = next((codecs[one] for one in codecs if start.startswith(one)), None)
    codec = _snappy if start.startswith(b"\x82SNAPPY") else codec
    return None if codec is None else _checked(codec(file), is_open)


def _checked(blocks: Iterator[bytes], is_open: bool) -> Iterator[bytes]:
    try:
        from cramjam import DecompressionError
        from zstandard import ZstdError
    except ImportError as error:
        raise OSError(f"compressed, and {error.name} is missing: install it") from None
    try:
        yield from blocks
    except EOFError:
        if not is_open:
            raise OSError("the compressed data is cut short") from None
    except (DecompressionError, ZstdError, zlib.error, gzip.BadGzipFile) as error:
        raise OSError(f"the compressed data is damaged: {error}") from None


def _zstd(file: BinaryIO) -> Iterator[bytes]:
    """Spark ends a frame at each flush. Small reads bound what one call can unpack."""
    import zstandard

    decompressor = zstandard.ZstdDecompressor()
    frame = None
    while data := file.read(4096):
        while data:
            frame = frame or decompressor.decompressobj()
            yield frame.decompress(data)
            data, frame = (frame.unused_data, None) if frame.eof else (b"", frame)
    if frame is not None:
        raise EOFError


def _gzip(file: BinaryIO) -> Iterator[bytes]:
    with gzip.GzipFile(fileobj=file) as unpacked:
        yield from iter(unpacked.read1, b"")


def _lz4(file: io.BufferedReader) -> Iterator[bytes]:
    """The blocks of lz4-java: a mark, a method, the sizes packed and unpacked, and a checksum."""
    from cramjam import lz4

    while file.peek(1):
        mark, method, packed, size, _ = struct.unpack("<8sBIII", _exactly(file, 21))
        if mark != b"LZ4Block" or size > _LARGEST_BLOCK:
            raise OSError("the compressed data is damaged: no block begins here")
        data = _exactly(file, packed)
        yield bytes(lz4.decompress_block(data, output_len=size)) if method & 0x20 else data


def _snappy(file: io.BufferedReader) -> Iterator[bytes]:
    """The blocks of snappy-java, each behind its size. The header may come again."""
    from cramjam import snappy

    while file.peek(1):
        head = _exactly(file, 4)
        if head == b"\x82SNA":
            _exactly(file, 12)
        else:
            yield bytes(snappy.decompress_raw(_exactly(file, int.from_bytes(head))))


def _exactly(file: BinaryIO, size: int) -> bytes:
    data = file.read(min(size, _LARGEST_BLOCK))
    if len(data) < size:
        raise EOFError
    return data


class _ByteBlockStream(io.RawIOBase):
    """Blocks of bytes as a file."""

    def __init__(self, blocks: Iterator[bytes]) -> None:
        self._blocks = filter(None, blocks)
        self._block = io.BytesIO()

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: WriteableBuffer) -> int:
        if count := self._block.readinto(buffer):
            return count
        self._block = io.BytesIO(next(self._blocks, b""))
        return self._block.readinto(buffer)
