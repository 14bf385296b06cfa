"""Parallel drivers: they report their progress, and return partial results on Ctrl-C."""

from __future__ import annotations

import multiprocessing
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from itertools import islice
from typing import Any, TypeVar

from quorate.support.errors import UsageError
from quorate.support.processes import FinishedTask, ForkPool, ProcessDied
from quorate.support.system import fork_obstacle

T = TypeVar("T")
Item = TypeVar("Item")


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
    job: Callable[[Iterable[Item], Callable[[int], None]], T],
    items: Iterable[Item],
    workers: int,
    tick: Callable[[int], None],
) -> list[T]:
    """Give each worker's job its part of the items. Return the results or raise the first error.

    A job also gets a function to tell of its progress, and `tick` is called regularly with the sum.
    A single job runs in this process.
    """
    if workers <= 1 or fork_obstacle():
        return [job(items, tick)]
    stopped = multiprocessing.RawValue("b", 0)
    progress = multiprocessing.RawArray("q", workers)

    def stop() -> None:
        stopped.value = 1

    def share(wire: WorkerChannel) -> T:
        return job(islice(items, wire.number, None, workers), wire.tell)

    pool = ForkPool(workers, on_wait=lambda: tick(sum(progress)), on_interrupt=stop)
    wires = [WorkerChannel(number, stopped, progress) for number in range(workers)]
    results: dict[int, FinishedTask[WorkerChannel, T]] = {}
    for ended in pool.run(share, wires):
        results[ended.number] = ended
        if ended.error is not None:
            stop()  # not killed: the others have sessions to close
    try:
        return [results[number].result() for number in range(workers)]
    except ProcessDied:
        raise UsageError("the adapter ended the process that it ran in") from None
