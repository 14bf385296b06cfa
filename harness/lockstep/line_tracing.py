"""Takes the steps of a trace on an implementation, and records the lines that it runs."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass, field
from enum import Enum, auto
from types import CodeType, FrameType
from typing import Any, NamedTuple

from ...language.ir.nodes import SpecIR
from ...language.values.labels import Label
from ...traces.differences import state_differences
from ...traces.partial_states import Named
from ...traces.trace import Outcome, Trace
from ..adapter import AnyAdapter
from ..coroutines import strict_awaiting
from .session_run import LONG_WAIT, ReplayStopped, SessionRun, is_passive, threaded_run

_STEP_LIMIT = 10.0
_MOST = 100_000  # lines recorded for one step: the code may poll


class LineEventKind(Enum):
    """The way in which a line was reached."""

    CALLED = auto()
    RESUMED = auto()
    RAN = auto()
    RAISED = auto()


class ExecutedLine(NamedTuple):
    """A line of a function."""

    code: CodeType
    line: int
    how: LineEventKind


@dataclass
class LineTrace:
    """The `visits` of each step up to the first that disagrees, and the code's state after it.

    `expected` is the spec's state there, and `before` the one from which `label` was taken. `shown`
    is empty if the adapter could not say. `has_failed` is true if the step ended in an exception.
    """

    visits: list[list[ExecutedLine]] = field(default_factory=list)
    label: Label | None = None
    before: Named = field(default_factory=dict)
    expected: Named = field(default_factory=dict)
    shown: Named = field(default_factory=dict)
    has_failed: bool = False


def trace_code_lines(
    trace: Trace,
    adapter: AnyAdapter,
    ir: SpecIR,
    flaws: tuple[str, ...],
    is_wanted: Callable[[str], bool],
) -> LineTrace:
    """Follow a trace and its forbidden step, recording lines in the files that are wanted."""
    tracer, found, outer = _LineTracer(is_wanted), LineTrace(), threading.gettrace()
    threading.settrace(tracer.entered)  # the session runs in a thread that starts below
    run = threaded_run(adapter, trace, ir, _STEP_LIMIT)
    with strict_awaiting(adapter):
        try:
            found.before = found.expected = trace.named(0)
            with suppress(ReplayStopped):
                run.start(trace.meta.parameters, flaws, found.expected)
            _follow(trace, run, tracer, found, passive=is_passive(ir))
        except ReplayStopped as stopped:
            found.has_failed = stopped.outcome is not Outcome.UNEXPECTED_EFFECT
        finally:
            tracer.step = None
            threading.settrace(outer)
            run.close()
            run.calls.close()
    return found


def _follow(
    trace: Trace, run: SessionRun, tracer: _LineTracer, found: LineTrace, *, passive: bool
) -> None:
    if not run.has_session:
        return
    found.shown = deepcopy(dict(run.project()))
    for label, before, after in _steps(trace):
        if state_differences(found.expected, found.shown):
            return
        found.label, found.before, found.expected, found.shown = label, before, after, {}
        found.visits.append([])
        tracer.step = found.visits[-1]
        run.take(label, before, after)
        tracer.step = None
        found.shown = deepcopy(dict(run.project()))
    only_agreement = found.visits and not trace.meta.property
    if only_agreement and not state_differences(found.expected, found.shown):
        tracer.step = found.visits[-1]
        try:
            run.finish(found.expected, LONG_WAIT, passive=passive)
        finally:
            tracer.step = None
            found.shown = deepcopy(dict(run.project()))


def _steps(trace: Trace) -> Iterator[tuple[Label, Named, Named]]:
    for at, label in enumerate(trace.labels):
        yield label, trace.named(at), trace.named(at + 1)
    if trace.meta.forbidden is not None:
        yield trace.meta.forbidden, trace.named(-1), trace.named(-1)


class _LineTracer:
    """Functions for `sys.settrace` that add to `step` while there is one."""

    def __init__(self, is_wanted: Callable[[str], bool]) -> None:
        self.step: list[ExecutedLine] | None = None
        self._is_wanted = is_wanted
        self._raised: object = None

    def entered(self, frame: FrameType, _event: str, _value: Any) -> Any:
        if not self._is_wanted(frame.f_code.co_filename):
            return None
        is_new = frame.f_lineno == frame.f_code.co_firstlineno
        self._note(frame, LineEventKind.CALLED if is_new else LineEventKind.RESUMED)
        return self._within

    def _within(self, frame: FrameType, event: str, value: Any) -> Any:
        if event == "line":
            self._note(frame, LineEventKind.RAN)
        elif event == "exception" and value[1] is not self._raised:
            self._raised = value[1]  # its callers see it too
            if not isinstance(value[1], StopIteration) and isinstance(value[1], Exception):
                self._note(frame, LineEventKind.RAISED)
        return self._within

    def _note(self, frame: FrameType, how: LineEventKind) -> None:
        if (step := self.step) is not None and len(step) < _MOST and frame.f_lineno:
            step.append(ExecutedLine(frame.f_code, frame.f_lineno, how))
