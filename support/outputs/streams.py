"""Drops what the code under test prints, while Quorate's own messages still get out.

A campaign takes thousands of runs, and nobody can read their logs. A handler of `logging` keeps the
stream that it was made with, and a library in C writes to the descriptor, so the descriptors are
redirected. Our messages go to a copy of stderr, which `own_stderr` returns.

That concerns every thread. So only the commands and the fixtures do it, and no function of the API.
"""

from __future__ import annotations

import logging
import os
import sys
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager, redirect_stderr, redirect_stdout, suppress
from typing import IO, NamedTuple, TextIO


class _Outputs(NamedTuple):
    """The standard streams, and for each descriptor the open file that is to stand behind it."""

    stdout: TextIO
    stderr: TextIO
    files: Mapping[int, int]


_kept: list[tuple[_Outputs, TextIO]] = []
"""The outputs from before the outermost `muted` block, and a stream on the copy of stderr."""


def own_stderr() -> TextIO:
    """The stream for Quorate's messages. It reaches the user inside a `muted` block too."""
    return _kept[0][1] if _kept else sys.stderr


@contextmanager
def muted(into: IO[bytes] | None = None) -> Iterator[None]:
    """Drop all that this process and its children print inside the block, or send it to a file."""
    descriptors = {1, 2, _descriptor(sys.stdout), _descriptor(sys.stderr)} - {-1}
    with ExitStack() as stack:
        if not _kept:
            copies = {number: _copy(number, stack) for number in descriptors}
            outputs = _Outputs(sys.stdout, sys.stderr, copies)
            _kept.append((outputs, _copied_stderr(outputs)))
            stack.callback(_kept.clear)
            _keep_warnings(stack)
        file = into or stack.enter_context(open(os.devnull, "wb"))
        files = dict.fromkeys(descriptors, file.fileno())
        with _redirected(_Outputs(_on(1, sys.stdout), _on(2, sys.stderr), files)):
            yield


@contextmanager
def audible() -> Iterator[None]:
    """Interrupt a `muted` block, as for a callback that prints the progress."""
    with ExitStack() as stack:
        if _kept:
            stack.enter_context(_redirected(_kept[0][0]))
        yield


def stream_on(descriptor: int) -> TextIO:
    """A stream for the user's code. It takes any text, and leaves the descriptor open."""
    return open(descriptor, "w", 1, "utf-8", "backslashreplace", closefd=False)


def _keep_warnings(stack: ExitStack) -> None:
    """The engines warn through `logging`, whose usual handlers are about to be muted."""
    handler = logging.StreamHandler(own_stderr())
    handler.setLevel(logging.WARNING)
    logger = logging.getLogger("quorate")
    logger.addHandler(handler)
    stack.callback(logger.removeHandler, handler)


def _on(descriptor: int, stream: TextIO) -> TextIO:
    """A standard stream, or one in its place if it has no descriptor."""
    return stream if _descriptor(stream) >= 0 else stream_on(descriptor)


def _copied_stderr(outputs: _Outputs) -> TextIO:
    """A stream that writes where stderr does now, and that a redirection leaves alone."""
    stream = outputs.stderr
    if (copy := outputs.files.get(_descriptor(stream))) is None:
        return stream
    return open(copy, "w", 1, stream.encoding, "backslashreplace", closefd=False)


def _copy(descriptor: int, stack: ExitStack) -> int:
    copy = os.dup(descriptor)
    stack.callback(os.close, copy)
    return copy


def _descriptor(stream: TextIO) -> int:
    """The descriptor of a stream; -1 for one without."""
    try:
        return stream.fileno()
    except (OSError, ValueError):
        return -1


@contextmanager
def _redirected(outputs: _Outputs) -> Iterator[None]:
    streams = sys.stdout, sys.stderr, outputs.stdout, outputs.stderr
    with ExitStack() as stack:
        _flush(streams)
        for number, file in outputs.files.items():
            stack.callback(os.dup2, _copy(number, stack), number, os.get_inheritable(number))
            os.dup2(file, number, os.get_inheritable(number))
        stack.callback(_flush, streams)
        with redirect_stdout(outputs.stdout), redirect_stderr(outputs.stderr):
            yield


def _flush(streams: tuple[TextIO, ...]) -> None:
    for stream in streams:
        with suppress(OSError, ValueError):  # A reader may be gone, and a result is still due.
            stream.flush()


def last_lines(file: IO[bytes], most_bytes: int = 64 * 1024) -> list[str]:
    """The end of the output in a file, which is where a failure is."""
    file.seek(max(file.seek(0, os.SEEK_END) - most_bytes, 0))
    return file.read().decode(errors="replace").splitlines()
