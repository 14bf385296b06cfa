"""Threads under the scheduler. They are real, but only one runs at a time.

A thread runs until it blocks, and a job of an executor also stops before it begins and before it
reports to the loop. Each of these stops is an event, which can be late.
"""

from __future__ import annotations

import _thread
import logging
import math
import sys
import threading
import time
from asyncio import current_task
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any

from ..user_errors import is_own
from .frames import caller, function_name, innermost_line, thread_stack
from .scheduler import TASK_GROUP, PendingEvent, Scheduler, TaskGroup, here

_start, _join = threading.Thread.start, threading.Thread.join
_submit, _clock = ThreadPoolExecutor.submit, time.monotonic
_BLOCKED = 0.9  # seconds


class _CurrentThread(threading.local):
    threads: ThreadScheduler
    thread: ScheduledThread | None = None


local = _CurrentThread()
"""The threads of this thread's run, and this one among them unless it runs the loop."""


class ThreadScheduler:
    """The threads of a run. `started` has the lines at which the program began its own."""

    def __init__(self, scheduler: Scheduler, raised: Callable[[str, BaseException], None]) -> None:
        self.scheduler, self.raised = scheduler, raised
        self.alive: dict[threading.Thread, ScheduledThread] = {}
        self.jobs: list[Future[Any]] = []
        self.started: dict[str, None] = {}
        self.dropped: set[str] = set()
        """The tasks that were killed with their process. Their jobs no longer begin."""
        self.running: ScheduledThread | None = None
        self.pooling = self.ended = False
        self.hook = threading.excepthook
        self.blocked = ""
        """A thread that has waited in real time, as for the lock of a database."""
        self.around: Callable[[ScheduledThread, Callable[[], None]], None] = lambda _, run: run()
        """Wraps each stretch that a thread runs."""

    def waiting(self) -> list[str]:
        """Describe the threads that are in the middle of something."""
        frames = sys._current_frames()
        busy = ((one.name, frames.get(one.real.ident or 0)) for one in self.alive.values())
        return [f"{name} ({innermost_line(thread_stack(frame))})" for name, frame in busy if name]

    def end(self) -> None:
        """Unwind the threads that are left, unless one of them does not yield."""
        self.ended, log = True, logging.getLogger("concurrent.futures")
        disabled, log.disabled = log.disabled, True  # a pool would report its unwound threads
        while self.alive and self.running is None:
            next(iter(self.alive.values())).resume()
        log.disabled = disabled


class ScheduledThread:
    """A scheduled thread. A thread of a pool has a `name` only while it has a job."""

    def __init__(self, threads: ThreadScheduler, real: threading.Thread, name: str) -> None:
        self.threads, self.real, self.name, self.actor = threads, real, name, name
        self.group: TaskGroup | None = current_group() if name else None
        self._go, self._back, self._done = _thread.allocate_lock(), _thread.allocate_lock(), False
        self._go.acquire()
        self._back.acquire()

    def run(self, body: Callable[[], None]) -> None:
        """The life of the thread."""
        self._go.acquire()
        here.scheduler, local.threads, local.thread = self.threads.scheduler, self.threads, self
        try:
            if not self.threads.ended:
                body()
        except SystemExit:
            pass
        except BaseException as error:  # noqa: BLE001 - Python would only print it
            hook: Any = threading.excepthook
            file = getattr(getattr(hook, "__code__", None), "co_filename", "<")
            if hook is not self.threads.hook or is_own(file):
                hook(threading.ExceptHookArgs((type(error), error, error.__traceback__, self.real)))
            else:
                self.threads.raised(self.name or "a thread", error)
        finally:
            here.scheduler, self._done = None, True
            self._back.release()

    def resume(self) -> None:
        """Let it run until it stops again. Called by the loop's thread."""
        self.threads.running = self
        self.threads.around(self, self._switch)
        if self._done:
            with _really():
                _join(self.real)
            del self.threads.alive[self.real]
        self.threads.running = None

    def _switch(self) -> None:
        name, began, used = self.name, _clock(), time.process_time()
        self._go.release()
        self._back.acquire()
        if _clock() - began > _BLOCKED and time.process_time() - used < _BLOCKED / 50:
            self.threads.blocked = name

    def stop(self) -> None:
        """Give control back until `resume`. Called by the thread itself."""
        if not self.threads.ended:
            self._back.release()
            self._go.acquire()
        if self.threads.ended:
            raise SystemExit

    def later(self, doing: str, *, acts: bool = True) -> None:
        """Have it resumed by an event. An idle thread of a pool needs none.

        It is held with its group only if it `acts` then, rather than report to the loop.
        """
        scheduler = self.threads.scheduler
        if self.name:
            key, text = scheduler.numbered(f"{self.name} step "), f"{self.name} {doing}"
            group = self.group if acts else None
            scheduler.issue(PendingEvent(key, self.actor, text, self.resume, group=group))
        else:
            self.resume()

    def pause(self, doing: str, *, acts: bool = True) -> None:
        """Let others run first."""
        if self.name:
            self.later(doing, acts=acts)
            self.stop()

    def watch(self, until: Callable[[], object], deadline: float) -> None:
        """Have it resumed once a condition holds, or at a deadline."""
        scheduler = self.threads.scheduler

        def poll() -> float:
            if scheduler.now < deadline and not until():
                return deadline
            del scheduler.watches[poll]
            self.later("goes on")
            return scheduler.now

        scheduler.watches[poll] = None


