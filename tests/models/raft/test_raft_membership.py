"""Raft with membership changes, stepped by hand along chapter 4."""

from __future__ import annotations

from typing import Any

import pytest

from quorate.language import Node
from quorate.language.base.failures import ActionDisabled
from quorate.models.raft.membership import MembershipMode, RaftMembership
from quorate.models.raft.spec import Role
from quorate.tests.models.raft.steps import campaign, replicate


def cluster(servers: int = 3, **given: Any) -> tuple[RaftMembership, list[Node], list[Any]]:
    """A cluster before its first election, of all servers; and its values."""
    bounds: dict[str, Any] = {"max_term": 4, "max_log": 6, "max_messages": 12}
    bounds = bounds | {"membership": MembershipMode.SINGLE_SERVER} | given
    spec = RaftMembership(servers=servers, values=4, **bounds)
    everybody = list(spec.servers)
    if spec.membership is not MembershipMode.NONE:
        spec.first = [set(everybody[: servers - spec.newcomers])]
    return spec, everybody, list(spec.values)


def leading(**given: Any) -> tuple[RaftMembership, list[Node], list[Any]]:
    """The first server leads, and has committed a command with the second."""
    spec, everybody, values = cluster(**given)
    campaign(spec, everybody[0], everybody[1])
    spec.client_request(everybody[0], values[0])
    replicate(spec, everybody[0], everybody[1])
    assert spec.commit_index[everybody[0]] == 1
    return spec, everybody, values


def test_a_configuration_counts_from_the_log_on_and_the_next_waits_for_its_commit() -> None:
    """4.1."""
    spec, (a, b, c), (_, one, two, _) = leading()
    spec.remove_server(a, c, one)
    assert spec.configuration(a) == [{a, b}]
    assert spec.configuration(b) == [{a, b, c}]
    with pytest.raises(ActionDisabled):
        spec.remove_server(a, b, two)
    with pytest.raises(ActionDisabled):
        spec.send_entries(a, c)
    replicate(spec, a, b)
    assert spec.commit_index[a] == 2
    spec.remove_server(a, b, two)
    assert (spec.commit_index[a], spec.configuration(a)) == (3, [{a}])


def test_a_change_waits_for_an_entry_of_the_term() -> None:
    """Ongaro, raft-dev, 10 July 2015; joint changes do not."""
    spec, (a, b, c), (_, one, _, _) = cluster()
    campaign(spec, a, b)
    with pytest.raises(ActionDisabled):
        spec.remove_server(a, c, one)
    joint, (d, e, f), (_, two, three, _) = cluster(membership=MembershipMode.JOINT)
    campaign(joint, d, e)
    joint.reconfigure(d, {e, f}, two, three)
    assert joint.configuration(d) == [{d, e, f}, {e, f}]


def test_a_new_server_hears_at_once_and_counts() -> None:
    spec, (a, b, c), (_, one, *_) = leading(newcomers=1)
    with pytest.raises(ActionDisabled):
        spec.time_out(c)
    spec.add_server(a, c, one)
    assert spec.next_index[a][c] == 2
    replicate(spec, a, b)
    assert spec.commit_index[a] == 2
    spec.time_out(b)
    assert {m.to for m in spec.network} == {a, c}


def test_a_removed_server_cannot_rejoin() -> None:
    spec, (a, b, c), (_, one, two, _) = leading()
    spec.remove_server(a, c, one)
    replicate(spec, a, b)
    with pytest.raises(ActionDisabled):
        spec.add_server(a, c, two)


def test_a_removed_leader_leads_until_that_is_committed_and_does_not_count_itself() -> None:
    """4.2.2."""
    spec, (a, b, c), (_, one, _, _) = leading()
    replicate(spec, a, c)
    spec.remove_server(a, a, one)
    replicate(spec, a, b)
    assert (spec.role[a], spec.commit_index[a]) == (Role.LEADER, 1)
    replicate(spec, a, c)
    assert (spec.role[a], spec.commit_index[a]) == (Role.FOLLOWER, 2)
    with pytest.raises(ActionDisabled):
        spec.time_out(a)


def test_a_server_outside_its_configuration_may_be_needed_as_leader() -> None:
    """4.2.2, and Figure 4.6: it campaigns until the change is committed, on others' votes."""
    spec, (a, b, c), (_, one, _, _) = leading()
    replicate(spec, a, c)
    spec.remove_server(a, a, one)
    spec.see_term(a, 2)
    campaign(spec, a, b)
    assert spec.role[a] is Role.CANDIDATE
    campaign(spec, a, b, c)
    assert spec.role[a] is Role.LEADER


def test_a_joint_configuration_needs_both_majorities_and_leads_to_the_new_one() -> None:
    """4.3."""
    spec, (a, b, c, d), (_, joint, new, _) = leading(
        servers=4, newcomers=1, membership=MembershipMode.JOINT
    )
    spec.reconfigure(a, {c, d}, joint, new)
    replicate(spec, a, b)
    replicate(spec, a, c)
    replicate(spec, a, c)
    assert spec.commit_index[a] == 1, "a majority of C_old has it, and none of C_new"
    spec.next_index[a][d] = 1
    replicate(spec, a, d)
    replicate(spec, a, d)
    assert (spec.commit_index[a], spec.configuration(a)) == (2, [{c, d}])
    replicate(spec, a, c)
    replicate(spec, a, d)
    assert (spec.commit_index[a], spec.role[a]) == (3, Role.FOLLOWER)


def test_where_configurations_wait_for_being_applied() -> None:
    spec, (a, b, c), (_, one, two, _) = leading(max_applied=3, max_crashes=0)
    spec.remove_server(a, c, one)
    replicate(spec, a, b)
    assert spec.configuration(a) == [{a, b, c}]
    with pytest.raises(ActionDisabled):
        spec.remove_server(a, b, two)
    spec.apply_committed(a)
    spec.apply_committed(a)
    spec.remove_server(a, b, two)
    replicate(spec, a, b)
    with pytest.raises(ActionDisabled):
        spec.time_out(b)
    spec.apply_committed(b)
    spec.apply_committed(b)
    spec.time_out(b)


def test_a_value_stands_for_one_thing() -> None:
    spec, (a, _, c), (command, one, two, _) = leading()
    with pytest.raises(ActionDisabled):
        spec.remove_server(a, c, command)
    spec.remove_server(a, c, one)
    with pytest.raises(ActionDisabled):
        spec.client_request(a, one)
    with pytest.raises(ActionDisabled):
        spec.client_request(a, two)
