"""Reports that break an early claim while safety still holds, each beside a harmless one."""

import pytest

from quorate.harness.nodes.reports import Compacted, NotDurable
from quorate.tests.checkers.code.nodes.claims.reporting import FOLLOWER, Reporter, instance_of, raft

A = [1, "value11"]
B = [1, "value12"]
C = [2, "value13"]


def led():
    """The first server leads term 2, and the second has its entries. The third has none."""
    cluster = raft(FOLLOWER | {"current_term": 2, "match_index": {}}, early=True)
    cluster.all_report(voted_for=1)
    assert not cluster.report(1, role="leader", log=[A, C, C])
    assert not cluster.report(2, log=[A, C, C])
    return cluster


@pytest.mark.slow
@pytest.mark.parametrize(("rest", "broken"), [([], []), ([B], ["LogTermsMonotonic"])])
def test_a_snapshot_takes_the_conflicting_entries_with_it(rest, broken):
    cluster = led()
    assert not cluster.report(3, log=[A, B, B])
    assert not cluster.report(1, commit_index=2)
    assert cluster.report(3, log=Compacted(2, rest, {"term": 2}), commit_index=2) == broken


@pytest.mark.slow
@pytest.mark.parametrize(("rest", "broken"), [([C], []), ([], ["KeepsLeadersEntries"])])
def test_a_snapshot_leaves_the_matching_entries(rest, broken):
    assert led().report(2, log=Compacted(2, rest, {"term": 2})) == broken


@pytest.mark.slow
@pytest.mark.parametrize(("term", "broken"), [(2, []), (3, ["CommittedEntriesStay"])])
def test_a_snapshot_has_the_term_of_its_last_entry(term, broken):
    cluster = led()
    assert not cluster.report(2, current_term=3, voted_for=None, commit_index=3)
    assert cluster.report(2, log=Compacted(3, [], {"term": term})) == broken


@pytest.mark.slow
@pytest.mark.parametrize(("term", "broken"), [(2, []), (1, ["EntriesOfSeenTerms"])])
def test_an_entry_brings_its_term(term, broken):
    assert raft(early=True).report(1, current_term=term, log=[C]) == broken


@pytest.mark.slow
@pytest.mark.parametrize(("match", "broken"), [(1, []), (2, ["MatchIsStored"])])
def test_only_saved_entries_are_acknowledged(match, broken):
    cluster = led()
    assert not cluster.report(3, log=NotDurable([A, C], [A]))
    assert not cluster.report(1, match_index={3: match}, next_index={3: 3})
    assert cluster.crash(3) == broken


def test_a_crash_may_keep_the_entries_of_a_later_leader_and_lose_its_term():
    cluster = Reporter(instance_of("raft", servers=5, values=1))
    cluster.all_report(**FOLLOWER | {"voted_for": 1, "match_index": {}})
    assert not cluster.report(1, role="leader", log=[A])
    assert not cluster.report(2, log=[A])
    assert not cluster.report(1, match_index={2: 1}, next_index={2: 2})
    for host in (3, 4, 5):
        assert not cluster.report(host, current_term=2, voted_for=3)
    assert not cluster.report(3, role="leader", log=[C])
    unsaved = {"current_term": NotDurable(2, 1), "voted_for": NotDurable(None, 1)}
    assert not cluster.report(2, log=[C], **unsaved)
    assert not cluster.crash(2)


@pytest.mark.parametrize(("log", "broken"), [([A], []), ([], ["VotesForUpToDate"])])
def test_a_vote_needs_an_up_to_date_log(log, broken):
    cluster = raft(early=True)
    cluster.report(2, log=[A])
    cluster.report(1, current_term=2, role="candidate", voted_for=1, log=log)
    assert cluster.report(2, current_term=2, voted_for=1) == broken


@pytest.mark.slow
@pytest.mark.parametrize(
    ("second", "broken"),
    [({"voted_for": 1}, []), ({"current_term": 2}, []), ({"voted_for": 2}, ["ElectedByQuorum"])],
)
def test_a_leader_needs_votes(second, broken):
    cluster = raft(early=True)
    cluster.report(2, **second)
    assert cluster.report(1, role="leader") == broken


@pytest.mark.slow
@pytest.mark.parametrize(("vote", "broken"), [(1, []), (2, ["ElectedByQuorum"])])
def test_a_learner_does_not_stand_in_for_a_vote(vote, broken):
    cluster = raft(early=True)
    cluster.report(3, role="learner")
    cluster.report(2, voted_for=vote)
    assert cluster.report(1, role="leader") == broken


