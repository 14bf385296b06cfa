"""Ends a run in which uvloop's loop is about to run. It waits in a real poller, in native code."""

from __future__ import annotations

from typing import Any

from .runs import Changes, in_runs

__tracebackhide__ = True  # for pytest


def changes(uvloop: Any) -> Changes:
    """See `Change`."""

    def run(loop: Any, *_: Any, **__: Any) -> None:
        loop.scheduler.escape("it runs uvloop, which waits in the system's poller")

    for name in ("run_forever", "run_until_complete"):
        yield in_runs(uvloop.Loop, name, run)
