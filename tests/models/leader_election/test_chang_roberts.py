"""The ring election has the known numbers of states."""

import pytest

from quorate.api.catalog import registry
from quorate.api.running.instances import build
from quorate.checkers.specs.explorer import explore

MODEL = registry.find("chang-roberts")


@pytest.mark.slow
@pytest.mark.parametrize(("size", "states"), [(3, 137), (4, 823), (5, 5_455), (6, 40_261)])
def test_the_bare_ring_has_the_known_counts(size, states):
    entry = MODEL.instance(f"bare-{size}")
    assert entry.distinct == states
    if not entry.fast:  # Without properties there is less to compile than for a fast instance.
        found = explore(build(MODEL, entry.parameters, ()), properties=[], once=True)
        counts = (found.distinct_states, found.generated_states, found.depth)
        assert counts == (states, entry.generated, entry.depth)
