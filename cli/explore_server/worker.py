"""Keeps the spec in a process of its own, which is replaced when one of its files is saved."""

from __future__ import annotations

import contextlib
import multiprocessing
import subprocess
import sys
import threading
from multiprocessing.connection import Connection
from typing import Any

from quorate.checkers.errors import SpecProblem
from quorate.language.base.diagnostics import SpecErrors
from quorate.support.errors import UsageError
from quorate.support.limits import LimitReached
from quorate.support.omissions import Omission
from quorate.support.programs import SupervisedProcess

from ..watch_mode.files import (
    SOURCES,
    Stamp,
    WatchedAccess,
    changed_files,
    drop_bytecode,
    file_stamp,
    record_accesses,
)
from .questions import ExploreOptions, WebUiRequest

_PATIENCE = 120.0
"""Seconds beyond the time limit after which a process is taken to hang."""


class SpecWorker:
    """The process of a spec. Questions may come from any thread."""

    def __init__(self, options: ExploreOptions) -> None:
        self._options = options
        self.doubts: tuple[Omission, ...] = ()
        self._lock = threading.Lock()
        self._running: tuple[SupervisedProcess, Connection] | None = None
        self._loaded: tuple[int, dict[str, Stamp]] = 0, {}
        """The number of the spec's version, and its files as they were."""

    @property
    def version(self) -> int:
        """A number that grows when a file is saved."""
        number, stamps = self._loaded
        return number + bool(changed_files(stamps))

    def ask(self, question: WebUiRequest) -> dict[str, Any]:
        """The answer of the spec as it is on disk, with its `version`; it may be an `error`."""
        with self._lock:
            number, stamps = self._loaded
            if changed := changed_files(stamps):
                self.close()
                number = number + 1
                stamps = {path: file_stamp(path) for path in stamps}
                self._loaded = number, stamps
                drop_bytecode(changed)
            answer, files = self._exchange(question)
            self._loaded = number, files | stamps
            return answer | {"version": number}

    def _exchange(self, question: WebUiRequest) -> tuple[dict[str, Any], dict[str, Stamp]]:
        pipe = (self._running or self._start())[1]
        with contextlib.suppress(EOFError, OSError):
            pipe.send((self._options, question))
            if pipe.poll(self._options.seconds + _PATIENCE):
                answer, files, self.doubts = pipe.recv()
                return answer, files
        self.close()
        return {"error": "the process of the spec has ended, or did not answer"}, {}

    def _start(self) -> tuple[SupervisedProcess, Connection]:
        ours, theirs = multiprocessing.Pipe()
        with theirs:
            process = SupervisedProcess(
                [sys.executable, "-P", "-m", __name__, str(theirs.fileno())],
                pass_fds=[theirs.fileno()],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
            )
        self._running = process, ours
        return self._running

    def close(self) -> None:
        """End the process."""
        running = self._running
        self._running = None
        if running is not None:
            running[0].stop()
            running[1].close()


def _serve(pipe: Connection) -> None:
    """Answer questions until the server is gone."""
    from .session import ExploreSession

    uses: list[WatchedAccess] = []
    record_accesses(uses.append)
    session = None
    while True:
        options, question = pipe.recv()
        try:
            session = session or ExploreSession(options)
            answer = session.answer(question)
        except (UsageError, SpecErrors, SpecProblem, LimitReached) as error:
            answer = {"error": str(error)}
        read = (one for one in uses if one.path.endswith(SOURCES) and not one.written)
        pipe.send(
            (answer, {one.path: one.stamp for one in read}, session.doubts if session else ())
        )


if __name__ == "__main__":
    with contextlib.suppress(EOFError, ConnectionError):
        # The pipes of Windows have a class of their own.
        _serve(getattr(multiprocessing.connection, "PipeConnection", Connection)(int(sys.argv[1])))
