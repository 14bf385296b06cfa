"""The moments within a step at which something else can happen: both ends of each await.

In a threaded service, so are the points of its threads. Code on a real server has a moment before
each request and after each commit. These are counted apart, and those within its drivers not at
all, since they come and go with caches.
"""

from __future__ import annotations

import asyncio
import heapq
import sys
from collections import Counter, deque
from collections.abc import Callable, Collection, Iterator
from contextvars import Context
from typing import Any, NamedTuple

from ..user_errors import is_adapters_frame, is_foreign, is_own
from .frames import Line, await_stack, is_database_frame, program_frames
from .hosts import detach, host_of, task_of
from .loop import SimulatedLoop
from .resources import Moment, Point, PointKind
from .scheduler import NEVER, SLACK, TaskGroup
from .servers.connections import RoundTrip, ServerConnection
from .threaded.threads import PoolJob, ScheduledThread, local, wait

REQUESTS = "requests"
COMMITTED = "committed requests"
"""The names under which the moments before requests, and those after commits, are counted."""
SLOW_JOBS = "awaits during slow jobs"
"""The name for the moments of a run in which the loop overtakes the jobs of pools."""
_SLOWEST = 0.05  # seconds from the start of a step, in which its timers overtake slow jobs
_INSTANT = 5 * SLACK


class TripStop(NamedTuple):
    """A round trip of a task or thread of a `host`, which stands at a gate."""

    trip: RoundTrip
    user: Any
    host: TaskGroup | None
    point: Point
    gate: TaskGroup


