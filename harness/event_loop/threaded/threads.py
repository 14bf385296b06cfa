"""Threads under the scheduler. They are real, but only one runs at a time.

A thread runs until it blocks, and a job of an executor also stops before it begins and before it
reports to the loop. Each of these stops is an event, which can be late. A schedule can also stop a
thread at each of the points that `switching` lays.
"""

from __future__ import annotations

import _thread
import asyncio
import inspect
import logging
import math
import sys
import threading
import time
from collections.abc import Awaitable, Callable, Iterator
from concurrent.futures import Future
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from functools import partial
from typing import Any, TypeVar

from quorate.language.base.attributes import replaced
from quorate.support.coverage_py.tracing import ALREADY_RUNNING

from ...user_errors import is_foreign, is_own
from ..frames import (
    IN_PYTHON,
    Line,
    caller,
    function_name,
    innermost_line,
    is_pool_worker,
    line_and_library,
    thread_stack,
)
from ..resources import COSTLY
from ..schedule import LATE, ScheduleDecision
from ..scheduler import (
    TASK_GROUP,
    Deadlocked,
    HostDied,
    PendingEvent,
    RunAborted,
    Scheduler,
    TaskGroup,
    here,
    unscheduled,
)
from .affinity import SharedCore
from .libraries import Libraries
from .real_locks import RealLocks
from .stepwise import Contender, StepwiseOrder
from .tracing import untraced

THREAD_PREFIX = "thread "
"""Begins the name of a thread that the program starts. Saved schedules have such names."""
T = TypeVar("T")

_start = threading.Thread.start
_join = threading.Thread.join
_clock = time.monotonic
_BLOCKED = 0.9  # seconds
_UNWINDING = 1.0  # seconds for each thread to end, once one has blocked
_SLICE = 10_000  # points after which a thread gives way by itself, since it may spin for another
_LAST_POINTS = 200  # after the end of a run; until then a thread may still release its locks
_SWALLOWED_EXITS = 50  # after which a thread is taken to loop around a bare `except`
_GENEROUS = 0.99  # seconds of a time-out that only guards against a hang
_IMPORTS = vars(sys.modules["_frozen_importlib"])["_module_locks"]


class _CurrentThread(threading.local):
    threads: ThreadScheduler
    thread: ScheduledThread | None = None
    after_yield: tuple[object, ...] = ()
    """The code of a generator that has yielded, and of its caller, until they have had a point."""


local = _CurrentThread()
"""The threads of this thread's run, and this one among them unless it runs the loop."""


@dataclass
class ThreadedService:
    """The threads of a session with `threaded = True`. Their time-outs are timers of the `loop`."""

    loop: asyncio.AbstractEventLoop
    takes_steps: bool = True
    """False if the adapter's plain methods stay on the loop, and only the code's threads count."""
    atomic: tuple[str, ...] = ()
    """The prefixes of the session's own functions, whose lines are no points."""
    at_moment: Callable[[ScheduledThread], None] | None = None
    """Stops a thread at its points, while the moments of a step are counted."""
    profile: Any = None
    """The profile function of all threads."""
    holders: dict[Any, ScheduledThread | None] = field(default_factory=dict)
    """The thread that has last taken each lock."""


class PoolJob:
    """A job that the task or thread named `owner` has given to a pool."""

    def __init__(self, owner: str, host: TaskGroup | None, *, is_in_order: bool = False) -> None:
        self.owner = owner
        self.host = host
        self.may_begin = True
        self.is_in_order = is_in_order
        """True if its pool has one thread, so that jobs end in the order of their coming."""
        self.is_killed = False
        """True once its host has crashed. It is unwound where it would go on from a wait."""
        self.is_unwound = False
        """True if it is killed, and then is preempted no more."""
        self.must_wake = False
        """True if its present or next wait is to end at once."""


def _take_no_time() -> None:
    """Has a name, so that the reduction of orders can know that it touches nothing."""