def wait(scheduler: Scheduler, until: Callable[[], object], timeout: float | None) -> bool:
    """Block this thread, while all else goes on but the loop if it is this thread's."""
    deadline = math.inf if timeout is None else scheduler.now + timeout
    thread, passed = local.thread, False
    while not until():
        if scheduler.now >= deadline:
            return False
        if thread is not None:
            thread.watch(until, deadline)
            thread.stop()
        else:
            if passed:
                scheduler.advance(deadline)
            scheduler.complete()
            passed = True
    return True


def actor() -> str:
    """The name of the task or thread that runs."""
    if local.thread is not None:
        return local.thread.actor
    try:
        return getattr(current_task(), "label", "callback")
    except RuntimeError:  # the loop stands still
        return "callback"


def current_group() -> TaskGroup | None:
    """The group of the task or thread that runs."""
    return TASK_GROUP.get() if local.thread is None else local.thread.group


@contextmanager
def _really() -> Iterator[None]:
    scheduler, here.scheduler = here.scheduler, None
    try:
        yield
    finally:
        here.scheduler = scheduler


def start(scheduler: Scheduler, real: threading.Thread) -> None:
    """`ScheduledThread.start`."""
    threads, name = local.threads, ""
    if not threads.pooling:
        target = getattr(real, "_target", None) or type(real)
        name = function_name(getattr(target, "__qualname__", "thread"))
        name = scheduler.numbered(f"thread {name}#")
        threads.started[caller()] = None
    thread, body = ScheduledThread(threads, real, name), real.run
    real.run = lambda: thread.run(body)  # type: ignore[method-assign]
    with _really():
        _start(real)
    threads.alive[real] = thread
    thread.watch(lambda: True, math.inf)


def join(scheduler: Scheduler, real: threading.Thread, timeout: float | None = None) -> None:
    """`ScheduledThread.join`."""
    if real in (alive := local.threads.alive):
        wait(scheduler, lambda: real not in alive, timeout)
    elif real.is_alive():
        scheduler.escape("it waits for a thread that began before the run")
    else:
        _join(real)


def submit(
    scheduler: Scheduler, pool: Any, function: Callable[..., Any], /, *args: Any, **options: Any
) -> Future[Any]:
    """`ThreadPoolExecutor.submit`. The pool's own code keeps its order and its size."""
    threads, owner, side = local.threads, actor(), current_group()
    name = scheduler.numbered(f"{owner} job ")

    def job() -> Any:
        thread = local.thread
        assert thread is not None
        thread.name, thread.actor, thread.group = name, owner, side
        try:
            thread.pause("runs")
            return None if owner in threads.dropped else function(*args, **options)
        finally:
            if not threads.ended:
                thread.pause("is reported done", acts=False)
            thread.name = ""

    if not any(one in threads.alive for one in pool._threads):  # it may be older than the run
        pool._threads, pool._idle_semaphore = set(), threading.Semaphore(0)
        pool._work_queue = sys.modules["queue"].SimpleQueue()
    threads.pooling = True
    try:
        future = _submit(pool, job)
    finally:
        threads.pooling = False
    threads.jobs = [*(one for one in threads.jobs if not one.done()), future]
    return future


class SimulatedLock:
    """`threading.Lock`, which waits in virtual time within a run. It may wrap an older lock."""

    def __init__(self, real: Any = None) -> None:
        self._real = real or _thread.allocate_lock()

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        """Take the lock."""
        real, scheduler = self._real, here.scheduler
        if scheduler is None or not blocking:
            return bool(real.acquire(blocking, timeout))
        deadline = math.inf if timeout < 0 else scheduler.now + timeout
        while not real.acquire(False):
            # An RLock has no other way to tell if it is free.
            if not wait(scheduler, lambda: "<unlocked" in repr(real), deadline - scheduler.now):
                return False
        return True

    __enter__ = acquire

    def __exit__(self, *_: object) -> None:
        self._real.release()

    def __getattr__(self, name: str) -> Any:
        return getattr(object.__getattribute__(self, "_real"), name)
