"""Runs the compiled side of a check in a fork, which may be killed at any moment."""

from __future__ import annotations

import contextlib
import gc
import logging
import multiprocessing
import os
import signal
import sys
import threading
from collections.abc import Callable
from functools import partial
from multiprocessing.connection import Connection
from typing import TYPE_CHECKING, Any, Generic, NoReturn, TypeVar

from quorate.checkers.specs.explorer.jit.background import (
    builds_finished_last,
    postpone,
    postpones_builds,
)
from quorate.checkers.specs.translated.printing import Write
from quorate.support import lifeline, supervisor
from quorate.support.limits import CANCELLATIONS, Deadline
from quorate.support.processes import ending_of, leave_interrupts, redirect_output
from quorate.support.system import be_killed_first

from ...observer import Observer, ProgressMeter, notify, observed_by, show_with_advice

if TYPE_CHECKING:
    from quorate.checkers.specs.explorer.bfs.search import SearchProgress

    from ...observer import Adviser

R = TypeVar("R")
Send = Callable[[str, object], None]
Work = Callable[[Callable[[], None], Callable[[R], None], Write], R]

_SILENCE = 1.0  # seconds without figures, after which a search is taken to be compiling again

_INTERRUPT = getattr(signal, "SIGUSR1", signal.SIGINT)
"""The parent passes Ctrl-C on by this signal, since a fork ignores that of the terminal."""


class CompilerFork(Generic[R]):
    """Starts `work` in a fork.

    The work calls its first argument once it needs more than one core. It gives the second one a
    `provisional` outcome, which stands if there is no time for the rest. The lines that it gives
    the third reach `on_line`.

    1. `figures` are the furthest that its searches have reported, and `states` the last count.
    2. Once it `has_ended`, there is an `outcome`, or else `failure` says why not.
    """

    def __init__(self, work: Work[R], meter: ProgressMeter, on_line: Write) -> None:
        self.figures: SearchProgress | None = None
        self.states = 0
        self.wants_cores = False
        self.has_ended = False
        self.provisional: R | None = None
        self.outcome: R | None = None
        self.failure = ""
        self._meter = meter
        self._on_line = on_line
        self._silence = Deadline(0)
        self._work = work
        self._process = 0

    def start(self) -> None:
        """Fork. Call `give_up` or `release` in the end, also if this is interrupted."""
        postpones = postpones_builds()
        try:
            self._pipe, theirs = multiprocessing.Pipe(duplex=False)
            with theirs, lifeline.blocked(lifeline.INTERRUPTS):
                self._process = lifeline.fork()
                if not self._process:
                    _serve(self._work, theirs, postpones=postpones)
        except OSError as error:
            self.has_ended = True
            self.failure = f"no process could be started for the compiler ({error.strerror})"

    @property
    def is_searching(self) -> bool:
        """True if figures have come a moment ago."""
        return not self._silence.is_over

    def listen(self, seconds: float, *, shown_from: int = 0) -> None:
        """Take the messages, and wait so long for the first. Show figures of so many states."""
        while not self.has_ended and self._pipe.poll(seconds):
            seconds = 0
            try:
                kind, value = self._pipe.recv()
            except (EOFError, OSError):
                self.has_ended = True
                self.failure = f"the compiler's process has ended ({ending_of(self._stop())})"
            else:
                self._take(kind, value, shown_from)

    def _take(self, kind: str, value: Any, shown_from: int) -> None:
        match kind:
            case "figures":
                self._silence = Deadline(_SILENCE)
                self.states = value.distinct
                if self.figures is None or value.distinct >= self.figures.distinct:
                    self.figures = value
                if value.distinct >= shown_from:
                    show_with_advice(self._meter, value)
            case "cores":
                self.wants_cores = True
            case "finding":
                self._meter.tell(value)
            case "line":
                self._on_line(value)
            case "note":
                notify(value)
            case "provisional":
                self.provisional = value
            case "outcome":
                self.has_ended = True
                self.outcome = value
            case "failure":
                self.has_ended = True
                self.failure = value

    def interrupted(self, seconds: float) -> R | None:
        """Interrupt work that has sent figures. Give its outcome, if that comes in time."""
        deadline = Deadline(seconds)
        with contextlib.suppress(*CANCELLATIONS):
            if self._process and not self.has_ended:
                supervisor.send([self._process], _INTERRUPT)
            while not (self.has_ended or deadline.is_over):
                self.listen(_SILENCE / 10, shown_from=sys.maxsize)
        return self.outcome

    def release(self) -> None:
        """Let a fork that has answered finish the code for later checks, as a `Build`."""
        if not postpone(self, is_awaited=True):
            self.give_up()

    def done(self) -> bool:
        """See `Build`."""
        return not self._process or self._pipe.poll()

    def finish(self) -> None:
        """See `Build`. Nothing follows the outcome but the end of the pipe."""
        if self._process:
            self._pipe.poll(None)

    def give_up(self) -> None:
        """Kill the fork. The processes that it has started die with it."""
        if self._process:
            self._stop()

    def _stop(self) -> int:
        with lifeline.blocked(lifeline.INTERRUPTS):
            code = lifeline.kill(self._process)
            self._process = 0
            self._pipe.close()
        return code


def _serve(work: Work[Any], pipe: Connection[Any, Any], *, postpones: bool) -> NoReturn:
    """The fork's side. Whatever happens, it never returns into the search that has made it."""
    lock = threading.Lock()

    def send(kind: str, value: object) -> None:
        if kind in ("provisional", "outcome", "failure"):  # A long message must not be cut.
            signal.signal(_INTERRUPT, signal.SIG_IGN)
        with lock:  # Lines come from all threads of a search.
            pipe.send((kind, value))

    try:
        _detach(send)
        builds = builds_finished_last() if postpones else contextlib.nullcontext()
        with observed_by(_Relay(send)), builds:
            on_cores = partial(send, "cores", None)
            send("outcome", work(on_cores, partial(send, "provisional"), partial(send, "line")))
    except BaseException as error:  # noqa: BLE001 - the evaluator goes on in any case
        send("failure", failure_text(error))
    finally:
        os._exit(0)


def failure_text(error: BaseException) -> str:
    """The reason to give for an exception that has ended the compiler or its code."""
    if isinstance(error, MemoryError):
        return "compiled code has run out of memory"
    return f"the compiler has failed: {error!r:.200}"


def _detach(send: Send) -> None:
    """Leave signals and the terminal to the parent."""
    gc.freeze()  # A collection would copy every page of the parent's states.
    leave_interrupts()
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    signal.signal(_INTERRUPT, signal.default_int_handler)
    lifeline.unblock_interrupts()
    redirect_output(os.open(os.devnull, os.O_WRONLY))
    be_killed_first()

    def relay(record: logging.LogRecord) -> bool:
        send("finding" if record.levelno < logging.WARNING else "note", record.getMessage())
        return False

    logging.getLogger("quorate").filters[:] = [relay]


class _Relay(Observer, ProgressMeter):
    """Sends the notes and figures of a fork to its parent."""

    def __init__(self, send: Send) -> None:
        super().__init__()
        self._send = send

    def noted(self, text: str) -> None:
        self._send("note", text)

    def meter(self, *, quiet: bool) -> ProgressMeter:
        return self

    def show(self, figures: SearchProgress, advice: Adviser = lambda _: ()) -> None:
        self._send("figures", figures)

    def tell(self, text: str) -> None:
        self._send("finding", text)
