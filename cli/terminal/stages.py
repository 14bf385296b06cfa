"""Prints the current stage on stderr after a second without other output.

A thread watches the clock, because compilers and solvers block the main thread. It bypasses
Python's streams, which the main thread may be using. A fork waits until the thread sleeps.
"""

from __future__ import annotations

import _thread
import contextlib
import os
import re
import shutil
import time
from collections.abc import Iterator
from dataclasses import dataclass

from quorate.support.escaping import plain
from quorate.support.lifeline import start_watchdog
from quorate.support.outputs.streams import own_stderr
from quorate.support.system import register_at_fork

_SILENCE = 1.0  # seconds before a new stage is reported
_AGAIN = 10.0  # seconds before it is repeated
_POLL_SECONDS = 0.1
_OWN_TIME = r", \d+ s$"  # An engine's time would be stale when a stage is reported.


@dataclass
class _ProgressStage:
    """A stage of the work. `read` is True once it has been displayed."""

    text: str
    since: float
    read: bool = False


_stages: list[_ProgressStage] = []  # nested, outermost first
_shown = _began = 0.0
_speaks = _on_screen = False
_awake = _thread.RLock()


def begin(stage: str, since: float | None = None) -> None:
    """Start reporting stages until `end`. Only for the command's own process.

    `since` is the time of the last output; the default is now.
    """
    global _shown, _began
    _shown = _began = time.perf_counter() if since is None else since
    _stages[:] = [_ProgressStage(stage, _began)]
    resume()


def resume() -> None:
    """Report the stages from this process, which may be a fork of the one that has begun."""
    global _speaks
    _speaks = True
    start_watchdog(_watch)


def speaks() -> bool:
    """Return True if this process reports stages."""
    return _speaks


def end() -> None:
    """Stop reporting stages."""
    global _speaks
    _speaks = False
    erase()


def erase(*, always: bool = False) -> None:
    """Take the last stage off a terminal, before something else is written there.

    Set `always` if another process may have written it.
    """
    global _on_screen
    if _on_screen or (always and own_stderr().isatty()):
        _on_screen = False
        _put("\r\x1b[K")


@contextlib.contextmanager
def doing(stage: str) -> Iterator[None]:
    """Name the stage that runs inside the block."""
    _stages.append(_ProgressStage(stage, time.perf_counter()))
    try:
        yield
    finally:
        _stages.pop()


def shown(text: str, *, read: bool) -> None:
    """Update the text of the current stage. `read` means it is already on screen."""
    if _stages:
        _stages[-1].text = re.sub(_OWN_TIME, "", text)
        _stages[-1].read |= read
    if read:
        seen()


def seen() -> None:
    """Note that something was shown just now."""
    global _shown
    _shown = time.perf_counter()


def _watch() -> None:
    while _speaks:
        time.sleep(_POLL_SECONDS)
        with _awake:  # any new object may start finalisers in this thread, and they take locks
            now = time.perf_counter()
            stage = _current(now)
            if _speaks and stage and now - _shown > (_AGAIN if stage.read else _SILENCE):
                stage.read = True
                seen()
                _write(f"{plain(stage.text)} ({now - _began:.0f} s)")


def _current(now: float) -> _ProgressStage | None:
    """The innermost stage to report. After the first line, short stages are skipped."""
    first = _shown == _began
    stages = [stage for stage in _stages if first or now - stage.since > _SILENCE]
    return stages[-1] if stages else None


def _write(text: str) -> None:
    global _on_screen
    with contextlib.suppress(OSError, ValueError):  # stderr may be closed
        if own_stderr().isatty():
            _on_screen = True  # until it is overwritten, so that a result begins with its verdict
            _put(f"\r\x1b[K{text[: shutil.get_terminal_size().columns - 1]}\r")
        else:
            _put(f"{text}\n")


def _put(text: str) -> None:
    with contextlib.suppress(OSError, ValueError):
        os.write(own_stderr().fileno(), text.encode())


def _forked() -> None:
    global _speaks, _on_screen, _awake
    _speaks = _on_screen = False
    _awake = _thread.RLock()


register_at_fork(
    before=lambda: _awake.acquire(),
    after_in_parent=lambda: _awake.release(),
    after_in_child=_forked,
)
