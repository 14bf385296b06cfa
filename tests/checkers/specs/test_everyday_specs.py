"""The specs on which speed is measured are compiled, and have the counts that TLC found."""

import pytest

from quorate.api.catalog.registry import find
from quorate.api.running.instances import build
from quorate.benchmarks.everyday import SMALL
from quorate.benchmarks.measure import explored
from quorate.tests.depth import shallow_cases


@pytest.mark.slow
@shallow_cases("percolator", "gossip", "lease_cache")
@pytest.mark.parametrize("name", SMALL)
def test_a_small_instance_holds_and_has_its_counts(name):
    workload = SMALL[name]
    instance = build(find(workload.model), workload.settings().parameters, ())
    result = explored(instance, workload.known, None, workers=1)
    assert 2**result.resources.state_bits >= result.distinct_states
    assert result.claims.witnesses
