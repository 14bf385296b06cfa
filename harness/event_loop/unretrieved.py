"""Finds the exceptions that still lie in futures at the end of a run.

A program that keeps a future may ask for its outcome at any time, so this is no failure.
Nothing here hashes a future or keeps an exception alive: that would change the order of the
program's sets, and the moments at which its objects are finalized.
"""

from __future__ import annotations

import asyncio
import traceback
import weakref
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from typing import Any

from .frames import await_stack, innermost_line
from .scheduler import HostDied, Scheduler, TaskGroup
from .threaded.threads import current_group

GATHERING_FUTURE = vars(asyncio.tasks)["_GatheringFuture"]
_init_gathering = GATHERING_FUTURE.__init__
_WAIT = vars(asyncio.tasks)["_wait"].__code__


class StoredExceptions:
    """The exceptions of a run's tasks and jobs, in their own futures or in others.

    `gather`, `shield`, `run_in_executor` and `run_coroutine_threadsafe` retrieve an exception only
    to hand it on to another future.
    """

    def __init__(self) -> None:
        self.is_excused: Callable[[Exception], bool] = lambda _: False
        self._watched: dict[int, weakref.ref[Any]] = {}
        self._of_jobs: dict[object, tuple[str, TaskGroup | None]] = {}

    def watch(self, future: Any) -> None:
        """Watch a future of asyncio for as long as it lives. Then it reports by itself."""
        future._quorate_group = current_group()
        self._watched[id(future)] = weakref.ref(future, partial(self._watched.pop, id(future)))

    def note_failed(self, job: Any, error: BaseException) -> None:
        """Note the exception of a future that is freed without a word, as that of a job is."""
        if not hasattr(job, "_quorate_key"):
            job._quorate_key = object()
            self._of_jobs[job._quorate_key] = self._name(error), current_group()

    def note_heeded(self, job: Any) -> None:
        """Note that the outcome of such a future was retrieved, or is not wanted."""
        if vars(job).pop("_quorate_wrapped", False):  # One retrieval is not the program's.
            return
        self._of_jobs.pop(vars(job).setdefault("_quorate_key", None), None)

    def _judged(self, failed_tasks: Iterable[Any]) -> list[Any]:
        """Return asyncio's futures with unread exceptions. Each is named or excused only once."""
        futures = [future for future in (*failed_tasks, *self._living()) if future._log_traceback]
        for future in futures:
            if not hasattr(future, "_quorate_name"):
                future._quorate_name = self._name(future._exception)
        return futures

    def names(self, failed_tasks: Iterable[Any], running_tasks: Iterable[Any]) -> set[str]:
        """Name the exceptions that the program could have retrieved by now."""
        found = [*self._of_jobs.values()]
        if futures := self._judged(failed_tasks):
            awaited = set(map(id, self._awaited_with_others(running_tasks)))
            left = (future for future in futures if id(future) not in awaited)
            found += ((future._quorate_name, group_of(future)) for future in left)
        return {name for name, group in found if name and not _is_stopped(group)}

    def _living(self) -> Iterator[Any]:
        return filter(None, (reference() for reference in self._watched.copy().values()))

    def _awaited_with_others(self, tasks: Iterable[Any]) -> Iterator[Any]:
        """The futures of each `gather` and `wait` that is under way."""
        for future in self._living():
            if isinstance(future, GATHERING_FUTURE) and not future.done():
                yield from future._children
        for task in tasks:
            for frame, _ in await_stack(task.get_coro()):
                if frame.f_code is _WAIT:
                    yield from frame.f_locals["fs"]

    def _name(self, error: BaseException) -> str:
        """The class and the place, since a message may differ between runs; empty if excused."""
        if not isinstance(error, Exception) or follows_a_death(error) or self.is_excused(error):
            return ""
        lines = [*traceback.walk_tb(error.__traceback__)]
        return f"{type(error).__name__} ({innermost_line(lines)})"


def init_gathering(scheduler: Scheduler, future: Any, *args: Any, **options: Any) -> None:
    """Make the future of `gather`, and watch it."""
    _init_gathering(future, *args, **options)
    scheduler.loop.stored.watch(future)


def wrap_unheeding(job: Any) -> asyncio.Future[Any]:
    """`wrap_future` for a wait of Quorate's own, after which an exception is still a stored one."""
    job._quorate_wrapped = True
    return asyncio.wrap_future(job)


def group_of(future: object) -> TaskGroup | None:
    """The group of a task, or that which has made a watched future."""
    return getattr(future, "group" if isinstance(future, asyncio.Task) else "_quorate_group", None)


def _is_stopped(group: TaskGroup | None) -> bool:
    """True if the group has no chance to ask for an exception."""
    return group is not None and (group.dead or group.held)


def follows_a_death(error: BaseException | None) -> bool:
    """True if it was raised while the code of a dead host was unwound."""
    return error is not None and (type(error) is HostDied or follows_a_death(error.__context__))
