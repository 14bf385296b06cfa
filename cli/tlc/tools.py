"""Runs the tool that a command line names, and gives whatever goes wrong a status of TLC's."""

from __future__ import annotations

import os
import signal
import tempfile
import traceback
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from quorate.api.observer import Observer, observed_by
from quorate.checkers.specs.explorer.jit.background import builds_finished_last
from quorate.support.errors import UsageError
from quorate.support.limits import LimitReached
from quorate.support.stalls import skip_shutdown

from ..terminal.interrupts import is_quorate_command, release
from .checking import INTERRUPTED, TlcRun
from .class_path import ClassPath
from .failures import OTHER_FAILURE
from .java import PCAL, SANY, SERVED, TLC, JavaCall, java_call
from .messages import Console
from .options import tlc_options
from .parsing import sany
from .translating import pcal

_BAD_COMMAND_LINE = 1
_SIGNALLED = 128  # plus the number of the signal
_USAGE = "Usage: quorate tlc [JVM options] [TLC's options] Spec.tla; see `quorate tlc --help`"


def run_tool(words: Sequence[str]) -> int:
    """Serve a command line, and return the exit status. After a signal, it is that of a JVM."""
    with _noting_signals() as signals:
        status = _status_of(words)
    if is_quorate_command():
        skip_shutdown()
    endings = (number for number in signals if number in (signal.SIGINT, signal.SIGTERM))
    return _SIGNALLED + next(endings, signal.SIGINT) if status == INTERRUPTED else status


@contextmanager
def _noting_signals() -> Iterator[list[int]]:
    """Yield a list that afterwards has the signals that came. Their handlers stay as they are."""
    signals: list[int] = []
    if not is_quorate_command():
        yield signals
        return
    with tempfile.TemporaryFile(buffering=0) as file:  # The watchdog's ticks would fill a pipe.
        with suppress(AttributeError, OSError):  # Windows neither needs nor has this for a file.
            os.set_blocking(file.fileno(), False)
        before = signal.set_wakeup_fd(file.fileno())
        try:
            yield signals
        finally:
            signal.set_wakeup_fd(before)
            file.seek(0)
            signals += file.read()


def _status_of(words: Sequence[str]) -> int:
    console = Console(tool="-tool" in words)
    try:
        release()
        with tempfile.TemporaryDirectory(prefix="quorate-") as scratch, observed_by(Observer()):
            return _served(java_call(words), Path(scratch), console)
    except KeyboardInterrupt:
        return INTERRUPTED
    except (UsageError, LimitReached, OSError) as error:
        console.refuse(str(error))
    except MemoryError:
        console.error("Quorate has run out of memory.")
    except Exception as error:  # noqa: BLE001 - our own status for a bug means a violation here
        if os.environ.get("QUORATE_DEBUG"):
            traceback.print_exc()
        console.error(f"This is a bug in Quorate, not in your spec: {error!r}")
    return OTHER_FAILURE


def _served(call: JavaCall, scratch: Path, console: Console) -> int:
    tool = SERVED.get(call.main or TLC)
    if tool == SANY:
        return sany(call.arguments, ClassPath(call, scratch), console)
    if tool == PCAL:
        return pcal(call.arguments, console)
    try:
        if tool is None:
            raise UsageError(f"{call.main} is none of {', '.join(SERVED)}")
        options = tlc_options(call.arguments, call.properties)
    except UsageError as error:
        console.refuse(f"{error}\n{_USAGE}")
        return _BAD_COMMAND_LINE
    if options.wants_help:
        console.line(f"TLC2 as served by Quorate, a model checker for TLA+\n{_USAGE}")
        return _BAD_COMMAND_LINE
    with builds_finished_last():
        return TlcRun(options, ClassPath(call, scratch), console).status()
