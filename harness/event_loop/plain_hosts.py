"""Hosts that are calls of a plain function, with the threads that it starts.

A thread cannot be killed, and the locks that it shares with others must come free. So such a host
is unwound, from its next operation on a file or its next wait.
"""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial, wraps
from types import FunctionType, ModuleType
from typing import Any

from quorate.language.base.sources import file_of_globals

from .frames import function_name, is_own
from .schedule import mortal_functions
from .scheduler import TASK_GROUP, Scheduler, TaskGroup, here
from .threaded import threads

__tracebackhide__ = True  # for pytest


def named(function: object, faults: Sequence[str]) -> set[str]:
    """The names by which crashes were asked for a function."""
    name = f".{getattr(function, '__qualname__', '')}"
    return {function for function in mortal_functions(faults) if name.endswith(f".{function}")}


def host_plain_functions(faults: Sequence[str]) -> None:
    """Make hosts of the named functions in the program's modules and classes, for good.

    A name that an async function has is left to that one.
    """
    if not mortal_functions(faults):
        return
    modules = [module for module in [*sys.modules.values()] if type(module) is ModuleType]
    owners: list[Any] = [module for module in modules if is_own(file_of_globals(vars(module)))]
    names = {owner.__name__ for owner in owners}
    classes = (
        value for owner in owners for value in vars(owner).values() if issubclass(type(value), type)
    )
    owners += [cls for cls in classes if cls.__module__ in names]
    members = ((owner, *member) for owner in owners for member in vars(owner).items())
    found = [
        member for member in members if type(member[2]) is FunctionType and named(member[2], faults)
    ]
    taken = {
        x
        for *_, function in found
        if inspect.iscoroutinefunction(function)
        for x in named(function, faults)
    }
    for owner, name, function in found:
        if named(function, faults) - taken:
            setattr(owner, name, as_host(function))


def as_host(function: Callable[..., Any]) -> Callable[..., Any]:
    """A function whose calls are hosts in the runs that ask for that, unless a host makes them."""
    if inspect.iscoroutinefunction(function) or inspect.isgeneratorfunction(function):
        return function

    @wraps(function)
    def hosted(*args: Any, **options: Any) -> Any:
        scheduler = here.scheduler
        names = scheduler and named(function, scheduler.chooser.schedule.faults)
        if not (scheduler and names) or threads.current_group() is not None:
            return function(*args, **options)
        scheduler.faults.met |= names
        name = scheduler.numbered(f"{function_name(function.__qualname__)}#")
        scheduler.faults.machines.add(name, function)
        return _supervise(scheduler, name, partial(function, *args, **options))

    return hosted


def _supervise(scheduler: Scheduler, name: str, call: Callable[[], Any]) -> Any:
    """Call a host, and again whenever it has died and its threads have ended."""
    while True:
        group = TaskGroup(name, before_wait=scheduler.faults.reach)
        scheduler.faults.enter(group, scheduler.loop)
        try:
            with _within(group):
                result = call()
            scheduler.faults.offer_last(group)
            if not group.dead:
                return result
        except BaseException:
            if not group.dead or scheduler.ending is not None:
                raise
        finally:
            if not group.dead:
                scheduler.faults.machines.end(group)
        threads.wait(scheduler, partial(_has_no_threads, group), None)
        threads.wait(scheduler, lambda: False, scheduler.faults.downtimes[group])


def _has_no_threads(group: TaskGroup) -> bool:
    alive = threads.local.threads.alive.values()
    return not any(thread.name and thread.group is group for thread in alive)


@contextmanager
def _within(group: TaskGroup) -> Iterator[None]:
    thread = threads.local.thread
    token = TASK_GROUP.set(group)
    if thread is not None:
        thread.group = group
    try:
        yield
    finally:
        TASK_GROUP.reset(token)
        if thread is not None:
            thread.group = None
