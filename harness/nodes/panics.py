"""Tells an exception of a node from a mistake in the class that attaches it, and words both."""

from __future__ import annotations

import os
import traceback
from collections.abc import Sequence

from quorate.support.errors import UsageError

from ..user_errors import is_users, place

_FRAMES = 12
_MESSAGE = 300  # characters
_HERE = os.path.dirname(__file__) + os.sep


def is_glue_mistake(error: BaseException, node_class: type) -> bool:
    """True for a wrong name or call in a method of the class itself, and for a missing package.

    Other exceptions there are findings, since the class may hold the protocol too.
    """
    if isinstance(error, UsageError | ImportError):
        return True
    codes = [frame.f_code for frame, _ in traceback.walk_tb(error.__traceback__)]
    functions = [code.co_qualname for code in codes if _is_shown(code.co_filename)]
    classes = tuple(f"{base.__qualname__}." for base in node_class.__mro__)
    if functions and not functions[-1].startswith(classes):
        return False
    match error:
        case AttributeError():
            return error.obj is not None
        case TypeError():
            return any(word in str(error) for word in (" argument", "not callable", "await"))
        case KeyError():
            return ".arguments[" in "".join(frame.line or "" for frame in _frames(error)[-1:])
    return type(error) is NameError


def glue_error(node: str, error: BaseException) -> UsageError:
    """The error for a mistake in attaching a node."""
    if isinstance(error, UsageError):
        first, newline, rest = str(error).partition("\n")
        return UsageError(f"{first}{_place(error)}{newline}{rest}")
    return UsageError(f"the code that attaches {node} fails: {_headline(error)}")


def panic_text(error: BaseException, output: Sequence[str]) -> str:
    """A line that names an exception, then the user's traceback and the node's last output."""
    lines = [_headline(error)]
    for frame in _frames(error)[-_FRAMES:]:
        where = place(frame.filename, frame.lineno)
        lines.append(f"  {where}, in {frame.name}: {frame.line}")
    if output:
        lines.append("its last output:")
        lines += [f"  {line}" for line in output]
    return "\n".join(lines)


def _headline(error: BaseException) -> str:
    message = " ".join(str(error).split())[:_MESSAGE]
    name = type(error).__name__
    return (f"{name}: {message}" if message else name) + _place(error)


def _place(error: BaseException) -> str:
    if not (frames := _frames(error)):
        return ""
    return f" ({place(frames[-1].filename, frames[-1].lineno)}, in {frames[-1].name})"


def _frames(error: BaseException) -> list[traceback.FrameSummary]:
    frames = traceback.extract_tb(error.__traceback__)
    return [frame for frame in frames if _is_shown(frame.filename)]


def _is_shown(file: str) -> bool:
    return is_users(file) and not file.startswith(_HERE)
