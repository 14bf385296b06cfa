"""One run of a program under a schedule, in this process."""

from __future__ import annotations

import asyncio
import gc
import math
import os
import random
import sys
import time
from collections.abc import Awaitable, Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext, suppress
from dataclasses import dataclass, replace
from functools import cache
from typing import Any

from quorate.harness.event_loop.loop import SimulatedLoop
from quorate.harness.event_loop.schedule import (
    CANCEL,
    ZEROS,
    Schedule,
    crashing_functions,
    duration,
    mortal_functions,
)
from quorate.harness.event_loop.scheduler import (
    UNNAMED,
    AbortKind,
    AbortReason,
    Deadlocked,
    DelayChooser,
    RunAborted,
)
from quorate.harness.event_loop.threaded import native, switching, tracing
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.stalls import OVERTIME, ending_within
from quorate.traces.statements import StatementRow

from .alarm import BLOCKING, SPINS, Alarm
from .finalizers import watching_finalizers
from .strategies import MAIN_DELAY, BaselineRunSize, RandomDelayChooser
from .timeline import TimelineRecorder, TimelineRow, told

Program = Callable[[], Awaitable[Any]]
Observation = Callable[[SimulatedLoop], AbstractContextManager[object]]

_PASS = 16
"""The turns of the loop that a pass through the threads of a plain function counts as."""
_NO_RUN = BaselineRunSize(0, 0, 0, ())
_HOUR = 3600.0
_LAST_TURNS = 100_000
"""The virtual seconds and the turns that a run still gets before it counts as endless."""


@dataclass(frozen=True)
class ScheduledRun:
    """A finished run. Its `schedule` has the decisions that took effect, and `told` describes them.

    `digest` is a hash of the order and the turns of its events. `is_cut_short` if an injected
    cancellation ended the program. `refused` are the addresses that it dialled and never bound.
    """

    schedule: Schedule
    ending: AbortReason | None = None
    told: tuple[str, ...] = ()
    shape: BaselineRunSize = _NO_RUN
    digest: int = 0
    seconds: float = 0.0
    rows: tuple[TimelineRow, ...] = ()
    threads: tuple[str, ...] = ()
    refused: tuple[str, ...] = ()
    functions: frozenset[str] = frozenset()
    is_cut_short: bool = False
    sampled: frozenset[str] = frozenset()
    """The things that have decided it besides the order of its threads."""
    is_overdue: bool = False
    """True if a thread's time-out of a second or more ran out, and delays made up half of it."""
    unfollowed: tuple[str, ...] = ()
    """The writes that a crash could not lose."""
    outcome: Any = None
    """The value that the program has left in `Scheduler.outcome`."""
    processor_seconds: float = 0.0
    is_trivial: bool = False
    unreached: tuple[str, ...] = ()
    """The addresses among those `refused` at which a real server listens."""
    statements: tuple[StatementRow, ...] = ()
    has_other_waits: bool = False
    """True if the `rows` show a change of tasks that the `statements` cannot."""
    is_disconnected: bool = False
    """True if the error of a connection that a fault has broken ended the program."""
    libraries: frozenset[str] = frozenset()
    """The libraries that have run while there were several threads."""
    untried: tuple[Omission, ...] = ()
    """The other things that its crashes could not do, and the points that it has skipped."""
    has_drawn: bool = False
    """True if it has used random values."""

    @property
    def signature(self) -> str | None:
        """That of its ending, if it has not ended well."""
        return None if self.ending is None else self.ending.signature

    @property
    def course(self) -> tuple[object, ...]:
        """All that a repetition must share."""
        lines = [(row.who, row.file, row.line) for row in self.rows]
        size = (self.digest, self.shape.points)
        return self.signature, self.signature == SPINS or size, self.shape.turns, lines


