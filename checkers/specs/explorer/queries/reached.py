"""Looks states up in the explorer's visited set, and finds paths to them."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import accumulate

from quorate.language.instance import Instance
from quorate.language.values.core import State

from ...confirmation import ReferenceRun, TraceConfirmer
from ..bfs.paths import path_to
from ..bfs.search import BreadthFirstSearch, SearchEnd
from ..compiled import CompiledCheck
from ..threads.workers import Words, packed
from .visited import plain_search


@dataclass(frozen=True)
class ReachabilityAnswer:
    """The answer about a state: a shortest run to it; else whether there is certainly none."""

    run: ReferenceRun | None
    unreachable: bool


def find_reachable(
    instance: Instance,
    states: Sequence[State],
    *,
    max_states: int | None = None,
    time_limit: float | None = None,
) -> list[ReachabilityAnswer]:
    """Find the given states that are reachable within the constraint and the limits.

    Runs are those of the reference. No property is checked on the way.
    """
    compiled = CompiledCheck.of(instance, (), False)
    with plain_search(compiled, max_states, time_limit, upgrades=True) as (search, reason):
        complete = reason is SearchEnd.COMPLETE
        confirmed = TraceConfirmer(instance, "explore", ())
        answers = []
        for state in states:
            words = compiled.form(state)
            level = _level(search, words)
            if level is None:
                answers.append(ReachabilityAnswer(None, complete))
                continue
            run = confirmed.run([compiled.unpack(w) for w in path_to(search.space, words, level)])
            answers.append(ReachabilityAnswer(run, False))
        return answers


def _level(search: BreadthFirstSearch, words: Words) -> int | None:
    """The level on which a state was found; None where it was not."""
    size = 8 * len(words)
    start = 0
    wanted = packed([words])
    for part in search.space.every_state():
        found = part.find(wanted)
        while found >= 0 and found % size:
            found = part.find(wanted, found + 1)
        if found >= 0:
            return 1 + bisect_right(list(accumulate(search.space.levels)), start + found // size)
        start += len(part) // size
    return None
