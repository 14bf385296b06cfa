"""Orders the trials of code on a real server, where the time allows only a few hundred runs.

Each trial has a rank, a product of factors. The lowest goes first. A trial that is
like earlier ones has its rank raised, so that no kind of trial takes all the time.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Sequence
from enum import IntEnum
from operator import itemgetter
from typing import TypeVar

from quorate.harness.event_loop.moments import REQUESTS
from quorate.harness.event_loop.resources import Moment
from quorate.language.values.labels import call_of

from ..probes.probes import StepMoment, with_commits
from ..runner.cases import IN_TURN, OverlapCase
from .states import SampledStep

T = TypeVar("T")

_REPEATS = 0.25, 1.0, 4.0
"""The rise of a rank for each earlier trial that is roughly, closely and exactly alike."""
_RELATED = 4
"""The trials that follow half a step in its own state, and again in other states."""
Likeness = tuple[Hashable, Hashable, Hashable]
LIVE_READER = 0.55
"""The factor for each sign that a step matters, although it changes no variable of the spec."""


def ranked(trials: Iterable[tuple[float, Likeness, T]]) -> list[T]:
    """The trials in their order. Each comes with its rank, and with three ever finer kinds."""
    seen = Counter[Hashable]()
    raised = []
    for rank, kinds, trial in sorted(trials, key=itemgetter(0)):
        keys = [kinds[: depth + 1] for depth in range(len(kinds))]
        repeats = sum(rise * seen[key] for rise, key in zip(_REPEATS, keys, strict=True))
        raised.append((rank * (1 + repeats), trial))
        seen.update(keys)
    return [trial for _, trial in sorted(raised, key=itemgetter(0))]


class CrashPlaces(IntEnum):
    """The groups of a step's moments, each with its factor.

    The server undoes an open transaction, so most other crashes equal one beside a commit.
    """

    COMMITS = 1
    REQUESTS = 6
    LINES = 24

    def among(self, moments: Sequence[StepMoment]) -> list[StepMoment]:
        """The moments of this group. The first has the end, and all of a step without a server."""
        has_requests = any(moment.is_at_server for moment in moments)

        def group(moment: StepMoment) -> CrashPlaces:
            if moment.is_at_commit or not moment.at or not has_requests:
                return CrashPlaces.COMMITS
            return CrashPlaces.REQUESTS if moment.is_at_server else CrashPlaces.LINES

        return [moment for moment in with_commits(_distinct(moments)) if group(moment) is self]


CrashTrial = tuple[OverlapCase, CrashPlaces]


def related_first(sign: CrashTrial, trials: Sequence[CrashTrial]) -> list[CrashTrial]:
    """The trials, led by a few of the same action as the `sign`, which has left half a step.

    That half was harmless, but with other arguments or in another state it may not be.
    """
    struck, places = sign
    here = list[int]()
    elsewhere = list[int]()
    for at, (case, group) in enumerate(trials):
        if (case.actions, case.fault, group) == (struck.actions, struck.fault, places):
            (here if case.labels == struck.labels else elsewhere).append(at)
    order = dict.fromkeys([*here[:_RELATED], *elsewhere[:_RELATED], *range(len(trials))])
    return [trials[at] for at in order]


def _distinct(moments: Sequence[StepMoment]) -> list[StepMoment]:
    """The moments without those in a line that has the moments of a round trip."""
    lines = {moment.awaits[:-1] for moment in moments if moment.is_at_server and moment.awaits}
    return [x for x in moments if x.is_at_server or not x.awaits or x.awaits not in lines]


def step_rank(changes: int) -> float:
    """The factor of a step that changes so many variables. More can fall apart in more ways."""
    return 1 + 1 / changes if changes else 5


def pair_rank(first: SampledStep, second: SampledStep, *, interfere: bool) -> float:
    """The factor of two steps. They `interfere` if one changes what the other does."""
    arguments = [value for _, value in first.label.parameters]
    have_same_argument = any(value in arguments for _, value in second.label.parameters)
    rank = step_rank(len(first.changes)) * step_rank(len(second.changes))
    if call_of(first.label) == call_of(second.label):
        return rank
    if interfere or first.label.action == second.label.action:
        return rank * 1.2
    if first.changes and set(first.changes).isdisjoint(second.changes):
        rank *= 2
    return rank * (1.5 if have_same_argument else 2)


def meeting_ranks(moments: Sequence[StepMoment]) -> Iterator[tuple[float, StepMoment]]:
    """The moments at which a second step may begin, each with its factor.

    The best lie before a commit: all is read and locked, and nothing shows yet. Before the first
    request, nothing has been read, but from there two steps can go through theirs side by side.
    """
    has_requests = any(moment.is_at_server for moment in moments)
    other_gap = 2.5 if any(moment.is_at_commit for moment in moments) else 1.5
    has_gaps = sum(moment.at.resource == REQUESTS for moment in moments) > 1
    for moment in with_commits(_distinct(moments)):
        in_turn = moment._replace(at=Moment(IN_TURN, moment.at.number))
        if moment.at == Moment(REQUESTS, 1):
            yield 8, moment
            yield 1.5 if has_gaps else 3, in_turn
        elif moment.at.resource == REQUESTS:
            yield 1 if moment.is_at_commit else other_gap, moment
            yield 6, in_turn
        elif moment.is_at_server or not has_requests:
            yield 4 if has_requests else 3, moment
        else:
            yield 12, moment
