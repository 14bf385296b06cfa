"""The truth of properties along a trace: where each turns, and where it has no value."""

from __future__ import annotations

import pytest

from quorate.api.catalog.built_in import CORPUS
from quorate.api.running import replay
from quorate.traces.claims.properties import property_values


@pytest.mark.slow
def test_properties_are_told_for_each_state_and_step() -> None:
    loaded = replay.load(
        CORPUS / "two-phase-commit" / "C08-missing-vote-transaction-commit.itf.json"
    )
    instance = loaded.instance
    trace = loaded.trace
    found = property_values(trace, instance.evaluator(), instance.ir, instance.universe)
    by_name = {one.name: one for one in found}
    assert by_name.keys() == {p.name for p in instance.ir.properties} | {"transaction_commit"}
    assert {len(one.values) for one in found} == {len(trace)}

    refinement = by_name["transaction_commit"]
    assert refinement.kind == "refinement"
    assert refinement.values == (*[True] * (len(trace) - 1), False)
    assert by_name["AC2"].values[0] is None  # a property of steps: none leads to the first state
    reference = instance.reference()
    for item in instance.ir.properties:
        if not item.kind.of_steps:
            told = tuple(reference.holds(item.name, state) for state in trace.states)
            assert by_name[item.name].values == told
