"""Work done in a process of its own, which can be waited for or given up.

LLVM holds a lock while it compiles, cannot be stopped, and ignores interrupts. A second process
leaves this one free to search and to handle Ctrl-C.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from importlib import import_module
from typing import Protocol

from quorate.support import lifeline
from quorate.support.limits import CANCELLATIONS
from quorate.support.programs import SupervisedProcess
from quorate.support.system import usable_cores

# The other process finds modules where this one does, however this one was started.
_START = f"""
import json, sys
sys.path[:] = json.loads(sys.argv[1])
from {__name__} import answer
answer(sys.argv[2])
"""


class SubprocessCall:
    """A call of `module:function`, from bytes to bytes, in a process of its own."""

    _process: SupervisedProcess | None = None

    def __init__(self, function: str, given: bytes) -> None:
        """Start. Where no process can be started, the call is done, and has no answer."""
        if sys.executable:
            with contextlib.suppress(OSError):
                self._start(function, given)

    def _start(self, function: str, given: bytes) -> None:
        self._answer = tempfile.TemporaryFile()  # noqa: SIM115 - a pipe could fill up
        command = [sys.executable, "-P", "-c", _START, json.dumps(sys.path), function]
        with tempfile.TemporaryFile() as question:
            question.write(given)
            question.seek(0)
            # An interrupt has to find the process started, or not started.
            with lifeline.blocked(lifeline.INTERRUPTS):
                self._process = SupervisedProcess(
                    command, stdin=question, stdout=self._answer, stderr=subprocess.DEVNULL
                )

    def __del__(self) -> None:
        self.give_up()

    def done(self) -> bool:
        """True once the process has ended."""
        return self._process is None or self._process.poll() is not None

    def answer(self) -> bytes | None:
        """Wait for the answer; None where there is none: it failed. An interrupt gives it up."""
        if self._process is None:
            return None
        try:
            status = self._process.wait()
        except BaseException:
            self.give_up()
            raise
        self._answer.seek(0)
        with self._answer as file:
            return None if status else _whole(file.read())

    def give_up(self) -> None:
        """End it, if it has not ended."""
        if self._process is not None:
            self._process.stop()
            self._process = None
            self._answer.close()


class Build(Protocol):
    """Code that another process is making."""

    def done(self) -> bool:
        """True if no compilation is pending."""

    def finish(self) -> object:
        """Wait for the code, and keep it in the cache."""

    def give_up(self) -> None:
        """Do without."""


_postponed: dict[int, list[tuple[Build, bool]]] = {}  # by process: a fork never ends the block


@contextlib.contextmanager
def builds_finished_last() -> Iterator[None]:
    """Keep the searches in the block from waiting for code that only later checks will use.

    It is waited for when the block ends without an error. An interrupt ends only that wait.
    """
    builds = _postponed[os.getpid()] = []
    try:
        yield
        with contextlib.suppress(*CANCELLATIONS, MemoryError):
            for build, is_awaited in builds:
                if is_awaited or build.done():
                    build.finish()
    finally:
        del _postponed[os.getpid()]
        for build, _ in builds:
            build.give_up()


def postpone(build: Build, *, is_awaited: bool) -> bool:
    """Leave a build to `builds_finished_last`. False outside that block."""
    if (builds := _postponed.get(os.getpid())) is not None:
        builds.append((build, is_awaited))
    return builds is not None


def postpones_builds() -> bool:
    """True within `builds_finished_last`."""
    return os.getpid() in _postponed


def has_spare_core() -> bool:
    """True if a build may begin on the chance that it helps: within `builds_finished_last`.

    Elsewhere the other cores may be running other checks.
    """
    return postpones_builds() and usable_cores() > 1


def answer(function: str) -> None:
    """The other process: from standard input to standard output."""
    module, _, name = function.partition(":")
    found: bytes = getattr(import_module(module), name)(sys.stdin.buffer.read())
    sys.stdout.buffer.write(hashlib.sha256(found).digest() + found)


def _whole(said: bytes) -> bytes | None:
    """The answer in what a process has written; None where some is missing: a disk was full."""
    digest = said[:32]
    found = said[32:]
    return found if hashlib.sha256(found).digest() == digest else None
