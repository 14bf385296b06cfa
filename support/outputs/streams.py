"""Drops what the code under test prints, while Quorate's own messages still get out.

A campaign takes thousands of runs, and nobody can read their logs. A handler of `logging` keeps the
stream that it was made with, and a library in C writes to the descriptor, so both descriptors are
redirected. Our messages go to a copy of stderr, which `own_stderr` returns.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, redirect_stderr, redirect_stdout, suppress
from typing import NamedTuple, TextIO


class _Outputs(NamedTuple):
    """The standard streams, and the open files that stand behind the descriptors 1 and 2."""

    stdout: TextIO
    stderr: TextIO
    descriptors: tuple[int, int]


_kept: list[_Outputs] = []
"""The outputs from before the outermost `muted` block."""


def own_stderr() -> TextIO:
    """The stream for Quorate's messages. It reaches the user inside a `muted` block too."""
    return _kept[0].stderr if _kept else sys.stderr


@contextmanager
def muted() -> Iterator[None]:
    """Drop all that this process and its children print inside the block."""
    with ExitStack() as stack:
        if not _kept:
            _kept.append(_copied_outputs(stack))
            stack.callback(_kept.clear)
        null = stack.enter_context(open(os.devnull, "wb")).fileno()
        with _redirected(_Outputs(_on(1, sys.stdout), _on(2, sys.stderr), (null, null))):
            yield


@contextmanager
def audible() -> Iterator[None]:
    """Interrupt a `muted` block, as for a callback of the user's that prints the progress."""
    with ExitStack() as stack:
        if _kept:
            stack.enter_context(_redirected(_kept[0]))
        yield


def _on(descriptor: int, stream: TextIO) -> TextIO:
    """A standard stream, or one in its place if it writes elsewhere, as under pytest.

    It is never closed, since the code may keep it beyond the block.
    """
    if _descriptor(stream) in (1, 2):
        return stream
    return open(descriptor, "w", 1, "utf-8", "backslashreplace", closefd=False)


def _copied_outputs(stack: ExitStack) -> _Outputs:
    """Copies of the present outputs, which a redirection leaves alone."""
    descriptors = _copy(1, stack), _copy(2, stack)
    copies = dict(zip((1, 2), descriptors, strict=True))

    def copied(stream: TextIO) -> TextIO:
        if (number := _descriptor(stream)) not in copies:
            return stream
        return open(copies[number], "w", 1, stream.encoding, "backslashreplace", closefd=False)

    return _Outputs(copied(sys.stdout), copied(sys.stderr), descriptors)


def _copy(descriptor: int, stack: ExitStack) -> int:
    copy = os.dup(descriptor)
    stack.callback(os.close, copy)
    return copy


def _descriptor(stream: TextIO) -> int:
    """The descriptor of a stream; -1 for one without, as in a notebook."""
    try:
        return stream.fileno()
    except (OSError, ValueError):
        return -1


@contextmanager
def _redirected(outputs: _Outputs) -> Iterator[None]:
    streams = sys.stdout, sys.stderr, outputs.stdout, outputs.stderr
    with ExitStack() as stack:
        _flush(streams)
        for number, target in zip((1, 2), outputs.descriptors, strict=True):
            stack.callback(os.dup2, _copy(number, stack), number)
            os.dup2(target, number)
        stack.callback(_flush, streams)
        with redirect_stdout(outputs.stdout), redirect_stderr(outputs.stderr):
            yield


def _flush(streams: tuple[TextIO, ...]) -> None:
    for stream in streams:
        with suppress(OSError, ValueError):  # A reader may be gone, and a result is still due.
            stream.flush()
