"""Finds the bugs that end a node's jobs in thread pools, and that nobody asks for."""

from __future__ import annotations

from asyncio import Future, wrap_future
from typing import Any

from ...event_loop.loop import SimulatedLoop
from ...user_errors import BUGS


class NodeJobs:
    """The jobs of one life. Without the garbage collector, asyncio would not log their bugs."""

    def __init__(self, run: SimulatedLoop) -> None:
        self._run = run
        self._wrapped: list[Future[Any]] = []

    def wrap_future(self, job: Any, *, loop: Any = None) -> Future[Any]:
        """Make the future of `run_in_executor`, and watch it in place of its job."""
        future = wrap_future(job, loop=loop)
        self._run.threads.unheeded.pop(job, None)
        self._wrapped.append(future)
        return future

    def find_unretrieved(self) -> None:
        """Report each such bug once. Other exceptions may still be read later."""
        self._run.threads.find_unretrieved(BUGS)
        for future in self._wrapped:
            if future._log_traceback and isinstance(future._exception, BUGS):
                future._log_traceback = False
                self._run.raised("a job", future._exception)
        self._wrapped = [future for future in self._wrapped if not future.done()]
