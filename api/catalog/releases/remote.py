"""Runs an adapter in a subprocess with its own import path.

One run can thus use several versions of a library. Calls are pickled, one at a time.
"""

from __future__ import annotations

import contextlib
import functools
import os
import pickle
import subprocess
import sys
import threading
import weakref
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from quorate.harness.adapter import Control
from quorate.harness.user_errors import RemoteException
from quorate.language.values.labels import Label
from quorate.support.programs import SupervisedProcess
from quorate.traces.partial_states import Named
from quorate.traces.trace import Setting

GRACE = 2.0
"""Seconds that the other process has to end by itself."""


class RemoteAdapterError(RemoteException):
    """The remote adapter raised an exception, or its process ended."""


class RemoteAdapter:
    """A proxy for an adapter in a subprocess."""

    def __init__(self, model: str, name: str, folder: Path) -> None:
        """Start the process. Modules in `folder` take precedence over installed ones."""
        path = os.pathsep.join(filter(None, (str(folder), os.environ.get("PYTHONPATH"))))
        self._process = SupervisedProcess(
            [sys.executable, "-m", "quorate.api.remote_server", model, name],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env={**os.environ, "PYTHONPATH": path},
        )
        weakref.finalize(self, _end, self._process)
        self._turn = threading.Lock()
        self.control: Control = self.ask("control")

    def start(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> RemoteSession:
        """See `Adapter`."""
        number, offered = self.ask("start", dict(parameters), flaws)
        return RemoteSession(self, number, offered)

    def ask(self, what: str, *arguments: Any) -> Any:
        """Make a remote call; return its result or raise its exception."""
        calls = self._process.stdin
        answers = self._process.stdout
        assert calls is not None
        assert answers is not None
        with self._turn:
            try:
                pickle.dump((what, arguments), calls)
                calls.flush()
                answer, error = pickle.load(answers)
            except (OSError, EOFError):
                raise RemoteAdapterError("EOFError: the process of the adapter has ended") from None
        if error is not None:
            raise error
        return answer


def _end(process: SupervisedProcess) -> None:
    """Close the connection, and kill the process if it does not exit in time."""
    assert process.stdin is not None
    with contextlib.suppress(OSError):
        process.stdin.close()
    with process, contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(GRACE)


class RemoteSession:
    """A session of the other process."""

    def __init__(self, remote: RemoteAdapter, number: int, offered: tuple[str, ...]) -> None:
        """`offered` lists the optional methods that the remote session has."""
        self._remote = remote
        self._number = number
        self._offered = offered
        for name in offered:
            setattr(self, name, functools.partial(remote.ask, name, number))

    def fork(self) -> RemoteSession:
        """A copy of the other session."""
        return RemoteSession(self._remote, self._remote.ask("copy", self._number), self._offered)

    def apply(self, label: Label, before: Named, after: Named) -> None:
        """See `Session`."""
        self._remote.ask("apply", self._number, label, before, after)

    def project(self) -> Named:
        """See `Session`."""
        shown: Named = self._remote.ask("project", self._number)
        return shown

    def close(self) -> None:
        """See `Session`."""
        self._remote.ask("close", self._number)
