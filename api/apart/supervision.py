"""A fork that does the work of its parent, while the parent only watches it.

The parent runs none of the user's code. So it can pass on an interrupt, give up a call that keeps
the interpreter's lock, and tell an end without an answer from a result.
"""

from __future__ import annotations

import math
import multiprocessing
import os
import signal
from collections.abc import Callable
from multiprocessing.connection import Connection, wait
from typing import Any

from quorate.harness.outside import stalled_lines
from quorate.support import lifeline
from quorate.support.limits import LimitReached
from quorate.support.processes import ending_of
from quorate.support.stalls import StallWatch, flush_streams, real_time
from quorate.support.supervisor import die_with_parent, send
from quorate.support.watchdog import handling_interrupts

_POLL = 0.1  # seconds; also the time in which a signal to the process group reaches both
_LAST_WORDS = 30.0  # seconds that the fork gets after an interrupt


class SupervisedFork:
    """One fork, as its parent sees it. `pipe` leads to the other process."""

    pipe: Connection[Any, Any]

    def __init__(self) -> None:
        self._watch = StallWatch()
        self._pid = 0
        self.exit_code: int | None = None
        self._signals = -1
        """A pipe that gets the number of each signal which reaches the fork."""
        self._asked_at = math.inf
        self._heard_at = -math.inf
        self._give_up_at = math.inf

    def start(self) -> bool:
        """Fork, and return True in the fork. The parent has to `wait` and `close`."""
        ours, theirs = multiprocessing.Pipe()
        self._signals, writing = os.pipe()
        flush_streams()
        with lifeline.blocked(lifeline.INTERRUPTS):
            self._pid = lifeline.fork()
            if self._pid:
                self.pipe = ours
                theirs.close()
                os.close(writing)
                return False
            self.pipe = theirs
            ours.close()
            die_with_parent()  # The lifeline's thread needs the interpreter's lock.
            self._watch.adopt()
            os.set_blocking(writing, False)
            signal.set_wakeup_fd(writing, warn_on_full_buffer=False)
            signal.signal(signal.SIGTERM, signal.default_int_handler)
            if signal.getsignal(signal.SIGINT) is not signal.SIG_IGN:
                signal.signal(signal.SIGINT, signal.default_int_handler)
            return True

    def wait(self, receive: Callable[[bytes], None]) -> None:
        """Hand each message to a function until the fork has ended, and has its `exit_code`.

        Raises WorkerStalled for a call that does not return, and KeyboardInterrupt if the fork
        does not end after one.
        """
        sources: list[Any] = [self.pipe, self._signals]
        # A KeyboardInterrupt could come in the middle of a message.
        with handling_interrupts(self._interrupt):
            while self.exit_code is None or (self.pipe in sources and self.pipe.poll()):
                try:
                    self._attend(sources, receive)
                except KeyboardInterrupt:
                    self._interrupt()
                if real_time() > self._give_up_at:
                    raise KeyboardInterrupt

    def without_answer(self) -> BaseException:
        """The error for a fork that has ended before it had a result."""
        if self._give_up_at < math.inf:
            return KeyboardInterrupt()
        ending = ending_of(self.exit_code or 0)
        return LimitReached(f"the process that ran the code ended with {ending}")

    def close(self) -> None:
        """Kill the fork, unless it has ended."""
        self._watch.close()
        if not self._pid:
            return
        if self.exit_code is None:
            self.exit_code = lifeline.kill(self._pid)
        self.pipe.close()
        os.close(self._signals)

    def _attend(self, sources: list[Any], receive: Callable[[bytes], None]) -> None:
        """Wait briefly, and deal with what has happened."""
        # Both pipes close just before the fork ends, unless one of its own forks still has them.
        ready = wait(sources, _POLL if sources else _POLL / 100)
        if self._signals in ready:
            numbers = os.read(self._signals, 512)
            if not numbers:
                sources.remove(self._signals)
            elif not set(numbers).isdisjoint(lifeline.INTERRUPTS):
                self._heard_at = real_time()
        if self.pipe in ready:
            try:
                message = self.pipe.recv_bytes()
            except (EOFError, OSError):
                sources.remove(self.pipe)
            else:
                receive(message)
        if self.exit_code is None:
            self.exit_code = lifeline.reap(self._pid)
        if self.exit_code is None:
            self._pass_on_interrupt()
            self._require_progress()

    def _interrupt(self, *_: object) -> None:
        self._asked_at = min(self._asked_at, real_time())
        self._give_up_at = min(self._give_up_at, real_time() + _LAST_WORDS)

    def _pass_on_interrupt(self) -> None:
        """Interrupt the fork, unless the signal has reached it: a second would cut it short."""
        if real_time() - self._asked_at >= _POLL:
            if self._heard_at < self._asked_at - _POLL:
                send([self._pid], signal.SIGTERM)
            self._asked_at = math.inf

    def _require_progress(self) -> None:
        if (stall := self._watch.stall(self._pid)) is not None:
            if lines := ", ".join(stalled_lines(stall)):
                stall.args = (f"{stall} ({lines})",)
            raise stall
