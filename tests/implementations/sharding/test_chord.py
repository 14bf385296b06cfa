"""Chord's peers follow both specs, and repair larger simulated rings."""

import pytest

from quorate.api.catalog import registry
from quorate.checkers.specs.explorer import explore
from quorate.language import instantiate
from quorate.models.sharding.chord import Chord
from quorate.models.sharding.chord_system import ChordSystem
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.implementations.conforming import (
    check_edges,
    check_walks,
    listed,
    pair,
    violation,
)


def test_every_edge():
    check_edges(*pair("chord", "ids=4"), 368, 2937)


@pytest.mark.slow
@pytest.mark.parametrize("beyond", [False, *when_deep(True)])
def test_every_edge_with_messages(beyond):
    three = pair("chord-system", listed("chord-system", "three-ids"))
    check_edges(*three, 728, 2527, beyond=beyond)


@pytest.mark.slow
def test_walks_with_copies_and_wrong_doubts():
    walks = by_depth(3, 30)
    check_walks(*pair("chord-system", "ids=5 duplicating=true impatient=true"), walks, 80)


@pytest.mark.slow
def test_a_larger_ring_becomes_ideal_unless_its_lists_are_short():
    assert violation("chord-system", seeds=10, ids=10, length=3) is None
    found = violation("chord-system", "short_lists", seeds=40, ids=6)
    assert found == "one_live_successor"


class ListsAlone(ChordSystem):
    def few_are_dead(self) -> bool:
        return Chord.few_are_dead(self)

    def is_principal(self, member: int) -> bool:
        return Chord.is_principal(self, member)


def test_the_assumptions_must_count_answers_under_way():
    """With the full assumptions, the property holds on three ids."""
    three_ids = registry.find("chord-system").instance("three-ids").parameters
    for parameters in [three_ids, *when_deep({"ids": 5, "max_messages": 1})]:
        instance = instantiate(ListsAlone, parameters)
        assert explore(instance, properties=["one_live_successor"]).violations[0].kind == "always"
