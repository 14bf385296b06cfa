"""Shows the work of `quorate.api` on stderr, and keeps stdout for the result."""

from __future__ import annotations

import contextlib
import os
import sys
import time
from collections.abc import Iterator
from contextlib import AbstractContextManager
from importlib import import_module

from quorate.api.observer import DoubtNote, Observer, ProgressMeter, current_observer
from quorate.support.escaping import plain
from quorate.support.omissions import Omission
from quorate.support.outputs.streams import own_stderr, stream_on

from .interrupts import began, is_quorate_command
from .progress import ProgressDisplay
from .stages import doing, erase


class TerminalObserver(Observer):
    """The observer of a command. `is_piped` means that stdout gets a document, such as JSON."""

    def __init__(self, *, is_piped: bool = False) -> None:
        super().__init__()
        self._is_piped = is_piped
        self.held_back: list[str] | None = None
        """The warnings that wait for a result which may say the same."""

    def seconds_before_call(self) -> float:
        return time.perf_counter() - began() if is_quorate_command() else 0.0

    def noted(self, text: str) -> None:
        if isinstance(text, DoubtNote) and self.held_back is not None:
            self.held_back.append(text)
        else:
            say(text)

    def released(self) -> list[str]:
        """Take the warnings that were held back so far."""
        texts = list(self.held_back or ())
        if self.held_back:
            self.held_back.clear()
        return texts

    def stage(self, text: str) -> AbstractContextManager[None]:
        return doing(text)

    def meter(self, *, quiet: bool) -> ProgressMeter:
        return ProgressDisplay(quiet=quiet or self._is_piped, overdue=self.released)

    def user_code(self) -> AbstractContextManager[None]:
        return stdout_is_ours()

    def idle(self) -> None:
        if not self._is_piped:  # The wait is long enough to load what prints the result.
            import_module("quorate.traces.display.render")


def say(text: str) -> None:
    """Print a message on stderr."""
    erase()
    with contextlib.suppress(OSError):  # the exit status still reports the outcome
        own_stderr().write(plain(text.rstrip("\n")) + "\n")


@contextlib.contextmanager
def stdout_is_ours() -> Iterator[None]:
    """Redirect the stdout of user code and its subprocesses to stderr; stdout is for results."""
    handle = None
    stream = sys.stderr
    with contextlib.suppress(OSError, ValueError):  # a stream without a descriptor: in tests
        # Code that wraps `sys.stdout` anew closes it, which must not close stderr.
        stream = stream_on(sys.stderr.fileno())
        if sys.stdout.fileno() == 1:
            sys.stdout.flush()
            handle = os.dup(1)
            os.dup2(sys.stderr.fileno(), 1)
    try:
        with contextlib.redirect_stdout(stream):
            yield
    finally:
        if handle is not None:
            os.dup2(handle, 1)
            os.close(handle)


@contextlib.contextmanager
def doubts_said_once() -> Iterator[list[Omission]]:
    """Hold back the warnings that a result may repeat, unless the search gets long.

    Add the omissions that will be shown to the list. The other warnings are printed in the end.
    """
    observer = current_observer()
    shown: list[Omission] = []
    if not isinstance(observer, TerminalObserver):
        yield shown
        return
    observer.held_back = []
    try:
        yield shown
    finally:
        starts = tuple(f"warning: {omission.subject}" for omission in shown if omission.subject)
        for text in observer.released():
            if not text.startswith(starts):
                say(text)
        observer.held_back = None
