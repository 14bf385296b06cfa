"""A user's Viewstamped Replication or Paxos Commit passes as free nodes, unless it has a bug."""

import pytest

from quorate.api.running import nodes
from quorate.checkers.code.nodes.campaign import run_campaign
from quorate.tests.api.judging.own_protocols import commit, replica
from quorate.tests.depth import by_depth

pytestmark = pytest.mark.slow

REPLICATION = "viewstamped-replication"
COMMIT = "paxos-commit"
SIZES = {REPLICATION: {}, COMMIT: {"rms": 3, "leaders": 3}}


def campaign(model, node_class, runs):
    with nodes.tester_of(model, node_class, SIZES[model]) as tester:
        return run_campaign(tester, {}, runs=runs, stops_at_first=True, shrinks=False)


@pytest.mark.parametrize(
    ("model", "node_class"), [(REPLICATION, replica.Register), (COMMIT, commit.Site)]
)
def test_right_code_passes_with_every_claim_judged(model, node_class):
    result = campaign(model, node_class, by_depth(12, 200))
    assert [failure.name for failure in result.failures] == []
    assert not result.coverage.lacking
    assert not result.coverage.undefined
    assert result.coverage.is_progress_judged
    assert result.happened["crashes"]


@pytest.mark.parametrize(
    ("model", "node_class", "broken"),
    [
        (REPLICATION, replica.Hasty, {"Durability", "PrimaryCompleteness"}),
        (REPLICATION, replica.Silent, {"settles-after-faults"}),
        (COMMIT, commit.Hopeful, {"AC1", "AC2", "AC3"}),
        (COMMIT, commit.Patient, {"settles-after-faults"}),
    ],
)
def test_a_planted_bug_is_found(model, node_class, broken):
    assert campaign(model, node_class, 200).failures[0].name in broken
