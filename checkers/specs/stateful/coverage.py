"""Tracks the coverage of random runs, and chooses where the next run starts."""

from __future__ import annotations

import random
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from operator import itemgetter

from quorate.support.plurals import counted

from ...result import RandomSearchCoverage
from .stepper import CompiledStepper
from .walk import RandomWalk

SHARE = 0.5
"""The fraction of runs that continue an earlier run."""
_CANDIDATES = 3
_NAMED = 4
"""Branches that a warning names; the result has all."""
_FEW_STEPS = 2
"""Warn if the mean number of steps per run is below this."""


@dataclass
class _WalkRestartPoint:
    """A short path to an abstract state, and the number of runs continued from it."""

    walk: RandomWalk
    length: int
    begun: int = 0


@dataclass
class AbstractStateCoverage:
    """The abstract states (`projection.py`) visited so far, with a path to each.

    Half of the runs continue from a rarely used one. With 4,000 runs, this finds Paxos's
    `forget_accepted` for six of six seeds instead of one, and Raft's `ack_before_fsync` for six
    instead of four.
    """

    stepper: CompiledStepper
    runs: int = 0
    steps: int = 0
    latest: int = 0
    taken: Counter[int] = field(default_factory=Counter)
    _places: dict[int, _WalkRestartPoint] = field(default_factory=dict)
    _order: list[int] = field(default_factory=list)

    def begin(self, chance: random.Random) -> RandomWalk | None:
        """Choose a prefix of an earlier run to continue, or None for a fresh start."""
        if not self._order or chance.random() >= SHARE:
            return None
        some = [self._places[chance.choice(self._order)] for _ in range(_CANDIDATES)]
        place = min(some, key=lambda one: one.begun)
        place.begun += 1
        return place.walk.until(place.length)

    def count(self, walk: RandomWalk, known: int = 0) -> None:
        """Count a run and its steps, except the first `known`."""
        self.runs += 1
        self.steps += len(walk.steps) - known
        self.taken.update(map(itemgetter(0), walk.steps[known:]))

    def note(self, walk: RandomWalk, known: int) -> None:
        """Count a run, and record the abstract states after its first `known` steps."""
        self.count(walk, known)
        # The abstraction may trap in a failing state, so skip it.
        sound = len(walk.states) - (walk.finding is not None)
        for length in range(known + 1, sound + 1):
            name = self.stepper.abstract(walk.states[length - 1])
            place = self._places.get(name)
            if place is None:
                self._places[name] = _WalkRestartPoint(walk, length)
                self._order.append(name)
                self.latest = self.runs
            elif length < place.length:
                place.walk = walk
                place.length = length

    def reach(self) -> RandomSearchCoverage:
        """Summarise the coverage, with warnings where it is poor."""
        missed = tuple(str(branch) for branch in self.stepper.branches_left())
        branches = len(self.stepper.noted.branches)
        places = len(self._places)
        reach = RandomSearchCoverage(self.runs, self.steps, places, self.latest, branches, missed)
        return replace(reach, warnings=(*poor_sample(reach), *never_taken(missed, branches)))


def poor_sample(reach: RandomSearchCoverage, *, more_runs: bool = True) -> Iterator[str]:
    """The warnings that the runs are too short and, with `more_runs`, too few."""
    if reach.steps < _FEW_STEPS * reach.runs:
        yield f"the runs are nearly empty: {reach.steps / reach.runs:.1f} steps each, on average"
    if more_runs and reach.latest > 0.9 * reach.runs:
        run = f"run {reach.latest:,} of {reach.runs:,}"
        yield f"{run} still found a new abstract state: more runs would see more"


def never_taken(missed: tuple[str, ...], branches: int) -> list[str]:
    """The warning about missed branches, if there are any."""
    some = ", ".join(missed[:_NAMED]) + (", ..." if len(missed) > _NAMED else "")
    told = f"{len(missed)} of {counted(branches, 'branch', 'branches')} never taken: {some}"
    return [told] if missed else []