class StepMoments:
    """Counts the moments of a step from 1, and tells of each while no task runs.

    A moment is one at which a task has just reached an await, or is about to go on from one. It
    `is_within_turn` if it lies between two tasks that go on in the same turn of the loop.
    """

    def __init__(self, loop: SimulatedLoop, tell: Callable[[Moment], None]) -> None:
        self._loop = loop
        self._tell = tell
        self._outer = loop.before_turn
        self._service = loop.threads.service
        self._around = loop.threads.around
        self._callbacks: list[asyncio.TimerHandle] = []
        self._idle = {worker: _places(worker) for worker in (*loop.tasks, *self._threads())}
        self._stopped: set[ScheduledThread] = set()
        self._timers = {id(timer): timer for timer in loop._scheduled}
        self._sockets = {*loop.network.open}
        self._woken: dict[Any, None] = {}
        self._held: dict[Any, None] = {}
        self._count = 0
        self.is_within_turn = False
        self.has_run = False
        """True if a task has run since the last moment."""
        self.others: set[object] = {asyncio.current_task()}
        """The tasks that are no part of the step."""
        self.after_work: Callable[[int], None] = lambda _: None
        """Is told the last moment's number before and after threads or timers' callbacks run."""
        self._has_taskless_work = False
        self.stop: TripStop | None = None
        """The round trip, while its moment is told of."""
        self.stops_jobs = True
        """False if only the threads of a service stop at round trips, since a crash holds those."""
        self.has_blocked_loop = False
        """True if the code has made a round trip in the loop's own thread, without a moment."""
        self._stops = deque[TripStop]()
        self._kept = deque[TripStop]()
        self._trips = Counter[str]()
        self._on_work = loop.threads.on_work
        self._older_jobs = {*loop.threads.jobs.values()}
        self._slow_until = loop.scheduler.now + _SLOWEST
        self._lagging: set[PoolJob] = set()
        self._holds_jobs = False
        self.slows_jobs = False
        """If True, jobs wait as they begin and sync, and only the ends of those waits count."""
        self.has_jobs = False
        self.has_work_beside_jobs = False
        """True if a task, a timer or another job could have overtaken a job."""

    def begin(self) -> None:
        """Start counting. The step's first task calls it."""
        self.has_run = True
        self._loop.before_turn = self._before_turn
        self._loop.servers.gate = self._gate
        if self._service is not None:
            self._service.at_moment = self._stop
        else:
            self._loop.threads.around = self._run_thread
            self._loop.threads.on_work = self._before_work

    def end(self) -> None:
        """Stop counting."""
        self._loop.before_turn = self._outer
        self._loop.threads.around = self._around
        self._loop.threads.on_work = self._on_work
        self._stopped.clear()
        self._lagging.clear()
        if self._service is not None:
            self._service.at_moment = None
        self._loop.servers.gate = None
        while self._stops:
            self._stops.pop().gate.held = False

    def _gate(
        self, connection: ServerConnection, trip: RoundTrip, *, blocks: bool
    ) -> TaskGroup | None:
        """See `Gatekeeper`. The loop's own thread cannot stand still."""
        user = connection.user
        if isinstance(user, ScheduledThread):
            can_stop = (self._service or self.stops_jobs) and not self._loop.threads.is_importing
        else:
            can_stop = not blocks
        if not can_stop:
            if not all(map(is_adapters_frame, program_frames(sys._getframe(1)))):
                self.has_blocked_loop |= not isinstance(user, ScheduledThread)
            return None
        where = f"{connection.server.name} ({trip.place})"
        point = Point(PointKind.WRITE, REQUESTS, f"before a request to {where}")
        if trip.request.commits:
            point = Point(PointKind.COMMIT, COMMITTED, f"after a commit to {where}")
        gate = TaskGroup(point.text, held=True)
        self._stops.append(TripStop(trip, user, connection.host, point, gate))
        self._woken[user] = None
        self._loop.call_soon(int, context=Context())
        return gate

    def _reach_stops(self) -> None:
        while self._stops:
            stop = self.stop = self._stops.popleft()
            stop.gate.held = False
            self._trips[stop.point.resource] += 1
            self.is_within_turn = False
            self._tell(Moment(stop.point.resource, self._trips[stop.point.resource]))
            self.stop = None

    def _keep_stop(self) -> None:
        if self.stop is not None:
            self.stop.gate.held = True
            self._kept.append(self.stop)

    def let_go(self) -> None:
        """Let go on what `preempt`, `suspend` or `hold` has kept."""
        loop = self._loop
        loop.held_tasks = set()
        loop._ready.extend(loop.held_turns)
        loop.held_turns = []
        while self._kept:
            self._kept.pop().gate.held = False

    def stop_timers(self) -> Callable[[], None]:
        """Stop the step's timers, such as a driver's time-out. The result lets them run on."""
        scheduler = self._loop.scheduler
        left = [(timer, timer.when() - scheduler.now) for timer in list[Any](self._new_timers())]

        def run_after(pause: float) -> None:
            for timer, seconds in left:
                timer._when = scheduler.now + pause + seconds
            heapq.heapify(self._loop._scheduled)

        run_after(2 * NEVER)
        return lambda: run_after(0)

    async def alternate(self, most: int) -> None:
        """After `end`, let so many round trips pass one at a time, in the order of their coming."""
        self._loop.servers.gate = self._gate
        self._stops += self._kept
        last = None
        for _ in range(most):
            await self._loop.idle()
            if not self._stops:
                break
            others = (stop for stop in self._stops if stop.user is not last)
            stop = next(others, self._stops[0])  # The requests of a pipeline come all at once.
            self._stops.remove(stop)
            stop.gate.held = False
            last = stop.user
        self.end()

    def _threads(self) -> list[ScheduledThread]:
        threads = self._loop.threads.alive.values()
        return [x for x in threads if not x.is_held and (self._service or _is_hosts_own(x))]

    def _run_thread(self, thread: ScheduledThread, run: Callable[[], None]) -> None:
        """Let a moment follow each time that a declared host's thread has run until it waits."""
        self._around(thread, run)
        self.after_work(self._count)
        if _is_hosts_own(thread):
            self.has_run = True
            self._loop.call_soon(int, context=Context())

    def _before_work(self) -> None:
        """Let the step's other work go first if jobs are slow. Otherwise a job always wins."""
        loop = self._loop
        job = local.thread.job if local.thread else None
        if job is None or loop.threads.is_main_waiting:
            return
        times = (timer.when() for timer in self._new_timers() if not timer.cancelled())
        soon = [when - loop.scheduler.now for when in times if when < self._slow_until]
        jobs = loop.threads.jobs.items()
        unfinished = [other for future, other in jobs if future._state in ("PENDING", "RUNNING")]
        later = len(unfinished) - unfinished.index(job) - 1
        self.has_jobs = True
        self.has_work_beside_jobs |= bool(loop._ready or soon or later)
        if self.slows_jobs:
            self._lag(job, max([0, *soon]) + _INSTANT * (1 + later))

    def _lag(self, job: PoolJob, seconds: float) -> None:
        """Keep a job's thread for some time, and then for a moment."""
        scheduler = self._loop.scheduler
        wait(scheduler, lambda: False, seconds)
        if self._loop.before_turn == self._before_turn:
            self._lagging.add(job)
            self.has_run = True
            asyncio.BaseEventLoop.call_soon_threadsafe(self._loop, int, context=Context())

        def may_go_on() -> bool:
            is_kept = job in self._lagging or self._holds_jobs
            return not is_kept or self._loop.threads.is_main_waiting

        wait(scheduler, may_go_on, None)

    def _has_callback_run(self) -> bool:
        """True if a declared host's timer has called its code since the last turn."""
        has_run = any(not (x._scheduled or x.cancelled()) for x in list[Any](self._callbacks))
        timers = list[Any](self._loop._scheduled) if self._loop.hosts.lives else ()
        self._callbacks = [x for x in timers if host_of(x) is not None and not is_sleep(x)]
        return has_run

    def _new_timers(self) -> list[asyncio.TimerHandle]:
        """The timers that have been set since the step began."""
        return [timer for timer in self._loop._scheduled if id(timer) not in self._timers]

    def have_hosts_timers(self) -> bool:
        """True if a declared host that is alive has set a timer since the step began."""
        timers = self._new_timers()
        return any(not timer.cancelled() and host_of(timer) is not None for timer in timers)

    def _stop(self, thread: ScheduledThread) -> None:
        """Stop a thread until the next turn, unless the loop's thread needs it to go on."""
        loop = self._loop
        stopped = self._stopped
        if loop.servers.is_used and _is_in_library(sys._getframe(1)):
            return
        self.has_run = True
        stopped.add(thread)
        self._woken[thread] = None
        loop.call_soon(int)
        wait(loop.scheduler, lambda: thread not in stopped or loop.threads.is_main_waiting, None)

    @property
    def stopped(self) -> Collection[ScheduledThread]:
        """The threads that stand at a point, while a moment is told of."""
        return self._stopped

    def preempt(self) -> None:
        """Keep the threads that have stopped at this moment there, until nothing else can run.

        A round trip is kept until `let_go`.
        """
        self._keep_stop()
        stopped = self._stopped
        self._stopped = set()
        if stopped:
            self._loop.idle().add_done_callback(lambda _: stopped.clear())

    def suspend(self) -> bool:
        """Until `let_go`, keep the working tasks whose wait could last longer. True if any does."""
        self._loop.held_tasks = set(filter(self._waits_outside, self.working()))
        return bool(self._loop.held_tasks)

    def _waits_outside(self, task: Any) -> bool:
        """True in a sleep or for a job. Otherwise asyncio fixes the order in which tasks go on."""
        awaited = getattr(task, "_fut_waiter", None)
        if awaited is None or awaited.done():
            return False
        if any(is_sleep(x) and x._args[0] is awaited for x in list[Any](self._loop._scheduled)):
            return True
        callbacks = (getattr(each, "__qualname__", "") for each, _ in awaited._callbacks or ())
        is_for_job = any(name.startswith("_chain_future") for name in callbacks)
        return is_for_job and not any(job.is_in_order for job in self._loop.threads.jobs.values())

    def _before_turn(self) -> None:
        if self._outer is not None:
            self._outer()
        self._report_work()
        if self._stops:
            self._reach_stops()
            if self._loop.before_turn != self._before_turn:
                return
        due = dict.fromkeys(self._due())
        self._woken |= due
        self.has_run |= self._has_callback_run()
        if due or self.has_run:
            self._reach(is_within_turn=False)
            self.has_run = bool(due)
        self._stopped.clear()
        self._lagging.clear()
        ready = self._loop._ready
        turns = [at for at, handle in enumerate(ready) if task_of(handle) in due]
        for at in reversed(turns[1:]):
            ready.insert(at, asyncio.Handle(self._within_turn, (), self._loop))

    def _report_work(self) -> None:
        had_work = self._has_taskless_work
        timers = self._new_timers()
        self._has_taskless_work = bool(self._loop.threads.alive) or not all(map(is_sleep, timers))
        if had_work or self._has_taskless_work:
            self.after_work(self._count)

    def _within_turn(self) -> None:
        if self._loop.before_turn == self._before_turn:
            self._reach(is_within_turn=True)

    def _reach(self, *, is_within_turn: bool) -> None:
        if self._loop.servers.is_used and not self._stopped and self._is_in_drivers():
            return
        if self.slows_jobs and not self._lagging:
            return
        self._count = self._count + 1
        self.is_within_turn = is_within_turn
        self._tell(Moment(SLOW_JOBS if self.slows_jobs else "", self._count))

    def _is_in_drivers(self) -> bool:
        """True if the step waits for a server, and none of its tasks goes on elsewhere."""
        waiting = {x for x in self.working() if any(is_database_frame(f) for f, _ in stack_of(x))}
        return bool(waiting) and waiting.issuperset(self._due())

    def _due(self) -> Iterator[Any]:
        tasks = map(task_of, self._loop._ready)
        return (task for task in tasks if task is not None and task not in self.others)

    def working(self) -> list[Any]:
        """The tasks and threads that the step has started or woken, and that are not yet done."""
        due = set(self._due())
        idle = self._idle
        alive = (task for task in self._loop.tasks if not task.done() and task not in self.others)
        woken = (thread for thread in alive if thread not in idle or thread in self._woken)
        threads = self._threads()
        due |= {
            thread
            for thread in threads
            if thread in self._stopped or (thread.until and thread.until())
        }
        if self.stop is not None:
            due.add(self.stop.user)
        return [
            worker
            for worker in (*woken, *threads)
            if worker in due or _places(worker) != idle.get(worker)
        ]

    def is_serving(self, task: Any) -> bool:
        """True for a task that is older than the step, or that a connection has started."""
        return task in self._idle or not getattr(task, "has_parent", True)

    def stacks(self) -> list[list[Line]]:
        """The lines of the program and its libraries at which each working task waits."""
        stacks = map(stack_of, self.working())
        return [
            [frame for frame in stack if is_foreign(frame[0].f_code.co_filename)]
            for stack in stacks
        ]

    def hold(self) -> None:
        """Let the working tasks wait for ever, with their locks. Their timers do not fire."""
        loop = self._loop
        working = self.working()
        tasks = [worker for worker in working if isinstance(worker, asyncio.Task)]
        for thread in {*working} - {*tasks}:
            thread.is_held = True
        detach(loop, tasks)
        for timer in self._new_timers():
            if not is_sleep(timer):
                timer.cancel()
        self._holds_jobs = True
        self._held |= dict.fromkeys(working)
        self._keep_stop()

    @property
    def is_holding(self) -> bool:
        """True if some tasks or threads are held."""
        return bool(self._held)

    def kill(self) -> None:
        """Crash a host that has the working tasks and threads, and the step's jobs and sockets."""
        host = TaskGroup("the node", is_called=True)
        self.hold()
        self.give_held_to(host)
        owners = {worker.label for worker in self._held}
        for job in self._loop.threads.jobs.values():
            if job not in self._older_jobs or job.owner in owners:
                job.host = host
        for fd, socket in self._loop.network.open.items():
            if fd not in self._sockets:
                socket.group = host
        self._loop.hosts.crash(host, jobs_run=self.is_within_turn)

    def give_held_to(self, host: TaskGroup) -> None:
        """Make the tasks and threads that are held a host's, so that they die with it."""
        for held in self._held:
            held.group = host
        self._holds_jobs = False
        self.let_go()

    def has_work(self, within: float, besides: Collection[object] = ()) -> bool:
        """True if a task, a thread or a timer of the step is at work, or will be within a time."""
        soon = self._loop.scheduler.now + within
        timers = self._new_timers()
        if any(timer.when() < soon and not timer.cancelled() for timer in timers):
            return True
        working = (x for x in self.working() if getattr(x, "task", x) not in besides)
        return any(stack_of(x) for x in working) or any(x not in besides for x in self._due())


def is_sleep(timer: Any) -> bool:
    """True for the timer of an `asyncio.sleep`."""
    return getattr(timer._callback, "__module__", "") == "asyncio.futures"


def _is_in_library(frame: Any) -> bool:
    """True if a thread runs the code of an installed library, and no line of the program."""
    while frame is not None and not is_foreign(frame.f_code.co_filename):
        frame = frame.f_back
    return frame is not None and not is_own(frame.f_code.co_filename)


def _is_hosts_own(thread: ScheduledThread) -> bool:
    """True for a thread of a declared host that runs no job of a pool."""
    return not thread.is_pooled and thread.group is not None and thread.group.is_called


def stack_of(worker: Any) -> list[Line]:
    """The lines at which a task or a thread stands, outermost first."""
    return worker.stack() if isinstance(worker, ScheduledThread) else await_stack(worker.get_coro())


def _places(worker: Any) -> list[tuple[object, int]]:
    return [(frame.f_code, line) for frame, line in stack_of(worker)]
