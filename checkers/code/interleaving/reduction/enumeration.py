"""Makes the runs of the reduced search, and says whether they have covered every order."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from quorate.harness.event_loop.schedule import Schedule

from ..running import ScheduledRun
from .operands import can_read_frames
from .orders import OrderSearch
from .recorder import StepRecorder

_RESTARTS = 3
_SMALL_RUN = 500  # instructions
_SMALL_SEARCH = 200  # runs
_MOST_PENALTY = 20


class RecordedRun(NamedTuple):
    """A run, and the search after it. Both may come from another process."""

    run: ScheduledRun
    search: OrderSearch
    obstacle: str
    cost: int


def recorded_run(
    run: Callable[..., ScheduledRun], plain: Schedule, search: OrderSearch
) -> RecordedRun:
    """Make the next run of a search. `run` takes a chooser, and a context as `within`."""
    recorder = StepRecorder(plain, search)
    found = run(recorder, within=recorder.recording)
    follower = recorder.follower
    penalty = min(
        search.estimated_runs // _SMALL_SEARCH + recorder.opaque_steps // 2, _MOST_PENALTY
    )
    cost = 1 + follower.instructions // _SMALL_RUN + penalty
    return RecordedRun(found, search, follower.obstacle, cost)


@dataclass
class ReducedEnumeration:
    """A run for each class of equivalent orders, unless there is an `obstacle`.

    `cost` counts the runs so far. One weighs more if it is long, or if the search seems too
    large to end.
    """

    is_exhausted: bool = False
    obstacle: str = ""
    cost: int = 0
    sampled: set[str] = field(default_factory=set)

    def runs(self, attempt: Callable[[OrderSearch], RecordedRun]) -> Iterator[ScheduledRun]:
        """Yield each run. After one that ends badly, the caller may go on only at a deadlock."""
        if not can_read_frames():
            self.obstacle = "this build of Python is not supported"
        search = OrderSearch()
        restarts = 0
        while not (self.is_exhausted or self.obstacle):
            found, search, self.obstacle, cost = attempt(search)
            self.cost += cost
            self.sampled |= found.sampled
            if self.obstacle:
                return
            if not search.has_diverged:
                self.is_exhausted = not search.advance()
            elif restarts < _RESTARTS:  # The first runs of a process fill caches.
                restarts += 1
                search = OrderSearch()
            else:
                self.obstacle = "its steps differ from run to run"
            yield found