class ThreadScheduler:
    """The threads of a run. `started` has the lines at which the program began its own."""

    def __init__(self, scheduler: Scheduler, raised: Callable[[str, BaseException], None]) -> None:
        self.scheduler = scheduler
        self.raised = raised
        self.alive: dict[threading.Thread, ScheduledThread] = {}
        self.jobs: dict[Future[Any], PoolJob] = {}
        self.unheeded: dict[Future[Any], tuple[str, TaskGroup | None]] = {}
        """The jobs, with name and group, that may fail and that nobody has asked for a result."""
        self.started: dict[str, None] = {}
        self.running: ScheduledThread | None = None
        self.pooling = self.ended = False
        self.hook = threading.excepthook
        self.blocked = ""
        """A thread that has waited in real time, as for the lock of a database."""
        self.preempted = 0
        """The number of threads that stand at a point. They may hold locks of other systems."""
        self.left_behind: list[ScheduledThread] = []
        """The threads that have not given control back."""
        self.patience = -1.0
        """The real seconds after which a thread that runs is left behind; -1 for no limit."""
        self.around: Callable[[ScheduledThread, Callable[[], None]], None] = lambda _, run: run()
        """Wraps each stretch that a thread runs."""
        self.on_pass: Callable[[], None] = lambda: None
        """Is called again and again while the loop's thread blocks."""
        self.on_work: Callable[[], None] = _take_no_time
        """Is called as a thread starts, wakes or syncs a file, and around a job. It may stop."""
        self.tracer: Callable[[], Any] | None = None
        """Makes the trace function that lays points at the lines of this thread. Without it, there
        are no points."""
        self.profiler: Callable[[Any], Any] | None = None
        """Extends a profile function by points around native calls."""
        self.libraries = Libraries(scheduler.chooser.schedule.libraries)
        self.real_locks = RealLocks()
        self.core = SharedCore()
        is_stepwise = scheduler.chooser.schedule.stepwise
        self.stepwise = StepwiseOrder(scheduler, self.alive.values()) if is_stepwise else None
        self.points = self.streak = 0
        """The number of points so far, and since threads last changed."""
        self.expired = math.inf
        """The shortest generous time-out that has run out."""
        self.is_plain = False
        """True while the loop's thread runs a plain function."""
        self.deadlock: tuple[str, ...] = ()
        """The lines of all threads when that function was found to wait for ever."""
        self.service: ThreadedService | None = None
        self.locked_at: dict[int, int] = {}
        """By the `id` of a driver's lock, the length of the servers' log when it was taken."""
        self.is_main_waiting = False
        self.is_peeking = False
        self.is_main_traced = False
        self._imports = len(_IMPORTS)

    @property
    def is_importing(self) -> bool:
        """True in the middle of an import, whose lock is a real one."""
        return len(_IMPORTS) > self._imports

    def peeking(self) -> AbstractContextManager[None]:
        """Read the state in the middle of a step. Nothing may wait then."""
        return replaced(self, "is_peeking", True)

    def point(self, *, is_moment: bool = True) -> None:
        """Let others run first, if the schedule says so. No import is ever interrupted.

        A point that `is_moment` is also one at which a service's step can be overtaken or struck.
        """
        scheduler = self.scheduler
        thread = local.thread
        service = self.service
        if self.is_peeking:
            return
        self.streak += 1
        if scheduler.ending is not None and (self.ended or thread is None):
            if self.streak > _LAST_POINTS:
                self.streak = 0
                raise RunAborted if thread is None else SystemExit
        elif thread is not None and thread.job is not None and thread.job.is_unwound:
            if self.streak > _SLICE:  # It spins, and so never comes to a wait.
                self.streak = 0
                raise HostDied
        elif self.tracer and self.alive and not self.is_importing:
            self.preempted += 1
            try:
                if service and service.at_moment and thread and is_moment:
                    service.at_moment(thread)
                elif not scheduler.fault_free:
                    self.points += 1
                    self._give_way(thread)
            except (SystemExit, RunAborted):
                pass  # A lock may be about to be released.
            finally:
                self.preempted -= 1

    def _give_way(self, thread: ScheduledThread | None) -> None:
        scheduler = self.scheduler
        stepwise = self.stepwise
        if stepwise is not None:
            if stepwise.is_preempted(thread or stepwise.main):
                stepwise.run_others(None) if thread is None else thread.stop()
            return
        who = Contender.label if thread is None else thread.label
        key = scheduler.numbered(f"{who} point ")
        if (decision := scheduler.chooser.point(key, thread is None)) is not None:
            line = caller(with_library=True)
            scheduler.take(decision, f"{who} is preempted ({line}), and goes on")
        elif self.streak > _SLICE:
            late = min((event.due for event in scheduler.pending), default=0) - scheduler.now
            decision = ScheduleDecision(key, LATE, max(late, 0.001))
        else:
            return
        due = scheduler.now + decision.seconds
        self.streak = 0
        event = PendingEvent(key, actor(), "", lambda: None, due=due, turns=decision.turns)
        scheduler.pending.append(event)
        if thread is None:
            wait(scheduler, lambda: event not in scheduler.pending, None)
        else:
            event.action = thread.resume
            event.group = thread.group
            thread.stop()

    def trace_lines(self) -> None:
        """Lay points at the lines of the functions that this thread calls from now on."""
        if self.tracer is not None:
            sys.settrace(self.tracer())

    def trace_main(self) -> None:
        """Lay points at the lines of the loop's thread, also in the functions that it is in."""
        if self.tracer is not None and not self.is_main_traced:
            self.is_main_traced = True
            entered = self.tracer()
            for frame, _ in thread_stack(sys._getframe()):
                frame.f_trace = entered(frame, "call", ALREADY_RUNNING)
            sys.settrace(entered)
            if self.profiler is not None and self.service is None:
                sys.setprofile(self.profiler(sys.getprofile()))

    def waiting(self) -> list[str]:
        """Describe the threads that are in the middle of something."""
        busy = (thread for thread in self.alive.values() if thread.name and not thread.is_held)
        busy = (thread for thread in busy if not is_pool_worker(thread.stack()))
        line = caller(with_library=True) if self.is_plain and self.is_main_waiting else IN_PYTHON
        main = [f"{Contender.label} ({line})"] if line != IN_PYTHON else []
        return [*main, *(f"{thread.name} ({line_and_library(thread.stack())})" for thread in busy)]

    def remaining(self, *, with_daemons: bool = False) -> Iterator[ScheduledThread]:
        """The threads of the hosts that still run, with the idle workers of pools."""
        alive = (x for x in self.alive.values() if with_daemons or not x.real.daemon)
        return (x for x in alive if not (x.group and (x.group.held or x.group.dead)))

    def jobs_that_end(self) -> list[Future[Any]]:
        """The unfinished jobs, but for those whose threads a crash may have stopped for good."""
        jobs = (entry for entry in self.jobs.items() if not entry[0].done())
        return [future for future, job in jobs if not (job.is_killed and self.service)]

    def find_unretrieved(self, kinds: tuple[type[BaseException], ...] = (BaseException,)) -> None:
        """Report the exceptions of jobs that nobody has asked for. Python drops them silently."""
        for future, (name, group) in [*self.unheeded.items()]:
            if isinstance(future._exception, kinds) and not (group and (group.dead or group.held)):
                del self.unheeded[future]
                self.scheduler.loop.stored.note_heeded(future)
                self.raised(name, future._exception)

    def end(self) -> None:
        """Unwind the threads that are left.

        One that does not yield comes last, since it may wait for a lock that another one holds.
        """
        self.ended = True
        log = logging.getLogger("concurrent.futures")
        with replaced(log, "disabled", True):  # a pool would report its unwound threads
            while (thread := self._next_to_unwind()) is not None:
                thread.resume()
            for thread in self.left_behind:
                thread.await_end()

    def _next_to_unwind(self) -> ScheduledThread | None:
        if self.running is not None:
            self.left_behind.append(self.running)
            self.running = None
        others = (thread for thread in self.alive.values() if thread not in self.left_behind)
        return next(others, None)


