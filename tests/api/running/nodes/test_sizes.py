"""The cluster that a trace gets."""

from quorate.api.catalog.registry import find
from quorate.api.running.nodes.clusters import planned
from quorate.checkers.code.nodes.results import ClaimCoverage
from quorate.implementations.paxos.nodes import PaxosNode
from quorate.traces.trace import Trace, TraceMeta


def test_colocated_roles_grow_together(monkeypatch):
    monkeypatch.setattr(PaxosNode, "options", {"colocated": True})
    plan = planned(find("paxos-system"), "code", PaxosNode.system())
    meta = TraceMeta("paxos-system", parameters={"acceptors": 4, "proposers": 1, "learners": 1})
    trace = Trace((), ((),), (), meta)
    assert plan.sizes_for(trace) == {"acceptors": 4, "proposers": 4, "learners": 4}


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
