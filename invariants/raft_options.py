"""Promises that the options of Raft add to those of `raft.py`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol

from quorate.language import Map, Node, always_possible, derives, for_nodes, invariant, recovers
from quorate.models.raft.membership import Configuration, MembershipMode
from quorate.models.raft.spec import ClientCommand

if TYPE_CHECKING:
    from quorate.models.raft.membership import RaftMembership
    from quorate.models.raft.sessions import RaftSessions
    from quorate.models.raft.snapshots import RaftSnapshots


# RaftMembership


@always_possible(
    by=(
        "send_entries",
        "receive_append_entries",
        "receive_append_entries_reply",
        "receive_request_vote",
        "receive_request_vote_reply",
    )
)
def change_can_end(spec: RaftMembership) -> bool:
    """A leader can commit the configurations in its log, unless a newer term begins (4.2.2).

    It covers any server elected in its current term, and assumes that leaders do not crash.
    """
    return all(
        server not in spec.elected[spec.current_term[server]]
        or spec.is_settled(server, spec.commit_index[server])
        for server in spec.servers
    )


@invariant
def removed_not_needed(spec: RaftMembership) -> bool:
    """Once a removal is committed, the remaining servers can elect one of them (4.1)."""
    return spec.membership is MembershipMode.NONE or all(
        spec.can_elect(spec.servers - spec.removed(server)) for server in spec.servers
    )


class ReportedMembership(Protocol):
    """The spec's table of configurations, and the part of it that each server knows."""

    configurations: Map[ClientCommand, Configuration]
    logged_configurations: Map[Node, dict[ClientCommand, Configuration]]


@derives("first")
def founders(spec: RaftMembership) -> None:
    """The first configuration has all servers but the first `newcomers`."""
    servers = sorted(spec.servers, key=lambda server: server.index)
    spec.first = [set(servers[spec.newcomers :])]


@derives(
    "configurations", adds={"logged_configurations": Map[Node, dict[ClientCommand, Configuration]]}
)
def configurations_so_far(spec: ReportedMembership) -> None:
    """A value stands for the configuration that some server has logged under it."""
    for logged in spec.logged_configurations.values():
        for value, configuration in logged.items():
            spec.configurations[value] = configuration


@for_nodes(replaces="one_change_pending")
def _one_change_pending_while_up(spec: RaftMembership) -> bool:
    """Only its restart shows the commitIndex that a server has stored."""
    return spec.max_applied == 0 or all(
        spec.last_change(server, max(spec.last_change(server, len(spec.log[server])) - 1, 0))
        <= spec.commit_index[server]
        for server in spec.servers
        if spec.up[server]
    )


@recovers
def members_commit_again(before: RaftMembership, spec: RaftMembership) -> bool:
    """A leader and all members of its configuration commit a further entry."""
    settled = max(before.commit_index.values())
    return any(
        all(spec.commit_index[member] > settled for member in spec.peers(leader) | {leader})
        for leader in spec.servers
        if spec.leads(leader)
    )


# RaftSessions


@invariant
def executed_once(spec: RaftSessions) -> bool:
    """No state machine executes a command twice (6.3)."""
    return all(spec.executed[s][v] <= 1 for s in spec.servers for v in spec.values)


# RaftSnapshots


@always_possible(
    by=(
        "send_entries",
        "receive_request_vote",
        "receive_request_vote_reply",
        "receive_append_entries",
        "receive_append_entries_reply",
        "receive_install_snapshot",
        "receive_install_snapshot_reply",
        "restart_node",
    )
)
def followers_catch_up(spec: RaftSnapshots) -> bool:
    """A leader can always bring every follower up to date, even after compaction (7)."""
    return all(
        spec.next_index[leader][s] > len(spec.log[leader])
        for leader in spec.servers
        if spec.leads(leader)
        for s in spec.servers - {leader}
    )