class ScheduledThread(Contender):
    """A scheduled thread. A thread of a pool has a `name` only while it has a job."""

    def __init__(self, threads: ThreadScheduler, real: threading.Thread, name: str) -> None:
        self.threads = threads
        self.real = real
        self.name = name
        self.actor = name
        self.is_pooled = not name
        """True for a worker of a pool, which runs only the jobs that it is given."""
        self.label = name or threads.scheduler.numbered("pool thread#")
        self.group: TaskGroup | None = current_group() if name else None
        self._go = _thread.allocate_lock()
        self._back = _thread.allocate_lock()
        self._done = False
        self._go.acquire()
        self._back.acquire()
        self.is_held = False
        """True if it stands still until the run ends."""
        self.started_at = "", 0
        """The program's file and line that have submitted its job."""
        self.job: PoolJob | None = None
        """The job whose function it is in."""
        self.task: object = None
        """The task for which it calls a session."""
        self.errand: Callable[[], None] | None = None
        """Is called in this thread by the next `resume`, in place of going on. It cannot wait."""
        self.woken_early = 0.0
        """The seconds by which its time-outs have come early, since the clock was to stay."""
        self._exits = 0
        self._is_unwound = False
        self._is_away = False
        """True from its turn until it has given control back."""

    def run(self, body: Callable[[], None]) -> None:
        """The life of the thread."""
        self._go.acquire()
        local.threads = self.threads  # first, since a finaliser may run between the two
        here.scheduler = self.threads.scheduler
        local.thread = self
        try:
            if not self.threads.ended:
                self.threads.trace_lines()
                self._profile()
                self.threads.on_work()
                body()
        except BaseException as error:  # noqa: BLE001 - Python would only print it
            hook: Any = threading.excepthook
            file = getattr(getattr(hook, "__code__", None), "co_filename", "<")
            exits = isinstance(error, SystemExit)
            is_ended = exits and (self._is_unwound or self.threads.scheduler.ending is not None)
            if is_ended or (self.group is not None and self.group.dead):
                return  # it was unwound
            is_handled = exits or hook is not self.threads.hook or is_own(file)
            if not is_handled:
                self.threads.raised(self.name or "a thread", error)
            if is_handled or self.threads.scheduler.ending is None:  # pytest has a hook
                hook(threading.ExceptHookArgs((type(error), error, error.__traceback__, self.real)))
        finally:
            here.scheduler = None
            self._done = True
            self._back.release()

    def resume(self) -> None:
        """Let it run until it stops again. Called by the loop's thread."""
        if self._done or (self.is_held and not self.threads.ended):
            return
        if self.threads.running is not None:  # the time limit has left that one running
            raise RunAborted
        self.threads.running = self
        self.threads.streak = 0
        self.threads.around(self, self._switch)
        if self._is_away:
            return
        if self._done:
            with unscheduled():
                _join(self.real)
            del self.threads.alive[self.real]
        self.threads.running = None
        self.threads.streak = 0

    def _switch(self) -> None:
        name = self.name
        began = _clock()
        used = time.process_time()
        self._is_away = True
        self.threads.core.share_with(self.real.native_id or 0)
        self._go.release()
        patience = _UNWINDING if self.threads.left_behind else self.threads.patience
        self._is_away = not self._back.acquire(timeout=patience)
        if _clock() - began > _BLOCKED and time.process_time() - used < _BLOCKED / 50:
            self.threads.blocked = name

    def await_end(self) -> None:
        """Give a thread that was left behind a last chance to come back, and unwind it."""
        is_back = not self._is_away or self._back.acquire(timeout=_UNWINDING)
        if is_back and not self._done:
            self._switch()
        if self._done:
            with unscheduled():
                _join(self.real)
            self.threads.alive.pop(self.real, None)

    def stop(self) -> None:
        """Give control back until `resume`. Called by the thread itself."""
        if not (self.threads.ended or self._is_unwound):
            self._back.release()
            self._go.acquire()
            while self.errand is not None:
                self.errand()
                self.errand = None
                self._back.release()
                self._go.acquire()
            self._profile()
        if self.threads.ended or self._is_unwound:
            self._exits += 1
            if self._exits > _SWALLOWED_EXITS:
                _exit_from_handler()
            raise SystemExit
        if self.job is not None and self.job.is_killed and not _is_restoring_lock():
            raise HostDied

    def stack(self) -> list[Line]:
        """The lines at which it stands, outermost first."""
        return thread_stack(sys._current_frames().get(self.real.ident or 0))

    def holds(self, lock: object) -> bool:
        """True if it still has a lock that it has taken last. A condition waits for its own one."""
        awaited = getattr(getattr(self.until, "__self__", None), "_real", None)
        return not (self._done or lock is awaited or _is_unlocked(lock))

    def _profile(self) -> None:
        service = self.threads.service
        of_all = threading.getprofile()
        if service is not None:
            sys.setprofile(service.profile or of_all)
        elif self.threads.profiler is not None:
            if (profile := self.threads.profiler(of_all)) is not sys.getprofile():
                sys.setprofile(profile)
        elif of_all is not None:
            sys.setprofile(of_all)

    def unwind(self) -> None:
        """End it by an exception where it waits. Called by the loop's thread."""
        self._is_unwound = True
        self.resume()

    def later(self, doing: str, *, acts: bool = True) -> None:
        """Have it resumed by an event. An idle thread of a pool needs none.

        It is held with its group only if it `acts` then, rather than report to the loop.
        """
        scheduler = self.threads.scheduler
        if self.name:
            key = scheduler.numbered(f"{self.name} step ")
            text = f"{self.name} {doing}"
            group = self.group if acts else None
            scheduler.issue(PendingEvent(key, self.actor, text, self.resume, group=group))
        else:
            self.resume()

    def pause(self, doing: str, *, acts: bool = True) -> None:
        """Let others run first."""
        if self.threads.stepwise is not None:
            self.threads.point()
        elif self.name and self.errand is None:
            self.later(doing, acts=acts)
            self.stop()

    def watch(self, until: Callable[[], object], deadline: float) -> None:
        """Have it resumed once a condition holds, or at a deadline."""
        threads = self.threads
        scheduler = self.threads.scheduler
        timer = None
        self.until = until
        self.deadline = deadline
        if threads.stepwise is not None:
            return
        if threads.service is not None and deadline < math.inf:
            timer = threads.service.loop.call_at(deadline, int)

        def is_late() -> bool:
            holder = scheduler.loop.held_timers
            return holder is not None and holder.holds(timer)

        def due() -> float:
            return deadline if timer is None else timer.when()  # The run may have moved it.

        def is_due() -> bool:
            return scheduler.now >= due() and not is_late()

        def poll() -> float:
            if self.job is not None and self.job.must_wake:
                self.job.must_wake = False
            elif not (self._done or self.is_held or is_due() or until()):
                is_polled = timer is None or (threads.is_main_waiting and not is_late())
                return due() if is_polled else math.inf
            if timer is not None:
                timer.cancel()
            del scheduler.watches[poll]
            self.later("goes on")
            return scheduler.now

        scheduler.watches[poll] = None


