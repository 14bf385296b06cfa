"""Suspends line tracing around a round trip. Traced code takes about three times as long.

`sys.settrace` would not do: from Python 3.12, each change instruments all code anew.
"""

from __future__ import annotations

import ctypes
import sys
from collections.abc import Callable
from functools import wraps
from types import FunctionType
from typing import ParamSpec, TypeVar

__tracebackhide__ = True  # for pytest

P = ParamSpec("P")
T = TypeVar("T")

_OF_STATE = ctypes.PYFUNCTYPE(None, ctypes.c_void_p)
_thread_state = ctypes.PYFUNCTYPE(ctypes.c_void_p)(("PyThreadState_Get", ctypes.pythonapi))
_suspend = _OF_STATE(("PyThreadState_EnterTracing", ctypes.pythonapi))
_resume = _OF_STATE(("PyThreadState_LeaveTracing", ctypes.pythonapi))


def untraced(function: Callable[P, T]) -> Callable[P, T]:
    """Hide a function, and all that it calls, from the trace function that lays points.

    It must not switch greenlets. A debugger or a coverage tool that traces alone still sees it.
    """

    @wraps(function)
    def call(*args: P.args, **options: P.kwargs) -> T:
        if type(sys.gettrace()) is not FunctionType:
            return function(*args, **options)
        state = _thread_state()
        try:
            _suspend(state)  # A signal's handler may raise as soon as this returns.
            return function(*args, **options)
        finally:
            _resume(state)

    return call
