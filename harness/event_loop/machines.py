"""Decides which calls run on one machine, and so lose their unsynced changes together.

A call that has ended leaves its unsynced changes to the next call that begins, or to one that
changes the same folder. Calls that are still running are separate machines.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable

from .disk import Change, Inode
from .schedule import crashing_functions
from .scheduler import Scheduler, TaskGroup


class Machines:
    """Hands unsynced changes from one host to another."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self._schedule = scheduler.chooser.schedule
        self._crashing: set[str] = set()
        self._ended: set[object] = set()
        self._folders = defaultdict[str, set[Inode]](set)

    def add(self, host: str, function: object) -> None:
        """Note the function or coroutine that a new host runs."""
        name = f".{getattr(function, '__qualname__', '')}"
        if any(name.endswith(f".{asked}") for asked in crashing_functions(self._schedule.faults)):
            self._crashing.add(host)

    def can_lose_power(self, host: TaskGroup) -> bool:
        """False for a host whose function only other faults than `crash` name."""
        return host.name in self._crashing or self._schedule.rules == 1

    def begin(self, host: TaskGroup, last_life: TaskGroup | None) -> None:
        """Give a new life the changes of a killed one, and a new call those of earlier calls."""
        if last_life is not None:
            self._give(host, lambda change: change.host is last_life)
        elif host.name in self._crashing:
            self._give(host, lambda change: change.host in self._ended)

    def end(self, host: TaskGroup) -> None:
        """Note that a host's call has returned or raised."""
        if host.name in self._crashing and self._schedule.rules > 1:
            self._ended.add(host)

    def note(self, host: TaskGroup, change: Change) -> None:
        """Note the folder of a change, before the disk takes it for another machine's."""
        if host.name in self._crashing:
            self._folders[host.name] |= change.folders
            self.inherit(host)

    def inherit(self, host: TaskGroup) -> None:
        """Give a host the changes that ended calls have left in its folders."""
        folders = self._folders[host.name]
        self._give(host, lambda change: change.host in self._ended and change.folders & folders)

    def _give(self, host: TaskGroup, is_wanted: Callable[[Change], object]) -> None:
        for change in filter(is_wanted, self._scheduler.files.disk.unsynced):
            change.host = host