def _exit_from_handler() -> None:
    """Raise SystemExit again at the program's next line, which is in the handler that caught it."""

    def trace(_: object, event: str, __: object) -> Any:
        if event == "line":
            raise SystemExit
        return trace

    for frame, _ in thread_stack(sys._getframe(1)):
        if is_foreign(frame.f_code.co_filename):
            frame.f_trace = trace
    sys.settrace(lambda *_: None)


def standing_line(real: threading.Thread) -> str:
    """The program's line in which a thread stands, or the one that it has let run; else empty."""
    frame = sys._current_frames().get(real.ident or 0)
    stack = thread_stack(frame)
    if frame is not None and frame.f_code is ScheduledThread._switch.__code__:
        stack = frame.f_locals["self"].stack()
    line = innermost_line(stack)
    return "" if line == IN_PYTHON else line


def wait(scheduler: Scheduler, until: Callable[[], object], timeout: float | None) -> bool:
    """Block this thread, while all else goes on but the loop if it is this thread's."""
    deadline = math.inf if timeout is None else scheduler.now + timeout
    thread = local.thread
    threads = local.threads
    passed = False
    if scheduler.on_poll is not None:
        scheduler.on_poll(deadline - scheduler.now)
    if (host := _mortal_host()) is not None and host.before_wait is not None and not until():
        host.before_wait(f"as it waits ({caller()})")
        until = partial(_has_come_or_died, until, host)
    while not until():
        scheduler.is_timed |= deadline < math.inf
        if scheduler.now >= deadline:
            return False
        if threads.is_peeking:
            raise BlockingIOError
        if thread is not None:
            if thread.errand is not None:
                raise BlockingIOError
            thread.watch(until, deadline)
            early = thread.woken_early
            thread.stop()
            deadline -= thread.woken_early - early
            if timeout is not None and scheduler.loop.held_timers is not None and until():
                scheduler.loop.held_timers.note_met(until)
            continue
        threads.is_main_waiting = True
        try:
            _pass(threads, until, deadline, is_first=not passed)
        except Deadlocked as error:
            if threads.is_plain:  # at once: on its way out it releases locks
                threads.deadlock = tuple(threads.waiting())
                threads.raised("", error)
            raise
        finally:
            threads.is_main_waiting = False
        passed = True
    if host is not None and host.dead:
        raise HostDied
    return True


