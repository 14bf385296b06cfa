"""The twin for claims of progress, against a search through all sets of states."""

from __future__ import annotations

from itertools import combinations

import networkx
import pytest

from quorate.tests.generated.ir.progress import progress_instance
from quorate.tests.reference_progress import Judge, Runs


def is_fair(judge: Judge, states: tuple[int, ...]) -> bool:
    """True if a fair run repeats exactly these states, with all the steps between them."""
    part = judge.ending.subgraph(states)
    if not networkx.is_strongly_connected(part):
        return False
    return all(
        any(duty in done for *_, done in part.edges(data="done"))
        or (not duty[0].strong and any(duty not in judge.enabled[other] for other in states))
        for state in states
        for duty in judge.enabled[state]
    )


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(0, 16, 4))
def test_fair_parts_are_the_largest_fair_sets(seed: int) -> None:
    runs = Runs(progress_instance(seed, claims=4))
    for claim in runs.instance.ir.properties:
        judge = Judge(runs, claim)
        sets = (one for size in runs.graph for one in combinations(judge.ending, size + 1))
        fair = {frozenset(one) for one in sets if is_fair(judge, one)}
        largest = {one for one in fair if not any(one < other for other in fair)}
        assert set(map(frozenset, judge.fair_parts(set(runs.graph)))) == largest
