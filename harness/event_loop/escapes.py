"""Ends a run that starts a process, or waits in one of the system's pollers.

Both are refused where they begin, so that no error reaches the program, which might catch it.
"""

from __future__ import annotations

import ctypes
import multiprocessing.pool
import multiprocessing.process
import os
import select
import subprocess
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import suppress
from functools import wraps
from typing import Any

from ..user_errors import is_quorates
from .scheduler import here

with suppress(ImportError):  # Windows runs none of this, but `ci` loads it.
    import _posixsubprocess

__tracebackhide__ = True  # for pytest

_STARTS = "it starts a subprocess"
_REPLACES = "it replaces its process with another program"
_POOL = "it gives work to a subprocess"
_POLLS = "it uses the system's {}, which knows neither virtual time nor sockets in memory"
_OF_SYSTEM = {
    **dict.fromkeys(("system", "fork", "forkpty", "posix_spawn", "posix_spawnp"), _STARTS),
    **dict.fromkeys(("execv", "execve"), _REPLACES),
}
"""The functions that `os` and the C library have under the same name."""
_OF_C_LIBRARY = {
    **_OF_SYSTEM,
    **dict.fromkeys(("popen", "vfork"), _STARTS),
    **dict.fromkeys(("epoll_ctl", "epoll_wait"), _POLLS.format("epoll")),
}
_POLL = type(getattr(select, "poll", object)())
_C_FUNCTION: Any = vars(ctypes)["_CFuncPtr"]


def escaping(what: str) -> Callable[..., None]:
    """A stand-in that takes the scheduler and any arguments, and ends the run."""
    return lambda scheduler, *_, **__: scheduler.escape(what)


def process_functions() -> dict[Any, Callable[..., None]]:
    """The functions that start a process, each with its stand-in."""
    found = {getattr(os, name): what for name, what in _OF_SYSTEM.items() if hasattr(os, name)}
    found[_posixsubprocess.fork_exec] = _STARTS
    return {function: escaping(what) for function, what in found.items()}


def process_methods() -> Iterator[tuple[type, str, Callable[..., None]]]:
    """The methods that start a process, or use one that is older than the run."""
    yield subprocess.Popen, "__init__", escaping(_STARTS)
    yield multiprocessing.process.BaseProcess, "start", escaping(_STARTS)
    yield ProcessPoolExecutor, "submit", escaping(_POOL)
    real = vars(multiprocessing.pool.Pool)["_check_running"]

    def check_running(scheduler: Any, pool: object) -> None:
        if not isinstance(pool, multiprocessing.pool.ThreadPool):
            scheduler.escape(_POOL)
        real(pool)

    yield multiprocessing.pool.Pool, "_check_running", check_running


def poller_methods() -> Iterator[tuple[type, str, Callable[..., Any]]]:
    """The methods of real pollers, which only Quorate itself may call within a run."""
    kinds = (getattr(select, name, None) for name in ("epoll", "kqueue", "devpoll"))
    for kind in (_POLL, *(kind for kind in kinds if isinstance(kind, type))):
        for name in sorted(vars(kind).keys() & {"register", "modify", "poll", "control"}):
            yield kind, name, _only_for_quorate(vars(kind)[name], _POLLS.format(kind.__name__))


def _only_for_quorate(real: Any, what: str) -> Callable[..., Any]:
    @wraps(real)
    def method(*args: Any, **options: Any) -> Any:
        if here.scheduler is not None and not is_quorates(sys._getframe(1).f_code.co_filename):
            here.scheduler.escape(what)
        return real(*args, **options)

    return method


def c_function_classes() -> list[type]:
    """The classes of the functions of all shared objects that `ctypes` has loaded as `CDLL`."""
    holds_lock = vars(ctypes)["_FUNCFLAG_PYTHONAPI"]
    kinds = _C_FUNCTION.__subclasses__()
    return [kind for kind in kinds if kind.__name__ == "_FuncPtr" and not kind._flags_ & holds_lock]


def call_c_function(function: Any, /, *args: Any, **options: Any) -> Any:
    """`__call__` of these classes."""
    what = _OF_C_LIBRARY.get(getattr(function, "__name__", ""))
    if what and here.scheduler is not None:
        here.scheduler.escape(what)
    return _C_FUNCTION.__call__(function, *args, **options)