@untraced
def _pass(
    threads: ThreadScheduler, until: Callable[[], object], deadline: float, *, is_first: bool
) -> None:
    """Let all else go on once, while the loop's thread waits."""
    if threads.stepwise is not None:
        threads.stepwise.run_others(until, deadline)
    elif not is_first:
        threads.on_pass()
        threads.scheduler.advance(deadline)
    threads.scheduler.complete()


def _mortal_host() -> TaskGroup | None:
    """The plain host that runs, unless a condition is taking back a lock that it must hold."""
    group = current_group()
    thread = local.thread
    if group is None or group.before_wait is None or (thread is not None and not thread.name):
        return None
    return None if _is_restoring_lock() else group


def _is_restoring_lock() -> bool:
    callers = {frame.f_code.co_name for frame, _ in thread_stack(sys._getframe(1))[-8:]}
    return not callers.isdisjoint(("_acquire_restore", "_restore"))


def _has_come_or_died(until: Callable[[], object], host: TaskGroup) -> object:
    return host.dead or until()


def _wait_for(scheduler: Scheduler, until: Callable[[], object], timeout: float | None) -> bool:
    """`wait` for another thread, with a time-out of the program."""
    has_come = wait(scheduler, until, timeout)
    if not has_come and timeout is not None and timeout >= _GENEROUS:
        local.threads.expired = min(local.threads.expired, timeout)
    return has_come


