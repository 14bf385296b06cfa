"""Our own cores as free nodes: the right ones are quiet, and their flaws are found."""

import pytest

from quorate.api.running import nodes
from quorate.benchmarks.nodes.cores import OUT_OF_REACH, USUAL_CASES, CoreCase, flawed_cases
from quorate.checkers.code.nodes.campaign import run_campaign
from quorate.checkers.code.nodes.search import NodeSearch
from quorate.harness.nodes.events import ClusterSetup, EventKind, NodeEvent, Request
from quorate.harness.nodes.options import NodeOptions
from quorate.harness.simulation.session import LINEARIZABLE, SETTLES
from quorate.harness.simulation.steps import CrashPoint
from quorate.implementations.paxos.nodes import PaxosNode
from quorate.implementations.raft.nodes import LeasingNode, RaftNode
from quorate.support.errors import UsageError
from quorate.support.limits import NO_DEADLINE
from quorate.tests.depth import by_depth, quick_cases, shallow_cases, when_deep


@quick_cases(
    "raft-membership",
    "raft-full",
    "multi-paxos",
    "viewstamped-replication",
    "zab-zookeeper",
    "three-phase-commit-quorum",
    "two-phase-commit-forgetting",
    "two-phase-commit-forwarding",
    "paxos-commit-system",
    "zab-election",
    "zab-zookeeper ZabNode",
)
@pytest.mark.parametrize("case", USUAL_CASES, ids=str)
def test_a_right_core_is_quiet_and_reports_all_that_is_needed(case):
    result = case.campaign(steers=False, runs=by_depth(2, 60))
    assert not result.failures
    assert not result.coverage.lacking
    assert result.coverage.has_progress_rule or "delivers_again" in result.coverage.skipped
    assert result.settled


@pytest.mark.slow
@shallow_cases("paxos-system-accept_without_check-P1a", "multi-paxos-*", "two-phase-*")
@pytest.mark.parametrize(
    ("model", "flaw", "failure"),
    [
        ("paxos-system", "accept_without_check", "P1a"),
        ("paxos-system", "accept_gt", "settles-after-faults"),
        ("multi-paxos", "multi_repropose_highest_only", "agreement"),
        ("two-phase-commit-system", "decision_not_forced", "AC1"),
        ("three-phase-commit-system", "recover_aborts", "AC1"),
        ("paxos-commit-system", "timeout_aborts", "AC1"),
        ("paxos-commit-system", "late_vote_accepted", "BallotsMonotonic"),
        ("paxos-commit-system", "acceptor_forgets", "BallotsMonotonic"),
        ("viewstamped-replication", "truncate_before_transfer", "ViewComesWithLog"),
        ("viewstamped-replication", "view_not_saved", "ViewMonotonic"),
        *when_deep(("raft-reads", "local_read_at_leader", "linearizable")),
    ],
)
def test_a_flaw_is_found(model, flaw, failure):
    result = CoreCase(model, flaws=(flaw,)).campaign(steers=False)
    assert failure in result.failures[0].name


@pytest.mark.slow
@pytest.mark.parametrize(
    ("scenario", "reads", "flaw", "failure"),
    [
        ("deposed-during-transfer", "read_index", "transfer_outlives_leader", SETTLES),
        ("prior-leader-is-read", "lease", "transfer_keeps_lease", LINEARIZABLE),
        *when_deep(("prior-leader-is-read", "lease", "abort_restores_lease", LINEARIZABLE)),
    ],
)
def test_a_scenario_shows_a_flawed_transfer(scenario, reads, flaw, failure):
    def found(flaws, runs):
        glue = LeasingNode if reads == "lease" else RaftNode
        parameters = (
            {"reads": reads, "election_timeout": 1, "max_time": 1} if reads == "lease" else {}
        )
        with nodes.tester_of("raft-transfer", glue, parameters, flaws) as tester:
            search = NodeSearch(tester, 0, NO_DEADLINE)
            search.plan_scenarios()
            while search.result.runs < runs and not search.found:
                search.scenario_run(scenario)
        return search.found, search.result.runs

    failures, runs = found((flaw,), 40)
    assert failures == {failure}
    assert found((), runs) == (set(), runs)


def test_ballots_may_be_timestamps():
    class Stamping(PaxosNode):
        def _number(self, ballot):
            return 10**12 + 1000 * super()._number(ballot) if ballot else -1

    with nodes.tester_of("paxos", Stamping) as tester:
        result = run_campaign(tester, {}, runs=3)
    assert not result.failures
    assert not result.coverage.undefined
    assert "some-chosen" in result.coverage.reached


@pytest.mark.slow
def test_flaws_that_are_out_of_reach_still_count():
    assert OUT_OF_REACH.keys() <= {flaw for case in flawed_cases() for flaw in case.flaws}


def started(names, flaws=()):
    setup = ClusterSetup(names, {"batch": 1, "check_quorum": False}, flaws, 0, NodeOptions())
    cluster = RaftNode.system().open(setup)
    cluster.handle(NodeEvent(EventKind.START, "a", 0))
    return cluster


@pytest.mark.parametrize(("effects", "term", "sent"), [(0, 0, 0), (1, 1, 0), (2, 1, 1), (9, 1, 2)])
def test_a_crash_can_come_between_any_two_effects(effects, term, sent):
    cluster = started(("a", "b", "c"))
    event = NodeEvent(EventKind.TIMEOUT, "a", 0, timer="election", cut=CrashPoint(effects))
    assert len(cluster.handle(event).sent) == sent
    assert cluster.handle(NodeEvent(EventKind.START, "a", 0)).state["current_term"] == term


@pytest.mark.parametrize("kept", [0, 1])
def test_a_crash_loses_unforced_writes(kept):
    cluster = started(("a",), ("ack_before_fsync",))
    cluster.handle(NodeEvent(EventKind.TIMEOUT, "a", 0, timer="election"))
    request = Request(1, "client_request", {"value": "value1"})
    cluster.handle(NodeEvent(EventKind.REQUEST, "a", 0, request=request))
    cluster.handle(NodeEvent(EventKind.CRASH, "a", 0, cut=CrashPoint(0, kept)))
    assert len(cluster.handle(NodeEvent(EventKind.START, "a", 0)).state["log"].rest) == kept


def test_an_unknown_flaw_is_refused():
    with pytest.raises(UsageError, match="RaftCore cannot start"):
        started(("a",), ("no_such_flaw",))
