"""Scenarios in which flaws of changes of members show."""

from __future__ import annotations

from quorate.implementations.raft import (
    AddServer,
    ApplyCommitted,
    LocalError,
    MembershipMode,
    RaftCore,
    RaftFlaw,
    RaftJournal,
    RaftRole,
    Reconfigure,
    RemoveServer,
)
from quorate.tests.implementations.raft.cluster import Cluster
from quorate.tests.implementations.raft.flaw_cases import shows

SINGLE = {"membership": MembershipMode.SINGLE}


def error_of(c: Cluster, event: AddServer | RemoveServer) -> bool:
    try:
        c.step(1, event)
    except LocalError:
        return True
    return False


@shows(
    RaftFlaw.CONFIG_BEFORE_OWN_TERM_COMMIT,
    True,
    False,
    servers=4,
    options={**SINGLE, "no_op": False},
)
def change_before_a_commit(c: Cluster) -> object:
    c.elect(1, 2, 3)
    return error_of(c, RemoveServer("2"))


@shows(
    RaftFlaw.CONFIG_AT_APPLY_TIME_WITHOUT_GUARD,
    (RaftRole.FOLLOWER, {1: {"1"}}),
    (RaftRole.LEADER, {1: {"1"}, 2: {"2"}}),
    options={**SINGLE, "configuration_at_apply": True, "lazy_apply": True},
)
def two_removed_servers_elect_each_other(c: Cluster) -> object:
    c.elect(1, 2)
    for removed in ("3", "2"):
        c.copy(1, 2)
        c.step(1, ApplyCommitted())
        c.step(1, RemoveServer(removed))
    c.copy(1, 2)
    assert c[2].commit_index == 2
    assert c[2].last_applied == 0
    c.time_out(2)
    if c[2].role is RaftRole.CANDIDATE:
        c.vote(2, 3)
    return c[2].role, c.led


@shows(
    RaftFlaw.JOINT_QUORUM_OVER_UNION,
    None,
    {"4"},
    servers=5,
    options={"membership": MembershipMode.JOINT, "voters": 3},
)
def majority_of_all(c: Cluster) -> object:
    c.elect(1, 2)
    c.copy(1, 2)
    c.step(1, Reconfigure(("3", "4", "5")))
    for follower in (3, 4):
        while c[1].match_index[str(follower)] < 2:
            c.copy(1, follower, entries=False)
            if c[1].next_index[str(follower)] <= 2:
                c.copy(1, follower)
    c.elect(4, 3, 5)
    return c.led.get(2)


@shows(RaftFlaw.IDENTITY_REUSED_AFTER_WIPE, True, False, options=SINGLE)
def removed_server_comes_back(c: Cluster) -> object:
    c.elect(1, 2)
    c.copy(1, 2)
    c.step(1, RemoveServer("3"))
    c.copy(1, 2)
    assert c[1].commit_index == 2
    return error_of(c, AddServer("3"))


@shows(RaftFlaw.PREMATURE_RETIREMENT, RaftRole.LEADER, RaftRole.FOLLOWER, options=SINGLE)
def leader_removes_itself(c: Cluster) -> object:
    c.elect(1, 2)
    c.copy(1, 2)
    c.step(1, RemoveServer("1"))
    return c[1].role


@shows(
    RaftFlaw.COMMIT_INDEX_WRITTEN_APART,
    (2, 0),
    (3, 0),
    options={"membership": MembershipMode.JOINT, "configuration_at_apply": True},
)
def crash_before_the_last_record(c: Cluster) -> object:
    c.elect(1, 2)
    c.step(1, Reconfigure(("1", "2")))
    c.copy(1, 2)
    c.copy(1, 2)
    core, _ = RaftCore.recover("2", "123", RaftJournal(c.logs["2"]).load()[:-1], c.options)
    return core.last_index, core.commit_index
