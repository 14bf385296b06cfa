"""Points before and after the calls of native code that release the interpreter's lock.

A profile function sees the calls of built-in functions. The functions that a run replaces, and
those of `ctypes`, are wrapped instead. Nothing tells whether a function of another extension
releases the lock, so it is taken to.

An operator, an iteration as in `for line in file`, and most functions of Cython are not seen as
calls, so a race there needs `--lines`. Under `conform`, the only native points are the opening of
files, the changes by `os`, SQLite's statements, sockets, logging and `ctypes`.
"""

from __future__ import annotations

import io
import sys
from _multiprocessing import SemLock  # type: ignore[import-not-found]
from _thread import LockType
from collections import deque
from collections.abc import Callable
from functools import cache, wraps
from types import ClassMethodDescriptorType, FrameType, MethodDescriptorType, ModuleType
from typing import Any

from ...user_errors import is_foreign
from ..frames import calling_frames, is_tools_frame, module_of
from ..scheduler import here
from .switching import is_servers_library, point_after_yield
from .threads import ThreadScheduler, local

__tracebackhide__ = True  # for pytest

_SYSTEM = {"posix", "fcntl", "io", "_io", "mmap", "sqlite3", "_sqlite3", "_dbm", "_gdbm"}
"""Python's native modules that release the lock to reach something which threads share."""
_COMPUTING = {
    *("zlib", "_bz2", "_lzma", "_zstd", "_hashlib", "_blake2", "_sha3"),
    *("_pickle", "marshal", "_csv", "pwd", "grp", "syslog", "termios"),
}
"""The others that release it, or call the methods of a file. Libraries use them to fill caches."""
_HOLDING = {
    *("fspath", "getpid", "getppid", "getuid", "geteuid", "getgid", "getegid", "cpu_count"),
    *("strerror", "text_encoding", "fileno", "readable", "writable", "seekable", "isatty"),
    *("__enter__", "cursor", "keys", "create_function", "complete_statement"),
}
"""The functions of these modules that are no points."""
_FILE_MODULES = {
    *("os", "genericpath", "posixpath", "pathlib", "shutil", "glob", "filecmp", "fileinput"),
    *("json", "csv", "configparser", "tomllib", "shelve", "dbm", "sqlite3", "mailbox", "codecs"),
    *("gzip", "bz2", "lzma", "zipfile", "tarfile", "hashlib", "hmac", "contextlib", "http"),
}
"""Python's modules whose calls count as their caller's. Others have caches, and do not repeat."""
_UNSEEN = {"greenlet", "psycopg2", "asyncpg"}
"""The extensions that only switch stacks, or whose round trips are points already."""
_PLAIN = set(map(id, (dict, list, set, str, tuple, deque, LockType)))
"""The most common classes whose methods keep the lock. A metaclass may forbid hashing."""
_NATIVE_METHODS = MethodDescriptorType, ClassMethodDescriptorType


def native_point(threads: ThreadScheduler) -> None:
    """Let other threads run before or after a native call, if the schedule says so."""
    if threads.real_locks.allow_switch():
        threads.point(is_moment=False)


def with_points(function: Callable[..., Any], *, depth: int = 1) -> Callable[..., Any]:
    """Wrap the stand-in for a native function. Its caller is `depth` frames above the wrapper."""

    @wraps(function)
    def call(*args: Any, **options: Any) -> Any:
        if not (_has_rivals() and _is_point(sys._getframe(depth), in_any_library=True)):
            return function(*args, **options)
        native_point(local.threads)
        try:
            return function(*args, **options)
        finally:
            native_point(local.threads)

    return call


def log_with_point(real: Callable[..., None]) -> Callable[..., None]:
    """Wrap `Logger.handle`. One point stands for the writes of all handlers."""

    @wraps(real)
    def handle(*args: Any, **options: Any) -> None:
        if _has_rivals():
            callers = calling_frames(sys._getframe(1))
            caller = next((frame for frame in callers if module_of(frame) != "logging"), None)
            if _is_point(caller, in_any_library=False):
                native_point(local.threads)
        real(*args, **options)

    return handle


def call_profiler(outer: Any) -> Callable[[FrameType, str, Any], None]:
    """A profile function with points around native calls. It also serves an `outer` one."""

    def both(frame: FrameType, event: str, function: Any) -> None:
        if event == "c_call":  # It hears of a call between the two points.
            _profile(frame, event, function)
            outer(frame, event, function)
        else:
            outer(frame, event, function)
            _profile(frame, event, function)

    return both if callable(outer) else _profile


def _profile(frame: FrameType, event: str, function: Any) -> None:
    if event in ("call", "return"):
        return
    if local.after_yield and event == "c_return":
        point_after_yield(frame)
    owner = function.__self__
    kind = type(owner)
    if kind is ModuleType:
        module = _releasing_module(owner.__name__, function.__name__)
    elif id(kind) in _PLAIN:
        return
    elif kind is SemLock:
        local.threads.real_locks.semaphores.add(owner)
        return
    else:
        module = _releasing_module(_home(function), function.__name__)
    if not module:
        return
    threads = local.threads
    threads.real_locks.leave_call(frame)
    if _has_rivals() and _is_point(frame, in_any_library=module in _SYSTEM):
        native_point(threads)
    if event == "c_call":
        threads.real_locks.enter_call(frame, module)


def reaches_outside(function: Any) -> bool:
    """True unless a native function is known to work only on the program's objects."""
    owner = function.__self__
    module = owner.__name__ if type(owner) is ModuleType else _home(function)
    package = _releasing_module(module, function.__name__)
    return package not in ("", *_COMPUTING) or module in ("_random", "_socket", "_multiprocessing")


def _home(method: Any) -> str:
    """The module of the native class that has a method, or of a function without a class."""
    if method.__module__:
        return str(method.__module__)
    owner = method.__self__
    for base in (owner if issubclass(type(owner), type) else type(owner)).__mro__:
        if base is io.StringIO or base is io.BytesIO:
            break
        has_stand_ins = vars(base).get("__module__") == "sqlite3"
        if has_stand_ins or type(vars(base).get(method.__name__)) in _NATIVE_METHODS:
            return str(base.__module__)
    return "builtins"


@cache
def _releasing_module(module: str, function: str) -> str:
    """The topmost package of a native function that releases the lock; else empty."""
    package = module.partition(".")[0]
    if package == "builtins":
        return package if function == "print" else ""
    if package in _SYSTEM or package in _COMPUTING:
        return "" if function in _HOLDING or function.startswith("_path_") else package
    return "" if package in sys.stdlib_module_names or package in _UNSEEN else package


def _has_rivals() -> bool:
    """True in a run that has such points, while it has several threads."""
    return here.scheduler is not None and bool(local.threads.profiler and local.threads.alive)


def _is_point(frame: FrameType | None, *, in_any_library: bool) -> bool:
    """True if a native call by this frame is the program's, or else a library's."""
    while frame is not None and not is_foreign(frame.f_code.co_filename):
        if module_of(frame).partition(".")[0] not in _FILE_MODULES:
            return False
        frame = frame.f_back
    if frame is None or is_tools_frame(frame):
        return False
    threads = local.threads
    if threads.service and frame.f_code.co_qualname.startswith(threads.service.atomic):
        return False
    if threads.libraries.has_points(frame):
        return True
    return in_any_library and not is_servers_library(frame, threads)
