"""The limits of a search by `--engine swarm`, compiled or under CPython."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.language.base.kinds import TrapKind
from quorate.language.values.labels import Trap
from quorate.support.limits import Deadline, Limit, Stop
from quorate.support.omissions import OmissionKind

SECONDS = 10.0
"""The time limit of a command that gives no limit."""
DEPTH = 10_000
NOT_SHRUNK = OmissionKind.STOPPED.of("shorter runs to the violation: shrinking reached its limit")


@dataclass(frozen=True)
class SwarmLimits:
    """None is no limit. `steps` are those of all runs, and `depth` those of one from its start.

    With `past_errors`, runs go around steps and claims that have no value, such as a number outside
    its declared bound. Failing assertions still count.
    """

    runs: int | None = None
    steps: int | None = None
    time_limit: float | None = None
    depth: int = DEPTH
    seed: int = 0
    past_errors: bool = False

    def goes_past(self, trap: Trap) -> bool:
        """True if runs are to go around a trap."""
        return self.past_errors and trap.kind is not TrapKind.ASSERT

    def reached(self, runs: int, steps: int, deadline: Deadline) -> str:
        """The reason to stop after so many finished runs and steps; empty if there is none."""
        if self.runs is not None and runs >= self.runs:
            return Stop.at(Limit.RUNS, self.runs)
        if self.steps is not None and max(runs, steps) >= self.steps:  # Runs may have no step.
            return Stop.at(Limit.STEPS, self.steps)
        if self.time_limit is not None and deadline.is_over:
            return Stop.at(Limit.TIME, self.time_limit)
        return ""
