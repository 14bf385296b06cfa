"""The state that the changed libraries have in one run."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import wraps
from typing import Any, TypeVar

from ..hosts import running_actor
from ..scheduler import TaskGroup, here, unscheduled
from ..threaded.threads import current_group
from ..threaded.tracing import unprofiled

__tracebackhide__ = True  # for pytest

T = TypeVar("T")
Change = tuple[Any, str, Any]
"""A class or a module, the name of an attribute, and its value during an interception."""
Changes = Iterator[Change]


class DriverState:
    """Keeps one value for each object of a library, until the run ends."""

    def __init__(self) -> None:
        self._values: dict[tuple[int, object], tuple[object, Any]] = {}
        self.at_end = ExitStack()
        self.at_end.callback(self._values.clear)
        self.on_grpc: Callable[[], None] = lambda: None
        """Is called before gRPC opens a socket or starts a thread. It raises to prevent that."""

    def of(self, owner: object, make: Callable[[], T], part: object = None) -> T:
        """The value for an object, or for a part of it. The first call makes it."""
        key = id(owner), part
        if key not in self._values:
            self._values[key] = owner, make()
        return self._values[key][1]  # type: ignore[no-any-return]


def in_runs(owner: Any, name: str, replacement: Callable[..., Any]) -> Change:
    """Replace a function within runs. The replacement also gets the loop and the real function."""
    real = getattr(owner, name)

    @wraps(real)
    def routed(*args: Any, **options: Any) -> Any:
        if (scheduler := here.scheduler) is None:
            return real(*args, **options)
        return replacement(scheduler.loop, real, *args, **options)

    return owner, name, routed


@contextmanager
def unobserved() -> Iterator[None]:
    """Use a driver for our own ends. That lays no points, and counts as no outside connection."""
    with unprofiled(), unscheduled():
        yield


def running_process(loop: Any) -> object:
    """The life of the adapter's host whose code runs. The reader of the state is one of its own."""
    if running_actor() is loop.servers.observer:
        return loop.servers
    group = current_group()
    return group if group is not None and group.is_called else None


def has_crashed(loop: Any, user: Any) -> bool:
    """True for a host, a task or a thread whose crash is complete, unless its own code asks."""
    host = getattr(user, "group", user)
    if not isinstance(host, TaskGroup) or host is current_group():
        return False
    return host.dead and host.name not in loop.hosts.frozen
