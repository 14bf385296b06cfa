"""Takes the steps of a trace on an implementation, and records the lines that it runs.

To learn which line changes which field, the session is asked for its state between the lines.
"""

from __future__ import annotations

import asyncio
import dis
import inspect
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import partial
from types import CodeType, FrameType
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

from quorate.language.instance import Instance
from quorate.language.values.labels import Label
from quorate.traces.differences import state_differences
from quorate.traces.partial_states import Named
from quorate.traces.statements import StatementRow
from quorate.traces.trace import Outcome, Trace

from ..adapter import AnyAdapter, background_actions
from ..event_loop.scheduler import here
from ..event_loop.servers.connections import ServerConnections
from ..event_loop.servers.recording import StatementRecorder
from .external import ExternalAdapter
from .peeking import projection_now
from .runner import Runner, RunPhase, RunStop
from .setup import SessionSetup
from .steps import BreakOff, ProposedStep, UncomparedStep
from .stops import ReplayStopped

_STEP_LIMIT = 10.0
_MOST = 100_000  # lines recorded for one step: the code may poll
_MOST_WATCHED = 500  # lines of one step after which the state is read


class LineEventKind(Enum):
    """The way in which a line was reached."""

    CALLED = auto()
    RESUMED = auto()
    RAN = auto()
    PASSED = auto()
    """No instruction of it ran. Python also says so of the last line of a block that it skips."""
    RAISED = auto()


class Mismatch(NamedTuple):
    """A value that the code has in a field and should not, or an element that it lacks there."""

    field: str
    value: str
    is_element: bool
    is_lacking: bool = False

    @property
    def variable(self) -> str:
        """The variable that has the field."""
        return self.field.partition("[")[0].partition(".")[0]


def mismatches(expected: Named, shown: Named) -> frozenset[Mismatch]:
    """The differences of two states, element by element."""
    found = set()
    for difference in state_differences(expected, shown):
        found |= {
            Mismatch(difference.field, text, difference.elements) for text in difference.right
        }
        lacking = difference.left if difference.elements or not difference.right else ()
        found |= {
            Mismatch(difference.field, text, difference.elements, is_lacking=True)
            for text in lacking
        }
    return frozenset(found)


@dataclass(eq=False)
class ExecutedLine:
    """A line that ran in the call with the number `frame`.

    `caller` is the line that made this call, or that started its task. `changes` are the mismatches
    with the state after the step that this line caused or mended.
    """

    code: CodeType
    line: int
    how: LineEventKind
    frame: int = 0
    task: int = 0
    caller: ExecutedLine | None = None
    changes: frozenset[Mismatch] = frozenset()
    starts_task: bool = False


@dataclass
class LineTrace:
    """The `visits` of each step up to the first that disagrees, and the code's state after it.

    `expected` is the spec's state there, and `before` the one from which `label` was taken. `shown`
    is empty if the adapter could not say. `has_failed` is true if the step ended in an exception.
    `start` has the lines that made the session. `is_blocked` if `project` hung between two lines,
    as when it needs a lock that the code holds there.
    """

    visits: list[list[ExecutedLine]] = field(default_factory=list)
    label: Label | None = None
    before: Named = field(default_factory=dict)
    expected: Named = field(default_factory=dict)
    shown: Named = field(default_factory=dict)
    has_failed: bool = False
    start: list[ExecutedLine] = field(default_factory=list)
    is_blocked: bool = False
    statements: tuple[StatementRow, ...] = ()
    """The requests to servers in the last of these steps."""

    @property
    def agrees(self) -> bool:
        """True if the code has followed to the end."""
        return not (self.has_failed or state_differences(self.expected, self.shown))


