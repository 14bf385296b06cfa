"""Formats an exception from user code as one line, and tells the code's from the adapter's."""

from __future__ import annotations

import inspect
import sys
import traceback
from collections.abc import Iterator
from enum import Enum
from functools import cache
from pathlib import Path
from types import FrameType, FunctionType, ModuleType
from typing import Any

from quorate.language import Spec
from quorate.language.base.sources import is_generated
from quorate.support.installation import Owner, file_owner, is_installed
from quorate.support.passwords import error_without_passwords
from quorate.traces.trace import Outcome

from .adapter import AnyAdapter, Control, NondeterministicStep, StepRefused, is_threaded

BUGS = (AssertionError, ArithmeticError, AttributeError, LookupError, NameError, TypeError)
"""The exceptions that no caller is expected to handle."""
_OURS = Path(__file__).parents[1]
_CALLERS = tuple(
    f"{_OURS}/harness/{folder}/" for folder in ("coroutines", "lockstep", "event_loop", "system")
)
"""Places whose frames only forward an adapter's exceptions."""
STAND_INS = frozenset(
    f"{_OURS}/harness/event_loop/{module}.py"
    for module in ("files", "intercepting", "sqlite/commits", "escapes", "threaded/native")
)
"""The files whose functions pass a call of the program on to native code."""
_TOOLS = "_pytest", "pytest", "pluggy", "coverage", "ipykernel"


class UnhandledTaskError(Exception):
    """A task, callback or thread of a session has raised, and nobody has handled it."""


class RemoteException(Exception):
    """An exception in another process. Its message is what `error_line` has made of it there."""

    by_code = False
    """The answer of `raised_by_code` there."""


class Fate(Enum):
    """The failures of a program that can never stand for a refusal."""

    PANICS = "panics"
    HANGS = "hangs"
    DIES = "dies"


class CodeFailed(RemoteException):
    """The code in a program has met a `fate`. The message has the cause and its line."""

    by_code = True

    def __init__(self, fate: Fate, cause: str) -> None:
        super().__init__(cause)
        self.fate = fate


def error_line(error: BaseException) -> str:
    """Type, message and place of an exception. The place is the user's, not Python's."""
    message = " ".join(error_without_passwords(str(error)).split())
    if isinstance(error, RemoteException):
        return message
    text = f"{type(error).__name__}: {message}" if message else type(error).__name__
    frames = [f for f in traceback.extract_tb(error.__traceback__) if is_users(f.filename)]
    if frames:
        last = frames[-1]
        text += f" ({place(last.filename, last.lineno)}, in {last.name})"
    return text


def outcome_of(error: BaseException, adapter: AnyAdapter) -> Outcome:
    """The meaning of an exception out of a session, which is the same in every kind of run."""
    match error:
        case StepRefused():
            return Outcome.STEP_REFUSED
        case UnhandledTaskError():
            return Outcome.RAISED
        case NondeterministicStep():
            return Outcome.INCONCLUSIVE
    is_on_loop = adapter.control is Control.SCHEDULED and not is_threaded(adapter)
    if lacks_loop(error) and not is_on_loop:  # The adapter has called the code without one.
        return Outcome.ADAPTER_ERROR
    return Outcome.RAISED if raised_by_code(error, adapter) else Outcome.ADAPTER_ERROR


def lacks_loop(error: BaseException) -> bool:
    """Return True if a plain function has failed because it needs an event loop."""
    words = "no running event loop", "no current event loop"
    return isinstance(error, RuntimeError) and any(phrase in str(error) for phrase in words)


def raised_by_code(error: BaseException, adapter: AnyAdapter) -> bool:
    """Return True for an exception of the code under test, and False for one of its adapter.

    The innermost frame that belongs to either decides, so a library counts for its caller, a call
    with wrong arguments for the side that makes it, and a callback for the side that defines it.

    A module that imports from `quorate.harness` is the adapter's. So the module of a fake needs
    such an import, or its exceptions are blamed on the code.
    """
    if isinstance(error, RemoteException):
        return error.by_code
    frames = _frames(error)
    while isinstance(error, BaseExceptionGroup):
        frames += _frames(error := error.exceptions[0])
    is_apart = adapter.control in (Control.PROCESS_NETWORK, Control.CLIENT_ONLY)
    if isinstance(error, ImportError) or (is_apart and isinstance(error, OSError)):
        return False  # The code is not installed, or cannot be reached.
    modules = [frame.f_globals for frame in frames if _is_projects(frame.f_code.co_filename)]
    adapters = [module for module in modules if is_adapters_module(module)]
    # An adapter that imports no code of the project has it in its own file, or in a library.
    is_alone = not is_apart and not any(map(_imports_code, adapters))
    in_library = False
    for frame in reversed(frames):
        file = frame.f_code.co_filename
        owner = type(frame.f_locals.get("self"))
        if not _is_projects(file):
            in_library |= is_foreign(file)
        elif not is_adapters_module(frame.f_globals):
            return True
        elif not is_alone or _is_driving(owner):
            break
        elif owner is not type(None):  # A plain function may serve either side.
            return True
    return is_alone and in_library


