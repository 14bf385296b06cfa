"""Suspends profiling around our own work, and line tracing around a round trip.

Traced code takes about three times as long.
`sys.settrace` would not do: from Python 3.12, each change instruments all code anew.
"""

from __future__ import annotations

import ctypes
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial, wraps
from typing import Any, ParamSpec, TypeVar

from ...user_errors import is_own
from ..scheduler import here
from .libraries import covering_names

__tracebackhide__ = True  # for pytest

P = ParamSpec("P")
T = TypeVar("T")

LAYS_POINTS = "lays_points"
"""The attribute that marks the only trace function which is suspended."""
_OF_STATE = ctypes.PYFUNCTYPE(None, ctypes.c_void_p)
_thread_state = ctypes.PYFUNCTYPE(ctypes.c_void_p)(("PyThreadState_Get", ctypes.pythonapi))
_suspend = _OF_STATE(("PyThreadState_EnterTracing", ctypes.pythonapi))
_resume = _OF_STATE(("PyThreadState_LeaveTracing", ctypes.pythonapi))


def untraced(function: Callable[P, T], module: str = "") -> Callable[P, T]:
    """Hide a function, and all that it calls, from line tracing once a run uses a server.

    It must not switch greenlets. A debugger or a coverage tool that traces alone still sees it.
    It stays traced if the user has named its `module` as a library.
    """

    @wraps(function)
    def call(*args: P.args, **options: P.kwargs) -> T:
        scheduler = here.scheduler
        is_traced = hasattr(sys.gettrace(), LAYS_POINTS)
        if not (is_traced and scheduler and scheduler.loop.servers.is_used):
            return function(*args, **options)
        if module and covering_names(module, scheduler.chooser.schedule.libraries):
            return function(*args, **options)
        state = _thread_state()
        try:
            _suspend(state)  # A signal's handler may raise as soon as this returns.
            return function(*args, **options)
        finally:
            _resume(state)

    return call


def untraced_method(kind: type, name: str, method: Any = None) -> tuple[type, str, Any]:
    """The change that hides a driver's method, or its stand-in, unless the driver is under test."""
    method = method or getattr(kind, name)
    is_tested = is_own(sys.modules[kind.__module__].__file__ or "")
    return kind, name, method if is_tested else untraced(method, kind.__module__)


@contextmanager
def unprofiled() -> Iterator[None]:
    """Hide a block from the profile function, which would take it for the program's work."""
    profile = sys.getprofile()
    sys.setprofile(None)
    try:
        yield
    finally:
        restore_profile(profile)


def restore_profile(profile: Any) -> None:
    """Undo `sys.setprofile`. Under cProfile, Python 3.11 gives a profiler that cannot be called."""
    getattr(profile, "enable", partial(sys.setprofile, profile))()
