"""Looks for work that no probe reports, so that it is not taken for the absence of code."""

from __future__ import annotations

import io
import sys
from collections.abc import Callable, Collection
from types import FrameType, ModuleType
from typing import Any

from ..user_errors import is_foreign, is_own, is_tools_frame, module_of

_REACHING = (
    *("socket", "_socket", "ssl", "http", "urllib.request", "xmlrpc", "smtplib", "ftplib"),
    *("subprocess", "multiprocessing", "concurrent", "asyncio.subprocess", "asyncio.streams"),
    *("asyncio.selector_events", "asyncio.threads", "asyncio.unix_events"),
)
"""The modules of Python through which a caller has work done in another process or thread."""
_LOADING = "importlib", "runpy"
_SYSTEM_CALLS = "system", "write", "kill", "fork", "posix_spawn"
_STREAMS = io.TextIOWrapper, io.BufferedWriter, io.BufferedRWPair, io.FileIO
UNTRACEABLE = {"ctypes", "cffi", "subprocess", "multiprocessing"}
"""An adapter with these imports may run code without a call that shows it."""


def may_lead_to_code(name: str, known: Collection[str]) -> bool:
    """False for an import from the `known` modules, from Quorate, or of Python's plain tools."""
    if not name or name in known or name.rpartition(".")[0] in known:
        return False
    if name.startswith((*_REACHING, *UNTRACEABLE, *_LOADING)):
        return True
    return name.partition(".")[0] not in (*sys.stdlib_module_names, "quorate")


class CallSearch:
    """A profile function that passes on the calls of one step, beside the one that was there.

    It removes itself once `is_over` is set, since only its own thread can do that.
    """

    def __init__(self, on_call: Callable[[FrameType], None], on_exit: Callable[[], None]) -> None:
        self._on_call = on_call
        self._on_exit = on_exit
        self._outer: Any = sys.getprofile()
        self.is_over = False
        sys.setprofile(self)

    def __call__(self, frame: FrameType, event: str, function: Any) -> None:
        """Hear of an event."""
        if callable(self._outer):
            self._outer(frame, event, function)
        if self.is_over:
            self._remove()
        elif event == "call":
            if _leaves_project(frame):
                self._on_exit()
            else:
                self._on_call(frame)
        elif event == "c_call" and is_own(frame.f_code.co_filename) and _is_outward(function):
            self._on_exit()

    def _remove(self) -> None:
        if sys.getprofile() is not self:
            return
        if hasattr(self._outer, "enable"):  # as cProfile needs it
            self._outer.enable()
        else:
            sys.setprofile(self._outer)


def _leaves_project(frame: FrameType) -> bool:
    file = frame.f_code.co_filename
    if is_foreign(file):
        return not is_own(file) and not is_tools_frame(frame)
    is_direct = frame.f_back is not None and is_own(frame.f_back.f_code.co_filename)
    is_of_loop = frame.f_code.co_name.startswith(("sock_", "run_in_executor", "popen"))
    is_new_thread = frame.f_code.co_qualname == "Thread.__init__"
    return is_direct and (is_of_loop or is_new_thread or module_of(frame).startswith(_REACHING))


def _is_outward(function: Any) -> bool:
    """True for a native function of an extension, a socket or a pipe."""
    owner = function.__self__
    if type(owner) in _STREAMS:
        return not (owner in (sys.stdout, sys.stderr) or owner.closed or owner.seekable())
    module = owner.__name__ if type(owner) is ModuleType else type(owner).__module__
    if module == "posix":
        return function.__name__ in _SYSTEM_CALLS
    package = (function.__module__ or module).partition(".")[0]
    return module.startswith(_REACHING) or package not in (*sys.stdlib_module_names, "quorate")
