"""The jobs of thread pools: their way to a scheduled thread, and their end in a crash."""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from traceback import walk_tb
from typing import Any

from ..frames import program_lines, responsible_line
from ..scheduler import HostDied, Scheduler, TaskGroup
from .threads import PoolJob, ThreadScheduler, actor, current_group, local

_submit = ThreadPoolExecutor.submit


class _PoolThreads(dict[threading.Thread, None]):
    """A pool joins its threads in the order of a set, which goes by their addresses."""

    add = dict.setdefault


def submit(
    scheduler: Scheduler, pool: Any, function: Callable[..., Any], /, *args: Any, **options: Any
) -> Future[Any]:
    """`ThreadPoolExecutor.submit`. The pool's own code keeps its order and its size."""
    threads = local.threads
    owner = actor()
    side = current_group()
    name = scheduler.numbered(f"{owner} job ")
    function = scheduler.faults.hosted_call(function)
    state = PoolJob(owner, side, is_in_order=pool._max_workers == 1)
    line = responsible_line(local.thread)

    def job() -> Any:
        thread = local.thread
        assert thread is not None
        thread.name = name
        thread.label = name
        thread.actor = owner
        thread.group = side
        thread.started_at = line
        try:
            if threads.stepwise is None:  # else the operations on its future are points
                thread.pause("runs")
            if state.is_unwound:
                raise HostDied  # A thread of its host may not yet have stopped, and ask.
            if not state.may_begin:
                return None
            thread.job = state
            threads.on_work()
            return function(*args, **options)
        finally:
            thread.job = None
            if state.is_unwound:
                threads.trace_lines()  # Python drops a trace function that has raised.
            threads.on_work()
            if not threads.ended and threads.stepwise is None:
                thread.pause("is reported done", acts=False)
            thread.name = ""

    _forget_lost_workers(pool, threads)
    threads.pooling = True
    try:
        future = _submit(pool, job)
    finally:
        threads.pooling = False
    for submitted in threads.jobs:
        if submitted.done() and submitted._exception is None:
            threads.unheeded.pop(submitted, None)  # its result is to be freed
    threads.jobs = dict(entry for entry in threads.jobs.items() if not entry[0].done())
    threads.jobs[future] = state
    threads.unheeded[future] = name, side
    if side is not None and side.dead and not side.is_called:
        unwind_jobs(threads, side)
    return future


def _forget_lost_workers(pool: Any, threads: ThreadScheduler) -> None:
    """Let a pool replace its workers of an earlier run, and those that a crash has stopped."""
    workers = [threads.alive[real] for real in pool._threads if real in threads.alive]
    if not workers:
        pool._work_queue = sys.modules["queue"].SimpleQueue()
    if not workers or any(worker.is_held for worker in workers):
        pool._threads = _PoolThreads.fromkeys(x.real for x in workers if not x.is_held)
        pool._idle_semaphore = threading.Semaphore(0)


def log_callback(log: Callable[..., None], _: Scheduler, *args: Any) -> None:
    """`log` the exception of a future's callback, and report it if it is the program's."""
    log(*args)
    if (error := sys.exception()) and program_lines([*walk_tb(error.__traceback__)]):
        local.threads.raised("a callback", error)


def kill_jobs(threads: ThreadScheduler, host: TaskGroup, *, may_begin: bool) -> None:
    """End a host's jobs, and tell nobody. Their workers stay, since hosts may share a pool."""
    for future, job in threads.jobs.items():
        if job.host is host and not future.done():
            job.is_killed = True
            job.may_begin = may_begin
            job.must_wake = threads.scheduler.rules > 4
            vars(future)["_done_callbacks"].clear()


def unwind_jobs(threads: ThreadScheduler, host: TaskGroup) -> None:
    """End a host's jobs at once, since its next life may need their workers and their locks.

    A job that is preempted may be about to release a lock. So it wins the race with the crash, up
    to its next wait or change of a file.
    """
    scheduler = threads.scheduler
    if scheduler.rules <= 3:
        return
    for future, job in threads.jobs.items():
        if job.host is host and not job.is_unwound:
            job.is_killed = job.is_unwound = job.must_wake = True
            callbacks = vars(future)["_done_callbacks"]
            callbacks[:] = filter(_tells_a_loop, callbacks)  # The end of the run may wait for it.
    stopped = [x.resume for x in threads.alive.values() if x.job and x.job.host is host]
    for event in scheduler.pending:
        if event.action in stopped:
            event.due = scheduler.wake_at = scheduler.now
            event.turns = 0


def _tells_a_loop(callback: object) -> bool:
    return getattr(callback, "__module__", "") == "asyncio.futures"
