"""Text files as people save them: read by their byte-order mark, written whole or not at all.

All text of users is decoded here. It is UTF-8, unless a byte-order mark says UTF-16 or UTF-32.
A stray byte, which is one that is not UTF-8, raises UnicodeDecodeError. A reader that ignores parts
of a file, such as comments, passes `keep_stray`. Each such byte then becomes a lone surrogate of
its own, so that texts which differ stay different. That reader refuses those that it cannot ignore.
"""

from __future__ import annotations

import contextlib
import errno
import io
import os
import re
import tokenize
from collections.abc import Iterator
from functools import partial
from itertools import count
from pathlib import Path
from typing import BinaryIO, TextIO, cast

from .system import sync

_MARK = "\ufeff"
_WIDE = "utf-32-le", "utf-32-be", "utf-16-le", "utf-16-be"  # The first mark begins with the third.
STRAY_BYTE = re.compile("[\udc80-\udcff]")
"""A byte that `keep_stray` has kept."""

LARGEST = 100_000_000
"""Size limit in bytes for a file that is read whole. Parsing takes up to twenty times as much."""
LARGEST_WRITTEN = 10_000_000
"""Size limit in bytes for a source file, such as a spec or a manifest."""
LONGEST_LINE = 20_000_000
"""Characters of a line in a file that is read line by line."""

_drafts = count()


def from_here(file: str) -> str:
    """A path for display: relative to the working directory if it is below it."""
    here = os.getcwd()
    return os.path.relpath(file, here) if Path(file).is_relative_to(here) else file


def relative_path(path: str | Path, start: str | Path = os.curdir) -> str:
    """Like `os.path.relpath`, but a path on another drive of Windows stays absolute."""
    try:
        return os.path.relpath(path, start)
    except ValueError:
        return os.path.abspath(path)


def partition_place(text: str) -> tuple[str, str, str]:
    """Like `rpartition(":")` for `place:name`, but the colon of a drive belongs to the place."""
    drive, rest = os.path.splitdrive(text)
    place, colon, name = rest.rpartition(":")
    return (drive + place, colon, name) if colon else ("", "", text)


def read_text(path: str | Path, most: int = LARGEST, *, keep_stray: bool = False) -> str:
    """The text of a file, whose lines end with a newline however they were saved.

    Raises OSError, also for one with more than `most` bytes, and UnicodeDecodeError.
    """
    with open(path, "rb") as file:
        _require_size(os.fstat(file.fileno()).st_size, path, most)
        data = file.read(most + 1)  # a pipe has no size
    _require_size(len(data), path, most)
    return decode(data, keep_stray=keep_stray).replace("\r\n", "\n").replace("\r", "\n")


def _require_size(size: int, path: str | Path, most: int) -> None:
    if size > most:
        raise OSError(errno.EFBIG, f"larger than {most // 1_000_000} MB", str(path))


@contextlib.contextmanager
def decoded(file: BinaryIO, *, keep_stray: bool = False) -> Iterator[TextIO]:
    """The text of a stream of bytes, which stays open."""
    buffered = io.BufferedReader(cast(io.RawIOBase, file))
    try:
        encoding, mark = _encoding(buffered.peek(4))
        buffered.read(len(mark))
        text = io.TextIOWrapper(buffered, encoding, _errors(encoding, keep_stray))
        try:
            yield text
        finally:
            text.detach()
    finally:
        buffered.detach()


def decode(data: bytes, *, keep_stray: bool = False) -> str:
    """The text in the bytes of a file, with its own ends of lines. Raises UnicodeDecodeError."""
    encoding, _ = _encoding(data)
    # In one call and with the mark, so that an error counts bytes from the start of the file.
    return data.decode(encoding, _errors(encoding, keep_stray)).removeprefix(_MARK)


def _errors(encoding: str, keep_stray: bool) -> str:
    return "surrogateescape" if keep_stray and encoding == "utf-8" else "strict"


def encodable(text: str) -> str:
    r"""The text with an escape such as `\udce9` for each lone surrogate, which UTF-8 cannot hold.

    Any message or value of a user's code may have one. In a string of JSON or of Python, the escape
    reads back as the same character.
    """
    return text if text.isascii() else text.encode(errors="backslashreplace").decode()


