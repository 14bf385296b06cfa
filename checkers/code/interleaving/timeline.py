"""Records a run as a table: who ran when, and up to which lines of the program."""

from __future__ import annotations

import asyncio
import linecache
import sys
import threading
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from itertools import pairwise
from traceback import walk_tb
from types import FrameType
from typing import Any, NamedTuple

from quorate.harness.event_loop.frames import (
    Line,
    await_stack,
    is_database_frame,
    library_lines,
    program_lines,
    thread_stack,
)
from quorate.harness.event_loop.loop import DeterministicTask, SimulatedLoop, task_name
from quorate.harness.event_loop.schedule import LATE, LOSS, STALL, ScheduleDecision, duration
from quorate.harness.event_loop.servers.recording import StatementRecorder
from quorate.harness.event_loop.threaded.threads import ScheduledThread
from quorate.harness.user_errors import is_own, place_in_package
from quorate.support.coverage_py.tracing import beside_coverage

_KEPT = 5000
_LIBRARY_ROWS = 3  # in one stretch


class TimelineRow(NamedTuple):
    """A line that a task or thread has reached; or, without `who`, a delay or a fault.

    `depth` counts the calls between the first row of that stretch and this one.
    """

    time: float
    who: str
    file: str
    line: int
    text: str
    depth: int = 0


def told(decision: ScheduleDecision, subject: str) -> str:
    """Describe a decision about a subject."""
    time = duration(decision.seconds) if decision.seconds else ""
    if decision.kind in (LATE, STALL):
        turns = f"{decision.turns} turn{'s' * (decision.turns > 1)}" if decision.turns else ""
        return f"{subject} {' and '.join(filter(None, (time, turns)))} late"
    if decision.kind == LOSS:
        return f"{subject}: lost"
    return f"{subject} for {time}" if time else subject


class TimelineRecorder:
    """The last rows of a run. A stretch between two waits has a row for each call that moved."""

    def __init__(self, loop: SimulatedLoop) -> None:
        self.rows: deque[TimelineRow] = deque(maxlen=_KEPT)
        self.open = True
        self._loop = loop
        self._scheduler = loop.scheduler
        self._moved: set[FrameType] = set()
        self._last: Line | None = None
        self._preemption: list[TimelineRow] = []
        self._raised: dict[str, list[Line]] = {}
        """The last traceback of each class of exception in this stretch."""
        self._task: object = None
        self._began = 0.0
        """The time at which the loop's thread last went on."""
        loop.scheduler.note = self._decided
        loop.scheduler.is_recorded = True
        loop.threads.around = self._thread
        self._main = {"callback"}
        self.statements = StatementRecorder(
            loop, lambda: self.open and not loop.scheduler.fault_free
        )

    def has_other_waits(self) -> bool:
        """True if a task or thread was overtaken in a function that has sent no statement."""
        known = self.statements.lines()
        rows = [row for row in self.rows if row.who and row.who not in self._main]
        last = {row.who: at for at, row in enumerate(rows)}
        return any(
            row.who != following.who and at < last[row.who] and (row.file, row.line) not in known
            for at, (row, following) in enumerate(pairwise(rows))
        )

    @contextmanager
    def recording(self) -> Iterator[None]:
        """Follow the callbacks of all loops in this process."""
        run = asyncio.Handle._run
        before = (sys.gettrace(), threading.gettrace())
        asyncio.Handle._run = lambda handle: self._callback(handle, run)  # type: ignore[assignment, method-assign]
        sys.settrace(beside_coverage(before[0], self._entered))
        threading.settrace(beside_coverage(before[1], self._entered))
        try:
            yield
        finally:
            asyncio.Handle._run = run  # type: ignore[method-assign]
            sys.settrace(before[0])
            threading.settrace(before[1])

    def _entered(self, frame: FrameType, *_: Any) -> Any:
        if self._loop.threads.is_peeking:  # A look at the state is no part of the run.
            return None
        return self._line if self.open and self._loop.threads.libraries.has_points(frame) else None

    def _line(self, frame: FrameType, event: str, arg: Any) -> Any:
        leaves = self._last is not None and _source(frame, frame.f_lineno).startswith(_BLOCKS)
        arrives = event == "exception" and self._last is None and arg[0] is not StopIteration
        if (arrives or (event == "line" and not leaves)) and not self._is_within_last(frame):
            self._last = frame, frame.f_lineno
        if event == "exception" and self._loop.threads.libraries.named:
            self._raised[arg[0].__name__] = [*walk_tb(arg[2])]
        if event == "line":
            self._moved.add(frame)
        return self._line

    def _is_within_last(self, frame: FrameType) -> bool:
        """True for a library's frame after a line of the program, which says more."""
        if self._last is None or is_own(frame.f_code.co_filename):
            return False
        return is_own(self._last[0].f_code.co_filename)

    def _callback(self, handle: Any, run: Callable[[Any], None]) -> None:
        task = self._task = getattr(handle._callback, "__self__", None)
        self._began = self._scheduler.now
        fault_free = self._scheduler.fault_free
        if isinstance(task, DeterministicTask) and task.is_main:
            self._main.add(task_name(task))
        run(handle)
        began = self._began
        if fault_free or (task is not None and task is self._loop.hidden):
            self._moved = set()
            self._last = None
        elif isinstance(task, asyncio.Task):
            self._stretch(began, task_name(task), await_stack(task.get_coro()))
        else:
            self._stretch(began, "callback", [])

    def _thread(self, thread: ScheduledThread, run: Callable[[], None]) -> None:
        self._loop_stops()
        began = self._scheduler.now
        name = thread.name
        run()
        who = name or thread.label
        service = self._loop.threads.service
        while service is not None and self._last and self.rows and self.rows[-1].who == who:
            self.rows.pop()  # it has only stopped for a moment that nobody used
        self._stretch(began, who, thread.stack(), is_thread=True)
        self.rows += self._preemption
        self._preemption = []
        self._began = self._scheduler.now

    def _loop_stops(self) -> None:
        """End the stretch of the loop's thread, if that blocks in the middle of a callback."""
        if self._moved:
            task = self._task
            who = task_name(task) if isinstance(task, asyncio.Task) else "callback"
            is_thread = bool(self._loop.threads.alive)
            self._stretch(self._began, who, thread_stack(sys._getframe()), is_thread=is_thread)

    def _library_lines(self, waits: list[Line]) -> list[Line]:
        """The innermost lines of a library, unless the table of statements stands for them."""
        ending = self._scheduler.ending
        lines = library_lines(self._raised.get(ending.exception, waits) if ending else waits)
        if named := [line for line in lines if self._loop.threads.libraries.is_named(line[0])]:
            return [line for line in named if line[0] in self._moved][-_LIBRARY_ROWS:]
        if self._loop.servers.is_used and any(is_database_frame(frame) for frame, _ in lines):
            return []
        return lines[-1:] if self._moved or self._preemption else []

    def _stretch(
        self, began: float, who: str, waits: list[Line], *, is_thread: bool = False
    ) -> None:
        lines = [one for one in program_lines(waits) if one[0] in self._moved]
        shown = lines or ([self._last] if self._last else [])
        if is_thread and (inner := self._library_lines(waits)):
            own = lines or program_lines(shown)
            shown = [*own, *inner]
        for depth, (frame, line) in enumerate(
            shown if self.open and not self._scheduler.fault_free else ()
        ):
            file = frame.f_code.co_filename
            text = _source(frame, line)
            self.rows.append(
                TimelineRow(began - self._scheduler.began, who, file, line, text, depth)
            )
        self._moved = set()
        self._last = None
        self._raised.clear()

    def _decided(self, decision: ScheduleDecision, subject: str) -> None:
        time = self._scheduler.now - self._scheduler.began
        row = TimelineRow(time, "", "", 0, told(decision, subject))
        self.statements.note_decision(decision, row.text)
        if self._loop.threads.running is None:
            self._loop_stops()
            self.rows.append(row)
        else:
            self._preemption.append(row)  # it follows the stretch that it ends


