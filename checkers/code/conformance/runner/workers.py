"""Parallel drivers: they report their progress, and return partial results on Ctrl-C."""

from __future__ import annotations

import multiprocessing
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, TypeVar

from quorate.support.errors import UsageError
from quorate.support.processes import FinishedTask, ProcessDied, ProcessPool

T = TypeVar("T")


@dataclass(frozen=True)
class WorkerChannel:
    """A worker's number, and the memory it shares with its parent."""

    number: int
    stopped: Any
    progress: Any

    def tell(self, done: int) -> None:
        """Report progress. Raises KeyboardInterrupt if the workers should stop."""
        self.progress[self.number] = done
        if self.stopped.value:
            raise KeyboardInterrupt


def together(
    job: Callable[[WorkerChannel], T], workers: int, tick: Callable[[int], None]
) -> list[T]:
    """Run a job in each of several workers, and return the results or raise the first error.

    `tick` is called regularly with the sum of their progress.
    """
    stopped = multiprocessing.RawValue("b", 0)
    progress = multiprocessing.RawArray("q", workers)

    def stop() -> None:
        stopped.value = 1

    pool = ProcessPool(workers, on_wait=lambda: tick(sum(progress)), on_interrupt=stop)
    wires = [WorkerChannel(number, stopped, progress) for number in range(workers)]
    results: dict[int, FinishedTask[WorkerChannel, T]] = {}
    for ended in pool.run(job, wires):
        results[ended.number] = ended
        if ended.error is not None:
            stop()  # not killed: the others have sessions to close
    try:
        return [results[number].result() for number in range(workers)]
    except ProcessDied:
        raise UsageError("the adapter ended the process that it ran in") from None