def encode_like(text: str, original: bytes) -> bytes:
    """Undo `decode`: a text with the encoding, mark and stray bytes of the file that it is from."""
    encoding, mark = _encoding(original)
    return mark + text.encode(encoding, "surrogateescape")


def _encoding(start: bytes) -> tuple[str, bytes]:
    """The encoding of a file that begins so, and its byte-order mark if it has one."""
    for encoding in ("utf-8", *_WIDE):
        if start.startswith(mark := _MARK.encode(encoding)):
            return encoding, mark
    return "utf-8", b""


def bounded_lines(file: TextIO) -> Iterator[str]:
    """The lines of a stream. Raises OSError at one that is too long, without reading all of it."""
    for number, line in enumerate(iter(lambda: file.readline(LONGEST_LINE + 1), ""), 1):
        if len(line) > LONGEST_LINE:
            raise OSError(errno.EFBIG, f"line {number} is longer than {LONGEST_LINE // 10**6} MB")
        yield line


def read_python(path: str | Path) -> str:
    """The text of a Python file, as Python reads it: UTF-8, or what its coding comment says.

    Raises OSError, UnicodeDecodeError, and SyntaxError for a coding that Python does not take.
    """
    with open(path, "rb") as raw:
        _require_size(os.fstat(raw.fileno()).st_size, path, LARGEST_WRITTEN)
        encoding, _ = _encoding(raw.read(4))
    if encoding in _WIDE:
        raise SyntaxError(f"saved as {encoding.upper()}, which Python does not read: use UTF-8")
    try:
        with tokenize.open(path) as file:
            return file.read()
    except SyntaxError:
        Path(path).read_bytes().decode()  # says which byte it is, where one is to blame
        raise


def lines_of(text: str) -> list[str]:
    """The lines of a text as Python and editors number them: a form feed, say, begins none."""
    lines = re.split("\r\n|\r|\n", text)
    return lines if lines[-1] else lines[:-1]


def write_whole(path: Path, text: str | bytes, *, is_durable: bool = False) -> None:
    """Write a file whole, or leave what is there. Raises OSError.

    It replaces any file. What a user gets as an output goes through `outputs`, which does not.
    """
    data = encodable(text).encode() if isinstance(text, str) else text
    with written_whole(path, data, is_durable=is_durable):
        pass


@contextlib.contextmanager
def written_whole(path: Path, data: bytes, *, is_durable: bool = False) -> Iterator[None]:
    """Write a draft, which takes the place of a file if the block succeeds. Raises OSError."""
    if path.exists() and not path.is_file():  # a pipe or a device
        path.write_bytes(data)
        yield
        return
    path = Path(os.path.realpath(path))  # a link stays one
    kept_mode = path.stat().st_mode & 0o7777 if path.exists() else None
    with replacing(path, ".quorate-", 0o666 if kept_mode is None else 0o600) as file:
        file.write(data)
        file.flush()
        if kept_mode is not None:
            os.chmod(file.name, kept_mode)
        if is_durable:
            sync(file.fileno())
        yield


@contextlib.contextmanager
def replacing(path: Path, prefix: str, mode: int = 0o600) -> Iterator[BinaryIO]:
    """A new file that takes the place of another at the end. An interrupt leaves nothing behind.

    The system applies the umask to `mode`.
    """
    file = _create(path.parent, prefix, mode)
    try:
        with file:
            yield file
        os.replace(file.name, path)
    except BaseException:
        with contextlib.suppress(OSError):
            os.unlink(file.name)
        raise


def _create(folder: Path, prefix: str, mode: int) -> BinaryIO:
    """A file with an unused name.

    `mkstemp` takes no mode, and to learn the umask one has to change it for all threads.
    """
    opener = partial(os.open, mode=mode)
    while True:
        name = os.path.join(folder, f"{prefix}{os.getpid()}-{next(_drafts)}")
        with contextlib.suppress(FileExistsError):
            return open(name, "xb", opener=opener)
