"""The store's cores follow their spec."""

import pytest

from quorate.tests.depth import by_depth, when_deep
from quorate.tests.implementations.conforming import (
    check_edges,
    check_walks,
    listed,
    pair,
    violation,
)

pytestmark = pytest.mark.slow

MODEL = "sharded-store"


@pytest.mark.parametrize(
    ("settings", "states", "edges"),
    [
        ("nodes=2 duplicating=true", 212, 1038),
        *when_deep((listed(MODEL, "one-change"), 728, 5998), (listed(MODEL, "lossy"), 1773, 8961)),
    ],
)
def test_every_edge(settings, states, edges):
    check_edges(*pair(MODEL, settings), states, edges)


def test_walks_with_two_arcs_and_three_changes():
    settings = f"{listed(MODEL, 'two-arcs')} max_version=3 max_requests=3 max_crashes=2"
    check_walks(*pair(MODEL, f"{settings} duplicating=false"), *by_depth((1, 25), (4, 100)))


def test_the_invariants_hold_in_a_simulation_of_five_nodes():
    sizes = {"nodes": 5, "arcs": 4, "copies": 3, "layout": 987654, "max_version": 3}
    assert violation(MODEL, seeds=by_depth(1, 5), **sizes) is None
