"""Finds out whether a program trips over what an earlier run with the same seed has left.

A seed repeats the random names of files, and of anything else that outlives a run. Nothing of the
user's is deleted for that: the search goes on with new random values, as real runs would have.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable
from dataclasses import replace

from quorate.harness.event_loop.schedule import Schedule
from quorate.support.omissions import OmissionKind

from .running import ScheduledRun
from .strategies import SEEDS

FRESH_VALUES = OmissionKind.SAMPLE.of(
    "a run leaves something under a random name, such as a file, so each had new random values"
)


def collision(
    suspect: ScheduledRun, run: Callable[[Schedule], ScheduledRun]
) -> ScheduledRun | None:
    """A run with the suspect's decisions that has gone wrong only because its seed was used before.

    A new seed is run twice. If these runs differ, another new seed has to be like the first, since
    the program may also depend on something else that runs leave behind.
    """
    if not suspect.has_drawn or suspect.schedule.fresh_values:
        return None
    unused = _with_new_seed(suspect.schedule)
    first = run(unused)
    second = run(unused)
    if first.course == second.course:
        return None
    control = run(_with_new_seed(suspect.schedule))
    ends_otherwise = control.signature == first.signature != second.signature
    return second if ends_otherwise or control.course == first.course else None


def _with_new_seed(schedule: Schedule) -> Schedule:
    """Only the search's part of the seed changes. A campaign chooses its case by the run's part."""
    search = 1 + secrets.randbits(30)
    return replace(schedule, seed=search * SEEDS + schedule.seed % SEEDS)
