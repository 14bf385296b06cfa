"""Keeps the spec in a process of its own, which is replaced when one of its files is saved."""

from __future__ import annotations

import contextlib
import multiprocessing
import os
import subprocess
import sys
import sysconfig
import threading
from collections.abc import Iterable
from multiprocessing.connection import Connection
from typing import Any

from ...checkers.errors import SpecProblem
from ...language.base.diagnostics import SpecErrors
from ...language.base.failures import UsageError
from ...language.ir.capacity import LimitError
from ..catalog.built_in import SUITE
from .questions import Options, Question

_PATIENCE = 120.0
"""Seconds beyond the time limit after which a process is taken to hang."""
_Stamp = tuple[int, int] | None


class Worker:
    """The process of a spec. Questions may come from any thread."""

    def __init__(self, options: Options) -> None:
        self._options = options
        self._lock = threading.Lock()
        self._running: tuple[subprocess.Popen[bytes], Connection] | None = None
        self._loaded: tuple[int, dict[str, _Stamp]] = 0, {}
        """The number of the spec's version, and its files as they were."""

    @property
    def version(self) -> int:
        """A number that grows when a file is saved."""
        number, stamps = self._loaded
        return number + (stamps != _stamps(stamps))

    def ask(self, question: Question) -> dict[str, Any]:
        """The answer of the spec as it is on disk, with its `version`; it may be an `error`."""
        with self._lock:
            if self.version != self._loaded[0]:
                self.close()
                self._loaded = self._loaded[0] + 1, _stamps(self._loaded[1])
            answer, files = self._exchange(question)
            number, stamps = self._loaded
            self._loaded = number, _stamps(files) | stamps
            return answer | {"version": number}

    def _exchange(self, question: Question) -> tuple[dict[str, Any], list[str]]:
        pipe = (self._running or self._start())[1]
        with contextlib.suppress(EOFError, OSError):
            pipe.send((self._options, question))
            if pipe.poll(self._options.seconds + _PATIENCE):
                answer, files = pipe.recv()
                return answer, files
        self.close()
        return {"error": "the process of the spec has ended, or did not answer"}, []

    def _start(self) -> tuple[subprocess.Popen[bytes], Connection]:
        ours, theirs = multiprocessing.Pipe()
        with theirs:
            # No bytecode: it would be taken for current after two saves within a second.
            process = subprocess.Popen(
                [sys.executable, "-B", "-P", "-m", __name__, str(theirs.fileno())],
                pass_fds=[theirs.fileno()],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                start_new_session=True,  # Ctrl-C is for the server.
            )
        self._running = process, ours
        return self._running

    def close(self) -> None:
        """End the process."""
        running, self._running = self._running, None
        if running is not None:
            running[0].kill()
            running[0].wait()
            running[1].close()


def _stamps(files: Iterable[str]) -> dict[str, _Stamp]:
    found: dict[str, _Stamp] = dict.fromkeys(files)
    for file in found:
        with contextlib.suppress(OSError):
            status = os.stat(file)
            found[file] = status.st_mtime_ns, status.st_size
    return found


def _authors_files() -> list[str]:
    """The imported files, without those of Python, of installed packages and of Quorate's tools."""
    libraries = [sysconfig.get_path(kind) for kind in ("stdlib", "purelib", "platlib")]
    specs = tuple(f"{SUITE / folder}{os.sep}" for folder in ("models", "invariants"))
    others = tuple(f"{folder}{os.sep}" for folder in (SUITE, *libraries))
    files = (getattr(one, "__dict__", {}).get("__file__") for one in list(sys.modules.values()))
    return [one for one in files if one and (one.startswith(specs) or not one.startswith(others))]


def _serve(pipe: Connection) -> None:
    """Answer questions until the server is gone."""
    from .session import Session

    session = None
    while True:
        options, question = pipe.recv()
        try:
            session = session or Session(options)
            answer = session.answer(question)
        except (UsageError, SpecErrors, SpecProblem, LimitError) as error:
            answer = {"error": str(error)}
        manifest = session.model.nearest if session else None
        pipe.send((answer, _authors_files() + ([str(manifest.path)] if manifest else [])))


if __name__ == "__main__":
    with contextlib.suppress(EOFError, ConnectionError):
        _serve(Connection(int(sys.argv[1])))
