"""Puts the cases of a plan in order, and ends those beyond it after an amount of work."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from itertools import chain, islice
from typing import NamedTuple

from ..runner.cases import OverlapCase

_LONG_WAY = 25  # steps that cost as much as the rest of a run
_FIRST_PORTION = 8  # units of work for each case, until some have run

Taker = Callable[[list[OverlapCase]], int | None]
"""Takes several cases at once, for its workers. Returns their cost, or None to take no more."""


class Rounds(NamedTuple):
    """One state for each new case, and `further` states. Those are made as they are needed."""

    first: Sequence[OverlapCase] = ()
    further: Iterable[OverlapCase] = ()


@dataclass
class Progress:
    """The cases of a plan that are `done` and `planned`, by their kinds, in all instances."""

    done: set[Hashable] = field(default_factory=set)
    planned: set[Hashable] = field(default_factory=set)
    waits: dict[Hashable, bool] = field(default_factory=dict)
    """For each kind of step that was probed, True if it has a gap."""
    crashes: set[str] = field(default_factory=set)
    """The crashes of which it is known whether they strike any step."""


@dataclass(frozen=True)
class Amount:
    """So many `units` of work. If the plan `is_whole`, they come on top of its first round."""

    units: int
    is_whole: bool = False
    progress: Progress = field(default_factory=Progress)

    def take(self, rounds: Rounds, units: int, take: Taker) -> None:
        """Take the first round of some cases, and further ones for some of the units."""
        self.progress.planned.update(case.kinds for case in rounds.first)
        if not self.is_whole:
            work_through(chain(*rounds), units, take)
        elif not rounds.first or take(list(rounds.first)) is not None:
            work_through(rounds.further, units, take)


def weight(case: OverlapCase) -> int:
    """The units of work for one run of a case. Each run repeats the way to it."""
    return 1 + len(case.labels) // _LONG_WAY


def work_through(cases: Iterable[OverlapCase], amount: int, take: Taker) -> None:
    """Take cases, and at least one, until they have cost an amount."""
    waiting = iter(cases)
    spent = 0
    taken = 0
    while not taken or spent < amount:
        each = max(spent / taken, 1) if taken else _FIRST_PORTION
        portion = list(islice(waiting, 1 + int((amount - spent) / each)))
        if not portion or (cost := take(portion)) is None:
            break
        spent += max(cost, len(portion))
        taken += len(portion)
