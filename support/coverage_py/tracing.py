"""Shares the one trace function of a thread with coverage.py."""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable
from types import FrameType
from typing import Any

TraceFunction = Callable[[FrameType, str, Any], Any]

ALREADY_RUNNING = object()
"""The argument of a "call" event that is made up for a frame which was entered earlier."""


def is_of_coverage(tracer: object) -> bool:
    """True for a trace function of coverage.py."""
    owner = getattr(tracer, "__self__", tracer)
    return type(owner).__module__.partition(".")[0] == "coverage"


def beside_coverage(replaced: Any, ours: TraceFunction = lambda *_: None) -> TraceFunction:
    """Return `ours`, which also serves the `replaced` trace function if that is coverage.py's."""
    return _SharedTracer(replaced, ours).entered if is_of_coverage(replaced) else ours


class _SharedTracer(threading.local):
    """Two trace functions. Theirs keeps a stack, so it must hear of each call and return once."""

    def __init__(self, theirs: TraceFunction, ours: TraceFunction) -> None:
        self._theirs: Any = theirs
        self._ours = ours

    def entered(self, frame: FrameType, event: str, arg: Any) -> TraceFunction:
        if arg is not ALREADY_RUNNING:
            self._report_call(frame)
        theirs = self._theirs
        ours = self._ours(frame, event, arg)
        if ours:
            frame.f_trace_lines = True  # coverage.py turns them off in files that it omits.

        def traced(frame: FrameType, event: str, arg: Any) -> None:
            theirs(frame, event, arg)
            if ours:
                ours(frame, event, arg)

        return traced

    def _report_call(self, frame: FrameType) -> None:
        installed = sys.gettrace()
        self._theirs(frame, "call", None)
        if sys.gettrace() is not installed:  # It has installed itself, or this thread's tracer.
            self._theirs = sys.gettrace()
            sys.settrace(installed)
