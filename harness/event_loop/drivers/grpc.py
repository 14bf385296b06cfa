"""Tells a run of gRPC's servers and channels, whose sockets and threads are in native code."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from .runs import Changes, in_runs

__tracebackhide__ = True  # for pytest


def changes(module: Any) -> Changes:
    """See `Change`. Each of the modules defines one of the classes."""

    def make(loop: Any, real: Callable[..., None], *args: Any, **options: Any) -> None:
        loop.drivers.on_grpc()
        real(*args, **options)

    for name in ("Channel", "Server", "_Server"):
        if name in vars(module):
            yield in_runs(vars(module)[name], "__init__", make)
