"""The other end of `catalog.releases.remote`: run with MODEL and NAME, it serves that adapter."""

from __future__ import annotations

import copy
import os
import pickle
import sys
from typing import Any, BinaryIO

from quorate.harness.adapter import Adapter, NondeterministicStep, StepRefused
from quorate.harness.user_errors import error_line, raised_by_code
from quorate.support.errors import UsageError

from .catalog.registry import find
from .catalog.releases.remote import RemoteAdapterError

_OFFERED = ("begin", "effects", "violates", "hidden", "quiet", "tears")
"""Optional methods of a session."""


class _AdapterServer:
    """An adapter and its sessions, which have numbers."""

    def __init__(self, adapter: Adapter) -> None:
        self.adapter = adapter
        self.sessions: dict[int, Any] = {}

    def answer(self, what: str, arguments: tuple[Any, ...]) -> Any:
        if what == "control":
            return self.adapter.control
        if what == "start":
            return self.keep(self.adapter.start(*arguments))
        number, *others = arguments
        if what == "copy":
            return self.keep(copy.deepcopy(self.sessions[number]))[0]
        session = self.sessions.pop(number) if what == "close" else self.sessions[number]
        told = getattr(session, what)(*others)
        if what == "tears":
            return tuple(told)
        return tuple(map(str, told)) if what == "effects" else told

    def keep(self, session: Any) -> tuple[int, tuple[str, ...]]:
        number = max(self.sessions, default=0) + 1
        self.sessions[number] = session
        return number, tuple(name for name in _OFFERED if hasattr(session, name))


def serve(model: str, name: str, calls: BinaryIO, answers: BinaryIO) -> None:
    """Answer calls, each (what, arguments), with (answer, error) until there are no more."""
    served: _AdapterServer | None = None
    while True:
        try:
            what, arguments = pickle.load(calls)
        except EOFError:
            return
        answer: Any = None
        error: Exception | None = None
        try:
            served = served or _AdapterServer(find(model).adapter(name))
            answer = served.answer(what, arguments)
        except (StepRefused, NondeterministicStep, UsageError) as raised:
            error = type(raised)(str(raised))
            if isinstance(error, StepRefused):
                error.partly = getattr(raised, "partly", False)
        except Exception as raised:  # noqa: BLE001 - the adapter's code raises anything
            error = RemoteAdapterError(error_line(raised))
            error.by_code = served is not None and raised_by_code(raised, served.adapter)
        pickle.dump((answer, error), answers)
        answers.flush()


def _main(model: str, name: str) -> None:
    """Serve on stdin and stdout; the library's own output goes to stderr."""
    with os.fdopen(os.dup(0), "rb") as calls, os.fdopen(os.dup(1), "wb") as answers:
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
        os.dup2(2, 1)
        serve(model, name, calls, answers)


if __name__ == "__main__":
    _main(*sys.argv[1:])