def trace_code_lines(
    trace: Trace,
    adapter: AnyAdapter,
    instance: Instance,
    flaws: tuple[str, ...],
    is_wanted: Callable[[CodeType], bool],
    is_watched: Callable[[Label], bool] = lambda _: False,
) -> LineTrace:
    """Follow a trace and its forbidden step, recording lines of the code that is wanted.

    In the steps that are watched, the lines come with their changes.
    """
    tracer = LineTracer(adapter, is_wanted)
    found = LineTrace(before=trace.named(0), expected=trace.named(0))
    traced = adapter if isinstance(adapter, ExternalAdapter) else tracer  # It has no lines here.
    setup = SessionSetup.of(
        instance.ir, instance.reference(), trace.meta.processes, traced, _STEP_LIMIT
    )
    outer = threading.gettrace()
    threading.settrace(tracer.entered)  # the session runs in a thread that starts below
    try:
        with Runner.threaded(setup, trace.meta.parameters, flaws) as runner:
            tracer.record(found.start)
            steps = _traced_steps(trace, runner, tracer, found, is_watched)
            conclude = partial(_conclude, runner, tracer, found)
            runner.take(found.before, steps, waits=True, before_close=conclude)
    finally:
        threading.settrace(outer)
    return found


def _traced_steps(
    trace: Trace,
    runner: Runner,
    tracer: LineTracer,
    found: LineTrace,
    is_watched: Callable[[Label], bool],
) -> Iterator[ProposedStep]:
    """Propose the steps up to the first that disagrees. Pending work counts for the last."""
    tracer.record(None)
    found.shown = runner.look()
    background = background_actions(runner.setup.adapter)
    for step in _steps(trace):
        if not found.agrees and step.label.action in background and not step.is_forbidden:
            found.expected = step.after  # The code has gone on by itself, within the last step.
            continue
        if not found.agrees:
            break
        found.label = step.label
        found.before = step.before
        found.expected = step.after
        found.shown = {}
        found.visits.append([])
        if tracer.statements is not None:
            tracer.statements.clear()
        tracer.record(found.visits[-1], step.after if is_watched(step.label) else None)
        yield step
        tracer.record(None)
        found.shown = runner.look()
    if found.label and not trace.meta.property and found.agrees:
        found.shown = {}
        tracer.record(found.visits[-1], found.expected if is_watched(found.label) else None)
    else:
        yield BreakOff()


def _conclude(runner: Runner, tracer: LineTracer, found: LineTrace, stop: RunStop | None) -> None:
    tracer.record(None)
    if stop and stop.phase is not RunPhase.START:
        found.has_failed = stop.stopped.outcome is not Outcome.UNEXPECTED_EFFECT
    is_within_step = stop and stop.phase is RunPhase.STEP
    if runner.session.has_session and not (found.shown or is_within_step):
        try:
            found.shown = runner.look()
        except ReplayStopped:
            found.has_failed = True
    found.is_blocked = runner.session.calls.stuck and tracer.is_reading
    found.statements = tracer.statements.rows() if tracer.statements else ()


def _steps(trace: Trace) -> Iterator[UncomparedStep]:
    for at, label in enumerate(trace.labels):
        yield UncomparedStep(label, trace.named(at), trace.named(at + 1))
    if trace.meta.forbidden is not None:
        last = trace.named(-1)
        yield UncomparedStep(trace.meta.forbidden, last, last, is_forbidden=True)


