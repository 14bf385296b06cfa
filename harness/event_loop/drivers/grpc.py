"""Tells a run when code uses gRPC, whose sockets and threads are in native code."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from .runs import Changes, in_runs

__tracebackhide__ = True  # for pytest

_OF_CLIENTS = "__call__", "with_call", "future", "subscribe"
_OF_SERVERS = "add_insecure_port", "add_secure_port", "start"


def changes(module: Any) -> Changes:
    """See `Change`. These methods open sockets, also for an object that is older than the run."""
    for owner in _classes(module):
        for method in vars(owner).keys() & {*_OF_CLIENTS, *_OF_SERVERS}:
            yield in_runs(owner, method, _announce)


def aio_changes(module: Any) -> Changes:
    """See `Change`. A channel or a server of `grpc.aio` starts a thread as soon as it is made."""
    yield from changes(module)
    for owner in _classes(module):
        if owner.__name__ in ("Channel", "Server"):
            yield in_runs(owner, "__init__", _announce)


def _classes(module: Any) -> list[type]:
    classes = (value for value in vars(module).values() if isinstance(value, type))
    return [owner for owner in classes if owner.__module__ == module.__name__]


def _announce(loop: Any, real: Callable[..., Any], /, *args: Any, **options: Any) -> Any:
    loop.drivers.on_grpc()
    return real(*args, **options)
