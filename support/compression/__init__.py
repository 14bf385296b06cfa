"""Opens a file that may be compressed. Its first bytes tell the format, since stdin has no name."""

from __future__ import annotations

import gzip
import io
import shutil
import zlib
from collections.abc import Callable, Generator, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, BinaryIO, cast

from . import spark

if TYPE_CHECKING:
    from _typeshed import WriteableBuffer

__all__ = ["unpacked"]

_Unpacker = Callable[[io.BufferedReader], Generator[bytes]]
"""Yields the content in blocks. Raises EOFError if the data is cut short, ValueError if damaged."""


def _gzip(file: io.BufferedReader) -> Generator[bytes]:
    try:
        with gzip.open(file) as content:
            yield from iter(content.read1, b"")
    except (zlib.error, gzip.BadGzipFile) as error:
        if str(error).endswith(r"(b'\x1f')"):  # The file ends within the mark of a later member.
            raise EOFError from None
        raise ValueError(error) from None


def _zstd(file: io.BufferedReader) -> Generator[bytes]:
    """Unpack to a temporary file: cramjam streams only between files that it has opened itself."""
    import cramjam

    with TemporaryDirectory() as folder:
        packed = Path(folder, "packed")
        content = Path(folder, "content")
        with packed.open("wb") as copy:
            shutil.copyfileobj(file, copy)
        fault: Exception | None = None
        try:
            cramjam.zstd.decompress_into(cramjam.File(str(packed)), cramjam.File(str(content)))
        except cramjam.DecompressionError as error:
            fault = _zstd_fault(str(error))
        with content.open("rb") as blocks:
            yield from iter(blocks.read1, b"")
    if fault:
        raise fault


def _zstd_fault(message: str) -> Exception:
    """The error that a message of cramjam stands for. It has one class for all of them."""
    if message == "incomplete frame":
        return EOFError()
    if "(os error " in message:
        return OSError(f"cannot be unpacked into the temporary folder: {message}")
    if "requires too much memory" in message:
        return OSError("compressed with zstd --long, in a window above 128 MB: unpack it first")
    return ValueError(message)


_FORMATS: dict[bytes, tuple[str, _Unpacker | None]] = {
    b"\x1f\x8b": ("gzip", _gzip),
    b"\x28\xb5\x2f\xfd": ("zstd", _zstd),
    b"\x50\x2a\x4d\x18": ("zstd", _zstd),  # pzstd begins with a frame that is to be skipped.
    spark.LZ4_MARK: ("lz4", spark.lz4_blocks),
    spark.SNAPPY_MARK: ("snappy", spark.snappy_blocks),
    b"ZV\x00": ("LZF", None),
    b"ZV\x01": ("LZF", None),
    b"PK\x03\x04": ("zip", None),
    b"BZh": ("bzip2", None),
    b"\xfd7zXZ": ("xz", None),
    b"\x04\x22\x4d\x18": ("the lz4 command", None),
}


@contextmanager
def unpacked(file: BinaryIO, *, may_be_cut: bool = False) -> Iterator[tuple[BinaryIO, str]]:
    """The content of a stream, which stays open, and the name of its compression if it has one.

    Opening and reading raise OSError. With `may_be_cut`, data that is cut short just ends.
    """
    buffered: io.BufferedReader = io.BufferedReader(cast(io.RawIOBase, file))
    try:
        start = buffered.peek(8)
        mark = next(filter(start.startswith, _FORMATS), None)
        if mark is None:
            yield buffered, ""
            return
        name, unpack = _FORMATS[mark]
        if unpack is None:
            raise OSError(f"compressed with {name}, which is not read: unpack it first")
        with closing(unpack(buffered)) as blocks:
            yield io.BufferedReader(_BlockStream(blocks, may_be_cut)), name
    finally:
        buffered.detach()


class _BlockStream(io.RawIOBase):
    """The blocks of an unpacker as a file."""

    def __init__(self, blocks: Iterator[bytes], may_be_cut: bool) -> None:
        self._blocks = filter(None, blocks)
        self._may_be_cut = may_be_cut
        self._block = io.BytesIO()

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: WriteableBuffer) -> int:
        if count := self._block.readinto(buffer):
            return count
        try:
            self._block = io.BytesIO(next(self._blocks, b""))
        except EOFError:
            if not self._may_be_cut:
                raise OSError("the compressed data is cut short") from None
        except ValueError as error:
            raise OSError(f"the compressed data is damaged: {error}") from None
        return self._block.readinto(buffer)
