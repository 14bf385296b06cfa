"""Has the interpreter report calls and instructions, beside the trace function that lays points."""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from types import CodeType, FrameType
from typing import Any

from quorate.support.coverage_py.tracing import beside_coverage

from .steps import Irreducible

_monitoring: Any = getattr(sys, "monitoring", None)
_TOOL = 4  # Python gives this number no purpose.
_PROFILED = "a profiler is running"


class _OpcodeTracer:
    """A frame's trace function in Python 3.11. It passes the other events to the one before."""

    def __init__(self, inner: Any, on_instruction: Callable[[FrameType], None]) -> None:
        self._inner = inner
        self._on_instruction = on_instruction

    def trace(self, frame: FrameType, event: str, arg: object) -> None:
        if event == "opcode":
            self._on_instruction(frame)
        elif self._inner is not None:
            self._inner(frame, event, arg)


class InterpreterEvents:
    """Calls `on_instruction` in the frames that it is told to follow."""

    def __init__(self, on_instruction: Callable[[FrameType], None]) -> None:
        self._on_instruction = on_instruction
        self._monitored: dict[int, CodeType] = {}

    @property
    def is_intact(self) -> bool:
        """False if this thread has lost its events, as it does after a RecursionError in one."""
        return bool(sys.getprofile() and sys.gettrace())

    @contextmanager
    def monitored(self) -> Iterator[None]:
        """Report instructions within this context, in threads that trace. Raises Irreducible."""
        with ExitStack() as undo:
            if _monitoring and _monitoring.get_tool(_TOOL):
                raise Irreducible(_PROFILED)
            if _monitoring:
                _monitoring.use_tool_id(_TOOL, "quorate")
                undo.callback(self._stop_monitoring)
                self._register(lambda *_: self._on_instruction(sys._getframe(1)))
            yield

    @contextmanager
    def reported(self, profile: Callable[..., None]) -> Iterator[None]:
        """Also call a profile function, in all threads. Raises Irreducible."""
        if sys.getprofile() or threading.getprofile():
            raise Irreducible(_PROFILED)
        with self.monitored(), ExitStack() as undo:
            # Python 3.11 needs it. Later ones drop a frame's instructions if tracing begins in it.
            undo.callback(sys.settrace, sys.gettrace())
            sys.settrace(beside_coverage(sys.gettrace()))
            for install in (threading.setprofile, sys.setprofile):
                undo.callback(install, None)
                install(profile)
            yield

    def follow(self, frame: FrameType) -> None:
        """Ask for the instructions of a frame, whenever it is entered or returned to."""
        if not _monitoring:
            if type(getattr(frame.f_trace, "__self__", None)) is not _OpcodeTracer:
                frame.f_trace = _OpcodeTracer(frame.f_trace, self._on_instruction).trace
                frame.f_trace_opcodes = True
        elif id(frame.f_code) not in self._monitored:
            self._monitored[id(frame.f_code)] = frame.f_code
            _monitoring.set_local_events(_TOOL, frame.f_code, _monitoring.events.INSTRUCTION)

    def _register(self, callback: Callable[[CodeType, int], None] | None) -> None:
        _monitoring.register_callback(_TOOL, _monitoring.events.INSTRUCTION, callback)

    def _stop_monitoring(self) -> None:
        for code in self._monitored.values():
            _monitoring.set_local_events(_TOOL, code, 0)
        self._register(None)
        _monitoring.free_tool_id(_TOOL)