class LineTracer:
    """An adapter that stands for another, to know its session. `entered` is for `sys.settrace`."""

    def __init__(self, adapter: AnyAdapter, is_wanted: Callable[[CodeType], bool]) -> None:
        self.control = adapter.control
        self._adapter = adapter
        self._is_wanted = is_wanted
        self.is_reading = False
        self._step: list[ExecutedLine] | None = None
        self._session: Any = None
        self.statements: StatementRecorder | None = None
        self._servers: ServerConnections | None = None
        self._expected: Named | None = None
        self._mismatches: frozenset[Mismatch] | None = None
        self._raised: object = None
        self._frames = 0
        self._running: ExecutedLine | None = None
        self._latest: dict[int, ExecutedLine] = {}
        self._starters = WeakKeyDictionary[asyncio.Task[Any], ExecutedLine | None]()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._adapter, name)

    def start(self, parameters: Any, flaws: tuple[str, ...]) -> Any:
        """See `Adapter`."""

        async def awaited(starting: Any) -> Any:
            self._session = await starting
            return self._session

        if here.scheduler is not None:
            self._servers = here.scheduler.loop.servers
            self.statements = StatementRecorder(here.scheduler.loop, lambda: self._step is not None)
        made = self._session = self._adapter.start(parameters, flaws)
        return awaited(made) if inspect.isawaitable(made) else made

    def record(self, step: list[ExecutedLine] | None, expected: Named | None = None) -> None:
        """Add the coming lines to a list, or to none. With a state, watch what they change."""
        self._step = step
        self._expected = expected
        self._mismatches = None

    def entered(self, frame: FrameType, _event: str, _value: Any) -> Any:
        """Begin to follow a call. A comprehension or a lambda is part of the line around it."""
        code = frame.f_code
        if not self._is_wanted(code) or code.co_name.startswith("<"):
            return None
        loop = asyncio._get_running_loop()
        task = loop and asyncio.current_task(loop)
        if isinstance(call := frame.f_trace, _TracedCall):
            # A job in a thread has done its work for the line that awaited it.
            self._observe(self._running or self._latest.get(call.task))
            self._note(call, frame, LineEventKind.RESUMED)
            self._running = call.last
            return call
        self._observe(self._running)
        outer = frame.f_back
        while outer is not None and not isinstance(outer.f_trace, _TracedCall):
            outer = outer.f_back
        around: Any = outer and outer.f_trace
        starter = self._starters.get(task) if task else None
        caller = around.last if around else starter
        self._frames += 1
        number = id(task) if task else threading.get_ident()
        call = _TracedCall(self._within, self._frames, number, caller, is_outermost=not around)
        self._note(call, frame, LineEventKind.CALLED)
        return call

    def _within(self, call: _TracedCall, frame: FrameType, event: str, value: Any) -> None:
        self._observe(call.last)
        if event == "line":
            is_empty = frame.f_code.co_code[frame.f_lasti] == dis.opmap["NOP"]
            how = LineEventKind.PASSED if is_empty else LineEventKind.RAN
            call.last = self._running = self._note(call, frame, how)
            self._latest[call.task] = call.last
        elif event == "return":
            self._running = None if call.is_outermost else call.caller
        elif value[1] is not self._raised:
            self._raised = value[1]  # its callers see it too
            if not isinstance(value[1], StopIteration) and isinstance(value[1], Exception):
                self._note(call, frame, LineEventKind.RAISED)

    def _note(self, call: _TracedCall, frame: FrameType, how: LineEventKind) -> ExecutedLine:
        line = frame.f_lineno or frame.f_code.co_firstlineno
        found = ExecutedLine(
            code=frame.f_code,
            line=line,
            how=how,
            frame=call.number,
            task=call.task,
            caller=call.caller,
        )
        if (step := self._step) is not None and len(step) < _MOST:
            step.append(found)
        return found

    def _observe(self, line: ExecutedLine | None) -> None:
        """Attribute the changes since the last event to a line, and note the new tasks."""
        if here.scheduler is None and self._servers is not None and self._servers.is_used:
            return  # A driver works outside the run, where the relay would not answer `project`.
        if self._expected is None or self.is_reading or len(self._step or ()) > _MOST_WATCHED:
            return
        loop = asyncio._get_running_loop()
        for task in asyncio.all_tasks(loop) - {*self._starters} if loop else ():
            self._starters[task] = self._running
            if self._running is not None:
                self._running.starts_task = True
        self.is_reading = True
        with suppress(Exception):  # Between two lines, the state may be one that has no projection.
            now = mismatches(self._expected, projection_now(self._session))
            if line is not None and self._mismatches is not None:
                line.changes |= now ^ self._mismatches
            self._mismatches = now
        self.is_reading = False


@dataclass
class _TracedCall:
    """The trace function of a frame, which keeps it while it is suspended."""

    within: Callable[..., None]
    number: int
    task: int
    caller: ExecutedLine | None
    is_outermost: bool
    last: ExecutedLine | None = None

    def __call__(self, frame: FrameType, event: str, value: Any) -> Any:
        self.within(self, frame, event, value)
        return self