class _HangDetector:
    """Ends a run that goes on for many turns after its last delay.

    With a table, the run is to be reported, so it first gets an hour and all its pending timers.
    """

    def __init__(self, loop: SimulatedLoop, turns: float, table: TimelineRecorder | None) -> None:
        self._loop = loop
        self._turns = turns
        self._table = table
        self._last_delay = self._taken = self._left = 0
        self.stride = 0.0

    def __call__(self) -> None:
        loop = self._loop
        scheduler = self._loop.scheduler
        scheduler.now += self.stride
        if loop.turns % 256:
            return
        if not loop.turns % 32_768:
            gc.collect(1)  # at a fixed turn, since finalizers are part of the run
        if self.stride:
            if loop.turns >= self._left:
                self._end()
        elif self._taken < len(scheduler.taken) or any(
            event.due > scheduler.now for event in scheduler.pending
        ):
            self._last_delay = loop.turns
            self._taken = len(scheduler.taken)
        elif loop.turns - self._last_delay > self._turns:
            loop.find_unretrieved()  # the likelier cause
            if self._table is None or scheduler.ending is not None:
                self._end()
                return
            self._table.open = False
            self._left = loop.turns + _LAST_TURNS
            far = max(loop.deadlines(), default=0) - scheduler.now
            self.stride = max(_HOUR, 2 * far) / _LAST_TURNS

    def _end(self) -> None:
        loop = self._loop
        scheduler = self._loop.scheduler
        time = duration(scheduler.now - scheduler.began)
        text = f"it has not ended after {time} of virtual time and {loop.turns:,} turns"
        scheduler.end(AbortReason(AbortKind.ENDLESS, text, "endless", tuple(loop.waiting())))


def run(
    program: Program,
    chooser: DelayChooser,
    *,
    patience: float,
    limit: float,
    traced: bool = False,
    preemptive: bool = True,
    spin: float = math.inf,
    blocking: float = BLOCKING,
    within: Observation = nullcontext,
) -> ScheduledRun:
    """Run a program as `asyncio.run` would. The process must be `intercepting`, and its own.

    `patience` is in turns, `limit` in real seconds, and `spin` and `blocking` as for `Alarm`.
    The program runs `within` a context that is made of the loop.
    """
    began = time.perf_counter()
    used = time.process_time()
    loop = SimulatedLoop(chooser)
    scheduler = loop.scheduler
    table = TimelineRecorder(loop) if traced else None
    waiting = loop.before_turn = _HangDetector(loop, patience, table)
    alarm = Alarm(loop, limit, spin, table, blocking)
    if isinstance(chooser, RandomDelayChooser):
        chooser.loop = loop
    random.seed(scheduler.seed)
    is_cut_short = False
    chance = random.getstate()
    with ending_within(limit + OVERTIME), ExitStack() as contexts, suppress(RunAborted):
        contexts.callback(os.chdir, os.getcwd())
        contexts.callback(asyncio.set_event_loop, None)
        asyncio.set_event_loop(loop)
        contexts.enter_context(watching_finalizers(loop))
        contexts.enter_context(alarm.set())
        contexts.enter_context(loop.entered())
        if table is not None:
            contexts.enter_context(table.recording())
        if preemptive:
            contexts.enter_context(_preempting(loop))
        contexts.enter_context(within(loop))
        try:
            is_cut_short = _to_the_end(loop, program)
        except Deadlocked:
            loop.stuck()
    durations = tuple(seconds for seconds in loop.durations if 0 < seconds < _HOUR)[:64]
    points = loop.threads.points
    shape = BaselineRunSize(scheduler.events, loop.timers, loop.turns, durations, points)
    has_drawn = "entropy" in vars(scheduler) or random.getstate() != chance
    is_hurried = bool(waiting.stride or alarm.hurried)
    varying = set()
    if scheduler.is_timed or loop.servers.is_used:  # Its keys and its waits may expire.
        varying.add("times")
    if has_drawn and chooser.schedule.stepwise:
        varying.add("random values")
    use = loop.server_faults.use
    ending = _judged(scheduler.ending, loop, alarm.waited_at, hurried=is_hurried)
    is_disconnected = use.is_struck and ending is not None and ending.is_disconnect
    found = ScheduledRun(
        schedule=replace(
            chooser.schedule, decisions=tuple(decision for decision, _ in scheduler.taken)
        ),
        ending=None if is_disconnected else ending,
        told=tuple(told(*taken) for taken in scheduler.taken) if traced else (),
        shape=shape._replace(operations=loop.faults.operations, servers=use),
        digest=scheduler.digest,
        seconds=time.perf_counter() - began,
        rows=tuple(table.rows) if table else (),
        threads=tuple(loop.threads.started),
        refused=tuple(filter(None, loop.network.refused.values())),
        functions=frozenset(loop.faults.met),
        is_cut_short=is_cut_short,
        sampled=frozenset(varying),
        is_overdue=2 * sum(decision.seconds for decision, _ in scheduler.taken)
        >= loop.threads.expired,
        unfollowed=tuple(loop.files.omissions()),
        untried=tuple(_untried(loop, has_returned=ending is None and not is_cut_short)),
        outcome=scheduler.outcome,
        processor_seconds=time.process_time() - used,
        is_trivial=scheduler.is_trivial,
        unreached=tuple(loop.network.unreached()),
        statements=table.statements.rows() if table else (),
        has_other_waits=table is not None and table.has_other_waits(),
        is_disconnected=is_disconnected,
        libraries=frozenset(loop.threads.libraries.met),
        has_drawn=has_drawn,
    )
    with ending_within(max(limit - found.seconds, 0) + OVERTIME):
        loop.close()
    return found


