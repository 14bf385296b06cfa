"""Changes anyio's threads, in which FastAPI calls plain functions, so that hosts can share them."""

from __future__ import annotations

from typing import Any

from ..threaded.threads import current_group
from .runs import Changes, has_crashed, in_runs

__tracebackhide__ = True  # for pytest


def changes(backend: Any) -> Changes:
    """See `Change`. anyio looks for the root task right before it takes the last idle worker."""

    def before_job(loop: Any, real: Any) -> Any:
        idle = backend._threadpool_idle_workers.get(())
        for worker in [*idle]:
            thread = loop.threads.alive.get(worker)
            if thread is None or thread.is_held or has_crashed(loop, thread):
                idle.remove(worker)
        if idle and loop.hosts.lives:
            loop.threads.alive[idle[-1]].group = current_group()
        if (limiter := backend._default_thread_limiter.get(None)) is not None:
            for task in [task for task in limiter._borrowers if has_crashed(loop, task)]:
                limiter.release_on_behalf_of(task)
        return real()

    yield in_runs(backend, "find_root_task", before_job)
