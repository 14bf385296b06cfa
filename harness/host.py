"""The way in which an adapter says whose code runs, and what a crash stops."""

from __future__ import annotations

from types import TracebackType
from typing import TYPE_CHECKING, Self

from .event_loop.scheduler import here
from .evidence.record import hosted_objects

if TYPE_CHECKING:
    from .event_loop.hosts import Hosts

__tracebackhide__ = True  # for pytest


class Host:
    """A process of your system. Call its code inside `with Host(name):`.

    The host owns the tasks, threads, timers, sockets, files and database connections that this
    code starts or opens. Two `Host` objects with the same name are the same host, and the name
    may be a node of the spec. Without `Control.SCHEDULED`, a host does nothing.

    If one host calls another's code directly, put that call inside a second `with`. If a session
    has no `Host`, Quorate guesses which objects are the node, and prints its guess.
    """

    def __init__(self, name: object) -> None:
        self.name = str(getattr(name, "name", name))

    def __repr__(self) -> str:
        return f"Host({self.name!r})"

    def __enter__(self) -> Self:
        if (hosts := _hosts()) is not None:
            hosts.enter(self.name)
        if (objects := hosted_objects()) is not None:
            objects.enter(self.name)
        return self

    def __exit__(
        self, kind: type[BaseException] | None, _: object, __: TracebackType | None
    ) -> None:
        if (objects := hosted_objects()) is not None and objects.entered[-1:] == [self.name]:
            objects.entered.pop()
        # The coroutine of a killed task is closed by another, which is in no call of this host.
        if kind is not GeneratorExit and (hosts := _hosts()) is not None:
            hosts.leave(has_failed=kind is not None)

    def crash(self) -> None:
        """Stop all that the host owns, as `kill -9` does. Call it in the spec's crash step.

        The next `with` begins a new life. Its memory is yours to reset, as by making a new object.
        """
        if (objects := hosted_objects()) is not None:
            objects.crash(self.name)
        if (hosts := _hosts()) is not None:
            hosts.restart(self.name)


def _hosts() -> Hosts | None:
    scheduler = here.scheduler
    return None if scheduler is None else scheduler.loop.hosts