def is_adapters_frame(frame: FrameType) -> bool:
    """True for a frame of an adapter's module; or of its session, if the code is there as well."""
    if not is_adapters_module(frame.f_globals):
        return False
    return _imports_code(frame.f_globals) or _is_driving(type(frame.f_locals.get("self")))


def module_of(frame: FrameType) -> str:
    """The name of a frame's module."""
    return frame.f_globals.get("__name__") or ""


def is_tools_frame(frame: FrameType) -> bool:
    """True for a frame of pytest, of its plugins, or of another tool that runs the program."""
    return module_of(frame).startswith(_TOOLS)


def _frames(error: BaseException) -> list[FrameType]:
    """The frames of an exception, but for decorators that have only passed on wrong arguments."""
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    while isinstance(error, TypeError) and " argument" in str(error) and frames:
        if not frames[-1].f_code.co_flags & inspect.CO_VARARGS:
            break
        frames.pop()
    return frames


@cache
def _is_projects(file: str) -> bool:
    """True for a file of the user's project, or of a built-in protocol's code or adapter."""
    return is_own(file) or Path(file).is_relative_to(_OURS / "implementations")


def _is_driving(kind: type) -> bool:
    """True for the class of an adapter, a session or a spec."""
    is_adapter = isinstance(getattr(kind, "control", None), Control)
    return is_adapter or hasattr(kind, "project") or issubclass(kind, Spec)


def is_adapters_module(module: dict[str, Any]) -> bool:
    """True for the globals of a module that has a session or a spec, or uses the harness."""
    classes = (value for value in module.values() if issubclass(type(value), type))
    return any(map(_is_driving, classes)) or uses_harness(module)


def uses_harness(module: dict[str, Any]) -> bool:
    """True for the globals of a module that imports from the harness."""
    return any(imported.__name__.startswith(__package__) for imported in _imported(module))


def _imports_code(module: dict[str, Any]) -> bool:
    """True if a module imports one of the project that is neither an adapter's nor a spec's."""
    others = (vars(imported) for imported in _imported(module))
    return any(
        _is_projects(other.get("__file__") or "<") and not is_adapters_module(other)
        for other in others
    )


def modules_behind(adapter: object) -> set[str]:
    """The project's modules that an adapter or its attributes come from, and all they import."""
    parts = [adapter, *getattr(adapter, "__dict__", {}).values()]
    modules = [sys.modules.get(type(part).__module__) for part in parts]
    found: set[str] = set()
    for module in filter(None, modules):  # It grows on the way.
        is_own_code = module.__name__ == "__main__" or is_own(vars(module).get("__file__") or "<")
        if is_own_code and module.__name__ not in found:
            found.add(module.__name__)
            modules += _imported(vars(module))
    return found


def _imported(module: dict[str, Any]) -> Iterator[ModuleType]:
    """The modules that a module has imported, whole or for a class or function."""
    for value in list(module.values()):
        if type(value) is ModuleType:
            yield value
        elif issubclass(type(value), type | FunctionType) and value.__module__ in sys.modules:
            yield sys.modules[value.__module__]


@cache
def place(file: str, line: int | None) -> str:
    """Format a line of a file, without its folder."""
    return f"{Path(file).name}:{line}"


@cache
def place_in_package(file: str, line: int | None) -> str:
    """Like `place`, but a file of an installed library has its package, as `pool/base.py:7`."""
    folder = Path(file).parent
    is_in_package = is_installed(file) and (folder / "__init__.py").exists()
    return f"{folder.name}/{place(file, line)}" if is_in_package else place(file, line)


def is_users(file: str) -> bool:
    """Return False for a file of the standard library, or one that only calls adapters."""
    return file_owner(file) is not Owner.PYTHON and not file.startswith(_CALLERS)


@cache
def is_own(file: str) -> bool:
    """True for a file of the program itself: not Python's, an installed library's, or ours."""
    return file_owner(file) is Owner.USER and not is_generated(file)


@cache
def is_foreign(file: str) -> bool:
    """True for a file of the program or of an installed library: not Python's, and not ours."""
    return file_owner(file) in (Owner.USER, Owner.PACKAGE) and not is_generated(file)


def is_quorates(file: str | Path) -> bool:
    """True for one of our own files."""
    return file_owner(file) is Owner.QUORATE