def call_plain(function: Callable[[], T]) -> T:
    """Call a plain function from a coroutine of a run, as if there were no loop."""
    threads = local.threads
    loop = asyncio.get_running_loop()
    before = threads.is_plain
    threads.is_plain = True
    task: Any = asyncio.current_task()
    asyncio.tasks._leave_task(loop, task)  # from Python 3.14, a thread has one for all its loops
    asyncio._set_running_loop(None)
    try:
        return function()
    finally:
        asyncio._set_running_loop(loop)
        asyncio.tasks._enter_task(loop, task)
        threads.is_plain = before


def join_remaining() -> None:
    """Wait for the threads that are no daemons, and for all jobs, as Python does when it exits."""
    threads = local.threads

    def have_ended() -> bool:
        is_busy = any(thread.name for thread in threads.remaining())
        return not is_busy and all(job.done() for job in threads.jobs)

    call_plain(lambda: wait(threads.scheduler, have_ended, None))


def as_program(function: Callable[[], Any]) -> Callable[[], Awaitable[Any]]:
    """An async function that runs a plain one as the whole program. An async one stays."""
    if inspect.iscoroutinefunction(inspect.unwrap(function)):
        return function

    async def program() -> None:
        if inspect.isawaitable(result := call_plain(function)):
            await result
        else:
            join_remaining()

    program.__qualname__ = getattr(function, "__qualname__", "main")
    return program


def actor() -> str:
    """The name of the task or thread that runs."""
    if local.thread is not None:
        return local.thread.actor
    try:
        return getattr(asyncio.current_task(), "label", "callback")
    except RuntimeError:  # the loop stands still
        return "main" if local.threads.is_plain else "callback"


def current_group() -> TaskGroup | None:
    """The group of the task or thread that runs."""
    return TASK_GROUP.get() if local.thread is None else local.thread.group