@pytest.mark.slow
def test_a_lemma_is_stricter_than_safety():
    instance = instance_of("raft-membership", servers=3, values=2)
    assert "overtaken" in Reporter(instance).coverage().stricter


def test_an_early_claim_needs_no_further_variable():
    cluster = raft(FOLLOWER | {"voted_for": 1}, early=True)
    cluster.report(1, role="leader")
    assert cluster.coverage().optional == {"MatchIsStored": ("match_index",)}
    assert "MatchIsStored" not in (*cluster.coverage().lacking, *cluster.coverage().judged)


def vote(ballot, value="value1"):
    return {"ballot": ballot, "value": value}


def saved(*counters):
    return [{"zxid": [1, counter], "value": counter} for counter in counters]


PAXOS = "paxos-system", {"proposers": 1, "acceptors": 3, "learners": 1, "values": 2}, "acceptors"
MULTI = "multi-paxos", {"acceptors": 3, "replicas": 1, "commands": 2}, "acceptors"
ZAB = "zab", {"servers": 3}, "servers"
ELECTION = "zab-election", {"servers": 3}, "servers"
THREE_PHASE = "three-phase-commit-system", {"participants": 2}, "participants"
QUORUM = "three-phase-commit-quorum", {"sites": 3}, "sites"
OWN = {"epoch": 1, "zxid": 1, "leader": 1}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "first", "harmless", "wrong", "claim"),
    [
        (PAXOS, {"max_bal": -1, "vote": None}, {"max_bal": 2}, {"max_bal": 1}, "PromiseMonotonic"),
        (MULTI, {"max_bal": -1, "votes": {}}, {"max_bal": 2}, {"max_bal": 1}, "PromiseMonotonic"),
        (MULTI, {"votes": {}}, {"votes": {1: vote(2)}}, {"votes": {}}, "VoteMonotonic"),
        (
            MULTI,
            {"votes": {}},
            {"votes": {1: vote(2)}},
            {"votes": {1: vote(2, "value2")}},
            "OneValuePerBallot",
        ),
        (
            ZAB,
            {"current_epoch": 0, "accepted_epoch": 0},
            {"accepted_epoch": 2},
            {"accepted_epoch": 1},
            "EpochsMonotonic",
        ),
        (ZAB, {"history": []}, {"history": saved(1)}, {"history": saved(1, 1)}, "ZxidsIncrease"),
        (
            ELECTION,
            {"own": None, "vote": None},
            {"own": OWN, "vote": OWN},
            {"vote": OWN | {"zxid": 0}},
            "votes_for_no_worse",
        ),
        (
            THREE_PHASE,
            {"state": "initial"},
            {"state": "uncertain"},
            {"state": "initial"},
            "YesIsRemembered",
        ),
        (
            QUORUM,
            {"state": "initial"},
            {"state": "uncertain"},
            {"state": "initial"},
            "YesIsRemembered",
        ),
        (
            QUORUM,
            {"state": "initial", "last_elected": 1, "last_attempt": 0},
            {"last_elected": 2},
            {"last_elected": 1},
            "CountersMonotonic",
        ),
    ],
)
def test_a_node_of_another_protocol_goes_back(model, first, harmless, wrong, claim):
    name, parameters, hosts = model
    cluster = Reporter(instance_of(name, **parameters), hosts=[hosts]).all_report(**first)
    assert not cluster.report(1, **harmless)
    assert cluster.report(1, **wrong) == [claim]


def test_an_acceptor_forgets_its_vote():
    instance = instance_of("paxos-system", proposers=3, acceptors=3, learners=3, values=2)
    cluster = Reporter(instance, hosts=["acceptors", "learners"], colocated=True)
    cluster.all_report(max_bal=2, vote=None, decided=[])
    assert not cluster.report(1, vote=vote(2))
    assert cluster.report(1, vote=None) == ["VoteMonotonic"]


@pytest.mark.slow
@pytest.mark.parametrize(("state", "broken"), [("uncertain", []), ("working", ["YesIsRemembered"])])
def test_a_participant_remembers_its_yes(state, broken):
    cluster = Reporter(instance_of("two-phase-commit-system", participants=2))
    cluster.all_report(state="working").report(1, state="uncertain")
    assert not cluster.crash(1)
    assert cluster.start(1, state=state) == broken