@contextmanager
def _preempting(loop: SimulatedLoop) -> Iterator[None]:
    """Let threads change at lines and native calls, and watch a plain function for a hang."""
    threads = loop.threads
    schedule = loop.scheduler.chooser.schedule
    outer = sys.gettrace()
    profile = sys.getprofile()
    detect_hang = loop.before_turn

    def count_pass() -> None:
        if threads.is_plain and detect_hang is not None:
            for _ in range(_PASS):
                loop.turns += 1
                detect_hang()

    threads.on_pass = count_pass
    threads.tracer = lambda: switching.line_tracer(sys.gettrace(), every=schedule.lines)
    if schedule.rules > 1:
        threads.profiler = cache(native.call_profiler)
    try:
        yield
    finally:
        sys.settrace(outer)
        if sys.getprofile() is not profile:
            tracing.restore_profile(profile)


def _judged(
    ending: AbortReason | None, loop: SimulatedLoop, waited_at: str, *, hurried: bool
) -> AbortReason | None:
    """An ending, unless the scheduler itself may have caused it."""
    own = AbortKind.ESCAPED, AbortKind.OUT_OF_TIME, AbortKind.ENDLESS
    if ending is None or ending.kind in own:
        return ending
    if loop.threads.blocked or waited_at:
        where = f" ({waited_at})" if waited_at else ""
        who = loop.threads.blocked or "it"
        text = f"{who} waits in native code{where}, while all other threads stand still"
        return AbortReason(AbortKind.ESCAPED, f"{text}; then {ending.text}")
    if (line := loop.databases.stale_use) and ending.exception.endswith("ProgrammingError"):
        text = f"a connection to SQLite has outlived the crash that closed it ({line})"
        return AbortReason(AbortKind.ESCAPED, f"{text}; connect in each call, or before the first")
    if loop.scheduler.has_waited_long:
        ending = replace(ending, timed_out=True)
    return None if hurried else ending  # the hurried clock fires the program's time-outs


def _to_the_end(loop: SimulatedLoop, program: Program) -> bool:
    """Run the program and wind up. Return True if an injected cancellation ended it."""
    main: Any = None
    try:
        main = asyncio.ensure_future(program(), loop=loop)
        loop.run_until_complete(main)
    except (RunAborted, Deadlocked) as stop:
        if main is None or not main.done():
            raise
        loop.raised(main.label, stop)
    except BaseException as error:  # noqa: BLE001 - whatever the program raises
        cancels = any(decision.kind == CANCEL for decision, _ in loop.scheduler.taken)
        if cancels and isinstance(error, asyncio.CancelledError):
            return True
        if not (isinstance(error, SystemExit) and not error.code):
            loop.raised(getattr(main, "label", UNNAMED).removesuffix("#1"), error, handled=True)
    if loop.scheduler.ending is None:
        loop.run_until_complete(loop.cancel_all())
        loop.find_unretrieved()
        loop.threads.find_unretrieved()
        gc.collect(0)  # a future tells of its unread exception when it is freed
        loop.note_unretrieved()
    return False


def _untried(loop: SimulatedLoop, *, has_returned: bool) -> Iterator[Omission]:
    faults = loop.scheduler.chooser.schedule.faults
    power_loss = bool(crashing_functions(faults))
    if mortal_functions(faults):
        yield from loop.databases.doubts(power_loss=power_loss)
    if power_loss and loop.files.has_written and ZEROS not in faults:
        yield OmissionKind.NO_ZEROS.of(f"the fault `{ZEROS}`")
    if loop.threads.is_main_traced and loop.threads.started:
        yield OmissionKind.BRIEF_MAIN_DELAY.of(f"{MAIN_DELAY * 1000:g} ms")
    if has_returned and loop.has_unfinished_threads():
        yield OmissionKind.UNFINISHED_THREAD.of("the function")
    if line := loop.threads.real_locks.skipped_at:
        text = f"threads are not switched at native calls while a real lock may be held ({line})"
        yield OmissionKind.THREAD_SWITCHES.of(text)