async def in_thread(function: Callable[[], T]) -> T:
    """Call a function in a thread of the running task. If that is cancelled, it is unwound."""
    threads = local.threads
    future = asyncio.get_running_loop().create_future()

    def work() -> None:
        try:
            future.set_result(function())
        except Exception as error:  # noqa: BLE001 - the task raises it
            future.set_exception(error)

    name = threads.scheduler.numbered(f"{actor()} thread ")
    thread = ScheduledThread(threads, threading.Thread(target=work, daemon=True), name)
    thread.task = asyncio.current_task()
    _begin(thread)
    try:
        return await future  # type: ignore[no-any-return]
    except asyncio.CancelledError:
        thread.unwind()
        raise


def start(scheduler: Scheduler, real: threading.Thread) -> None:
    """`Thread.start`."""
    threads = local.threads
    name = ""
    COSTLY.note()
    if not threads.pooling:
        target = getattr(real, "_target", None) or type(real)
        name = function_name(getattr(target, "__qualname__", "thread"))
        name = scheduler.numbered(f"{THREAD_PREFIX}{name}#")
        if threads.service is None and (line := caller()) != IN_PYTHON:
            threads.started[line] = None
        if hasattr(real, "_target"):
            vars(real)["_target"] = scheduler.faults.hosted_call(real._target)
    is_plain = threads.is_plain and asyncio._get_running_loop() is None
    is_asked = scheduler.chooser.schedule.lines or threads.libraries.named
    _begin(ScheduledThread(threads, real, name))
    if local.thread is None and (is_plain or threads.stepwise or is_asked):
        threads.trace_main()  # for coroutines, it would slow down every run


def _begin(thread: ScheduledThread) -> None:
    real = thread.real
    body = thread.real.run
    real.run = lambda: thread.run(body)  # type: ignore[method-assign]
    with unscheduled():
        _start(real)
    thread.threads.alive[real] = thread
    thread.watch(lambda: True, math.inf)


def join(scheduler: Scheduler, real: threading.Thread, timeout: float | None = None) -> None:
    """`Thread.join`."""
    if real is threading.current_thread():
        _join(real)  # it raises
    elif real in (alive := local.threads.alive):
        _wait_for(scheduler, lambda: real not in alive, timeout)
    elif real.is_alive():
        scheduler.escape("it waits for a thread that began before the run")
    else:
        _join(real)


def _is_unlocked(real: object) -> bool:
    return "<unlocked" in repr(real)  # an RLock has no other way to tell


class SimulatedLock:
    """`threading.Lock`, which waits in virtual time within a run. It may wrap an older lock."""

    def __init__(self, real: Any = None) -> None:
        self._real: Any = real or _thread.allocate_lock()

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        """Take the lock."""
        real = self._real
        scheduler = here.scheduler
        if scheduler is None or (timeout != -1 and (timeout < 0 or not blocking)):  # it raises
            return bool(real.acquire(blocking, timeout))
        if scheduler.on_poll is not None:
            scheduler.on_poll(None)
        deadline = math.inf if timeout < 0 else scheduler.now + timeout
        while not real.acquire(False):
            if not (blocking and _wait_for(scheduler, self._is_free, deadline - scheduler.now)):
                return False
            local.threads.on_work()
        if (service := local.threads.service) is not None:
            service.holders[real] = local.thread
        return True

    __enter__ = acquire

    def release(self) -> None:
        """Give the lock back."""
        self._real.release()

    def __exit__(self, *_: object) -> None:
        self._real.release()

    def locked(self) -> bool:
        """True if a thread holds it."""
        return not self._is_free()

    def _is_free(self) -> bool:
        return _is_unlocked(self._real)

    def _restore(self, state: Any) -> None:
        """`_acquire_restore` of an RLock, by which a condition takes it back."""
        if here.scheduler is not None:
            wait(here.scheduler, self._is_free, None)
        self._real._acquire_restore(state)

    def __getattr__(self, name: str) -> Any:
        found = getattr(object.__getattribute__(self, "_real"), name)
        return self._restore if name == "_acquire_restore" else found
