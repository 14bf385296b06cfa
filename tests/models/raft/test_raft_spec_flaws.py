"""The classes of flaws beside Raft's specs."""

import pytest

from quorate.api.catalog import registry
from quorate.api.running.instances import build
from quorate.checkers.code.validation.log import is_declared
from quorate.models.raft.full import RaftFull


@pytest.mark.parametrize(
    "name", ["raft", "raft-membership", "raft-snapshots", "raft-reads", "raft-transfer"]
)
def test_the_bounds_of_each_flaw_are_clean_without_it(name: str) -> None:
    instances = registry.find(name).instances
    clean = [one for one in instances if not one.flaws and not one.violates and one.distinct]
    flawed = [one for one in instances if one.flaws and one.violates]
    assert flawed
    for entry in flawed:
        same = [one for one in clean if one.parameters == entry.parameters]
        assert any(entry.violates in (one.properties or ()) for one in same), entry.name


def test_flaws_of_different_layers_combine_under_the_correct_overrides() -> None:
    flaws = {"majority_half": True, "leader_grants_prevote": True, "vote_not_persisted": True}
    spec = RaftFull(servers=2, values=1, max_compacted=1, max_transfers=1, **flaws)
    a, _ = spec.servers
    spec.time_out(a)
    assert spec.leads(a)
    assert not spec.has_leader(a)
    spec.client_request(a, *spec.values)
    spec.compact(a)
    spec.crash_node(a)
    spec.restart_node(a)
    assert (spec.voted_for[a], spec.commit_index[a]) == (None, 1)


@pytest.mark.slow
def test_a_log_may_name_an_action_that_only_a_flaw_enables() -> None:
    """The correct spec rejects the step, instead of reporting a misspelt name."""
    correct = build(registry.find("raft-membership"), {"servers": 2, "values": 1}, ())
    assert is_declared(correct, "crash_between_records")
