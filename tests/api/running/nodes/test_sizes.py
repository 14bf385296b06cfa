"""The cluster that a trace gets."""

import pytest

from quorate.api.catalog.built_in import CORPUS
from quorate.api.catalog.registry import find
from quorate.api.running.nodes.clusters import planned
from quorate.checkers.code.nodes.results import ClaimCoverage
from quorate.implementations.paxos.nodes import PaxosNode
from quorate.tests.depth import when_deep
from quorate.traces.trace import Trace, TraceMeta


@pytest.mark.slow
def test_colocated_roles_grow_together(monkeypatch):
    monkeypatch.setattr(PaxosNode, "options", {"colocated": True})
    plan = planned(find("paxos-system"), "code", PaxosNode.system())
    meta = TraceMeta("paxos-system", parameters={"acceptors": 4, "proposers": 1, "learners": 1})
    trace = Trace((), ((),), (), meta)
    assert plan.sizes_for(trace) == {"acceptors": 4, "proposers": 4, "learners": 4}


@pytest.mark.parametrize(("acceptors", "changes"), [(2, {}), (3, {"acceptors": 3}), (5, {})])
def test_a_cluster_gets_no_size_that_the_spec_rules_out(acceptors, changes):
    plan = planned(find("paxos-system-flexible"), "code", PaxosNode.system())
    meta = TraceMeta("paxos-system", parameters={"acceptors": acceptors})
    assert plan.sizes_for(Trace((), ((),), (), meta)) == changes


@pytest.mark.slow
@pytest.mark.parametrize("variant", ["backup", *when_deep("system")])
def test_a_coordinator_does_not_wait_for_a_node_that_the_trace_lacks(quorate, variant):
    trace = CORPUS / f"two-phase-commit-{variant}" / "C06-decision-not-forced.itf.json"
    code = "quorate.implementations.two_phase_commit.nodes:TwoPhaseNode"
    ran = quorate("replay", trace, "--fixed", "--against", code, "--json", "-")
    assert ran.status == 0, ran.out
    (steered,) = ran.replayed["nodes"]["steered"]
    assert (steered["led"], steered["steps"]) == (6, 6)


def test_a_claim_that_another_cluster_could_not_judge_is_named():
    usual = ClaimCoverage(judged=("a", "b", "c"), reached=("w",), unreached=("v",))
    other = ClaimCoverage(
        judged=("a",),
        lacking={"b": ("log",), "w": ("log",)},
        undefined={"c": "why"},
        reached=("v",),
    )
    assert usual.with_cluster(other) == ClaimCoverage(
        judged=("a",), lacking={"b": ("log",)}, undefined={"c": "why"}, reached=("w", "v")
    )


def test_a_wait_for_work_in_another_cluster_is_named():
    other = ClaimCoverage(has_waited_for_work=True)
    assert ClaimCoverage().with_cluster(other).has_waited_for_work