_BLOCKS = "with ", "async with ", "finally"  # their lines run again when the block is left


def _source(frame: FrameType, line: int) -> str:
    return linecache.getline(frame.f_code.co_filename, line or 0).strip()[:200]


def table_lines(rows: Sequence[TimelineRow], width: int, most: int = 60) -> Iterator[str]:
    """The rows as text. Of a long run, those around the delays and at the end."""
    marks = [at for at, one in enumerate(rows) if not one.who][: most // 6]
    near = {at + step for at in marks for step in range(-2, 3)}
    tail = len(rows) - max(most // 3, most - len(near))
    kept = [at for at in range(len(rows)) if at in near or at >= tail or len(rows) <= most]
    files = {one.file for one in rows if one.who}
    cells = {at: _cells(rows[at], with_file=len(files) > 1) for at in kept}
    head = "time", "task", "line"
    wide = [max(len(one[at]) for one in (head, *cells.values())) for at in range(3)]
    yield f"{head[0]:>{wide[0]}}  {head[1]:<{wide[1]}}  {head[2]}"
    for before, at in zip([-1, *kept], kept, strict=False):
        if at - before > 1:
            yield f"{'':>{wide[0]}}  ... {at - before - 1:,} more"
        time, who, where = cells[at]
        row = rows[at]
        middle = f"{who:<{wide[1]}}  {where:<{wide[2]}}  {'  ' * row.depth}" if row.who else ">> "
        text = f"{time:>{wide[0]}}  {middle}{row.text}".rstrip()
        yield text if len(text) <= width else f"{text[: width - 1]}…"


def _cells(row: TimelineRow, *, with_file: bool) -> tuple[str, str, str]:
    where = place_in_package(row.file, row.line) if with_file and row.who else str(row.line or "")
    return ("", "", where) if row.depth else (f"{row.time:.3f}", row.who[-32:], where)
