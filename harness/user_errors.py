"""Formats an exception from user code as one line."""

from __future__ import annotations

import sysconfig
import traceback
from functools import cache
from pathlib import Path

_CALLERS = [Path(__file__).with_name(one) for one in ("coroutines", "lockstep", "event_loop")]
"""Places whose frames only forward an adapter's exceptions."""


class UnhandledTaskError(Exception):
    """A task, callback or thread of a session has raised, and nobody has handled it."""


class RemoteException(Exception):
    """An exception in another process. Its message is what `error_line` has made of it there."""


def error_line(error: BaseException) -> str:
    """Type, message and place of an exception. The place is the user's, not Python's."""
    message = " ".join(str(error).split())
    if isinstance(error, RemoteException):
        return message
    text = f"{type(error).__name__}: {message}" if message else type(error).__name__
    frames = [f for f in traceback.extract_tb(error.__traceback__) if is_users(f.filename)]
    if frames:
        last = frames[-1]
        text += f" ({place(last.filename, last.lineno)}, in {last.name})"
    return text


def place(file: str, line: int | None) -> str:
    """Format a line of a file, without its folder."""
    return f"{Path(file).name}:{line}"


@cache
def is_users(file: str) -> bool:
    """Return False for a file of the standard library, or one that only calls adapters."""
    path = Path(file)
    if file.startswith("<frozen") or any(map(path.is_relative_to, _CALLERS)):
        return False
    installed = not {"site-packages", "dist-packages"}.isdisjoint(path.parts)
    return installed or not path.is_relative_to(sysconfig.get_path("stdlib"))
