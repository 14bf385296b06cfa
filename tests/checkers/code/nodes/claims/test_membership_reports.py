"""The claims and the permitted requests of `raft-membership`, on reports that are made by hand."""

import pytest

from quorate.harness.nodes import NotDurable
from quorate.harness.nodes.events import EventKind, NodeEvent, Reaction, RecordedEvent
from quorate.tests.checkers.code.nodes.claims.reporting import FOLLOWER, Reporter, instance_of

AT_APPLY = {"max_applied": 1, "elects_by_log": False}
DURABLE = ["current_term", "voted_for", "log"]
FIXED = ["CommittedOnMajority", "CommitsWhatItMay", "MatchMonotonic", "commits_again"]


def voters(name):
    """`234>12` stands for the joint configuration of {2, 3, 4} and {1, 2}."""
    return [[int(digit) for digit in part] for part in name.split(">")]


def log(*values, term=1):
    """The reports on a log in which each value is None, or the name of a configuration."""
    return {
        "log": [{"term": term, "value": value} for value in values],
        "logged_configurations": {value: voters(value) for value in values if value},
    }


def led(membership="single_server", *, commits=True, **parameters):
    """Server 2 leads 3 and 4, which have its empty entry. Server 1 is a newcomer."""
    instance = instance_of(
        "raft-membership", servers=4, values=2, newcomers=1, membership=membership, **parameters
    )
    cluster = Reporter(instance, fresh=["values"], skip=FIXED)
    cluster.all_report(**FOLLOWER | log() | {"applied": 0})
    for host in (2, 3, 4):
        assert not cluster.report(host, voted_for=2)
    assert not cluster.report(2, role="leader", **log(None))
    for host in (3, 4):
        assert not cluster.report(host, **log(None))
    assert not cluster.report(2, commit_index=int(commits))
    return cluster


@pytest.mark.slow
def test_the_founders_are_known_although_the_spec_chooses_them():
    assert not led().coverage().undefined


def test_a_second_change_waits_for_the_commit_of_the_first():
    cluster = led()
    assert not cluster.report(2, **log(None, "23"))
    assert cluster.report(2, **log(None, "23", "123")) == ["OneChangeAtATime"]


@pytest.mark.slow
def test_a_repeated_configuration_is_no_change():
    assert not led(commits=False).report(2, **log(None, "234", "432"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("membership", "parameters", "change", "broken"),
    [
        ("single_server", {}, "23", ["ChangesAfterOwnCommit"]),
        ("single_server", AT_APPLY, "23", []),
        ("joint", {}, "234>23", []),
    ],
)
def test_a_change_before_the_first_commit(membership, parameters, change, broken):
    assert led(membership, commits=False, **parameters).report(2, **log(None, change)) == broken


@pytest.mark.slow
@pytest.mark.parametrize(("change", "is_safe"), [("1234", True), ("123", False), ("23>1", True)])
def test_quorums_have_to_overlap(change, is_safe):
    assert led("joint").report(2, **log(None, change)) == ([] if is_safe else ["QuorumsOverlap"])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("parameters", "holders", "is_quorum"),
    [({}, [1], False), ({}, [3], False), ({}, [1, 3], True), (AT_APPLY, [3], True)],
)
def test_a_joint_configuration_is_committed_by_both_majorities(parameters, holders, is_quorum):
    cluster = led("joint", **parameters)
    for host in (2, *holders):
        assert not cluster.report(host, **log(None, "234>12"))
    broken = cluster.report(2, commit_index=2, **log(None, "234>12", "12"))
    assert broken == ([] if is_quorum else ["CommittedByQuorum"])


def test_a_removed_leader_does_not_count_itself():
    cluster = led()
    for host in (2, 3):
        assert not cluster.report(host, **log(None, "34"))
    assert "CommittedByQuorum" in cluster.report(2, commit_index=2, role="follower")


def test_a_truncation_restores_the_configuration():
    cluster = led()
    assert not cluster.report(1, configuration_in_use=[])
    for host in (2, 3, 4):
        assert not cluster.report(host, configuration_in_use=voters("234"))
    assert not cluster.report(3, configuration_in_use=voters("23"), **log(None, "23"))
    assert cluster.report(3, **log(None)) == ["UsesLatestConfiguration"]


def test_a_snapshot_has_no_later_configuration():
    cluster = led().all_report(snapshot_configurations={})
    assert not cluster.report(2, snapshot_configurations={1: voters("234")}, **log(None, "23"))
    broken = cluster.report(2, snapshot_configurations={1: voters("23")})
    assert broken == ["SnapshotHasConfiguration"]


@pytest.mark.slow
def test_a_server_that_the_code_adds_again_raises_no_alarm():
    cluster = led()
    history = [None]
    for change in ("23", "234", "24", "4"):
        history.append(change)
        for host in (2, 3, 4):
            assert not cluster.report(host, **log(*history))
        assert not cluster.report(2, commit_index=len(history))
        assert not cluster.report(3, commit_index=2)


@pytest.mark.slow
@pytest.mark.parametrize(("names", "broken"), [(DURABLE, ["QuorumsOverlap"]), (["log"], [])])
def test_a_busy_node_is_judged_if_it_shows_its_disk(names, broken):
    cluster = led()
    disk = {"current_term": 1, "voted_for": 2} | log(None)
    state = disk | log(None, "1")
    state |= {name: NotDurable(state[name], disk[name]) for name in names}
    event = NodeEvent(EventKind.TIMEOUT, "server2", 0)
    cluster.see(RecordedEvent(event, Reaction(state, is_busy=True)))
    assert cluster.broken == broken


@pytest.mark.slow
def test_only_the_claims_of_these_parameters_are_listed():
    assert "one_change_pending" not in led().coverage().judged
    assert "one_change_pending" in led(**AT_APPLY).coverage().judged
    assert "joint_phase" not in led().coverage().unreached
    assert "joint_phase" in led("joint").coverage().unreached


def permitted(cluster, action):
    peers = range(1, 5)
    return [
        n for n in peers if cluster.permits(action, {"server": "server2", "peer": f"server{n}"})
    ]


def test_single_changes_are_those_of_the_spec():
    cluster = led()
    assert permitted(cluster, "add_server") == [1]
    assert permitted(cluster, "remove_server") == [2, 3, 4]
    assert not cluster.permits("reconfigure", {"server": "server2", "members": ["server2"]})
    cluster.report(2, **log(None, "23", "2"))
    assert permitted(cluster, "add_server") == [1]
    assert permitted(cluster, "remove_server") == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("members", "is_permitted"), [([1, 2], True), ([], False), ([2, 3], False), ([2, 4], False)]
)
def test_joint_changes_are_those_of_the_spec(members, is_permitted):
    cluster = led("joint")
    cluster.report(2, **log(None, "234>23"))
    assert cluster.permits("reconfigure", {"server": "server2", "members": members}) == is_permitted
    assert permitted(cluster, "add_server") == permitted(cluster, "remove_server") == []
