"""The specs on which speed is measured are compiled, and have the counts that TLC found."""

import pytest

from quorate.benchmarks.everyday import SMALL
from quorate.benchmarks.measure import explored
from quorate.cli.catalog.registry import find
from quorate.cli.running.instances import build


@pytest.mark.parametrize("name", SMALL)
def test_a_small_instance_holds_and_has_its_counts(name):
    workload = SMALL[name]
    instance = build(find(workload.model), workload.settings().parameters, ())
    result = explored(instance, workload.known, None, workers=1)
    assert 2**result.state_bits >= result.distinct_states
    assert result.witnesses
