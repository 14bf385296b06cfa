"""Raft with snapshots: stepped by hand along section 7."""

from __future__ import annotations

from copy import deepcopy
from typing import Any

import pytest

from quorate.language import Node
from quorate.language.base.failures import ActionDisabled
from quorate.models.raft.snapshots import InstallSnapshot, InstallSnapshotReply, RaftSnapshots
from quorate.models.raft.spec import AppendEntries, AppendEntriesReply, Entry, Role
from quorate.tests.models.raft.steps import elect, in_flight, replicate


def cluster(**given: Any) -> tuple[RaftSnapshots, list[Node]]:
    """A cluster before its first election."""
    bounds = {"max_term": 4, "max_log": 3, "max_messages": 12, **given}
    spec = RaftSnapshots(servers=3, values=1, max_compacted=3, max_transfers=4, **bounds)
    return spec, list(spec.servers)


def request(spec: RaftSnapshots, leader: Node, times: int = 1) -> None:
    """Append the same command several times."""
    for _ in range(times):
        spec.client_request(leader, next(iter(spec.values)))


def compacted(**given: Any) -> tuple[RaftSnapshots, list[Node]]:
    """A leader has committed two entries with one follower, and compacted its log."""
    spec, (a, b, c) = cluster(**given)
    elect(spec, a, b)
    request(spec, a, 2)
    replicate(spec, a, b)
    replicate(spec, a, b)
    spec.compact(a)
    assert (spec.snapshot_index[a], spec.commit_index[a]) == (2, 2)
    return spec, [a, b, c]


def offer(spec: RaftSnapshots, leader: Node, follower: Node) -> InstallSnapshot:
    """The leader has to send its snapshot, and does."""
    spec.send_entries(leader, follower)
    found = in_flight(spec.transfers, InstallSnapshot, follower)
    assert isinstance(found, InstallSnapshot)
    return found


def test_a_lagging_follower_gets_the_snapshot_and_then_the_later_entries() -> None:
    spec, (a, b, c) = compacted()
    spec.receive_install_snapshot(offer(spec, a, c))
    assert spec.log[c] == spec.log[b] == [Entry(1, v) for v in spec.values for _ in range(2)]
    assert (spec.snapshot_index[c], spec.commit_index[c]) == (2, 2)
    spec.receive_install_snapshot_reply(in_flight(spec.transfers, InstallSnapshotReply, a))
    assert (spec.match_index[a][c], spec.next_index[a][c]) == (2, 3)
    request(spec, a)
    replicate(spec, a, c)
    assert (len(spec.log[c]), spec.commit_index[a]) == (3, 3)


def test_a_heartbeat_is_a_snapshot_too_where_the_entry_before_is_gone() -> None:
    spec, (a, b, c) = compacted()
    spec.send_heartbeat(a, c)
    assert in_flight(spec.transfers, InstallSnapshot, c).data == spec.log[b]
    assert not spec.network


def test_taking_a_snapshot_is_not_installing_one() -> None:
    spec, (_, b, _) = compacted()
    before = deepcopy(spec)
    spec.compact(b)
    assert not before.snapshot_installed(spec)


def test_a_wipe_takes_the_snapshot_too() -> None:
    spec, (a, _, _) = compacted()
    spec.wipe(a)
    assert (spec.snapshot_index[a], spec.commit_index[a], spec.log[a]) == (0, 0, [])
    assert spec.snapshot_is_committed()


def test_compaction_needs_newly_committed_entries() -> None:
    spec, (a, b, c) = compacted()
    spec.compact(b)
    assert spec.snapshot_index[b] == 1, "it has not heard of more"
    for server in (a, b, c):
        with pytest.raises(ActionDisabled):
            spec.compact(server)


def test_a_restart_begins_at_the_snapshot() -> None:
    spec, (a, _, c) = compacted(max_crashes=1)
    spec.crash_node(a)
    spec.restart_node(a)
    assert (spec.commit_index[a], len(spec.log[a]), spec.role[a]) == (2, 2, Role.FOLLOWER)
    assert spec.commit_index[c] == 0


def test_a_snapshot_of_an_earlier_term_is_refused() -> None:
    spec, (a, b, c) = compacted()
    late = offer(spec, a, c)
    elect(spec, b, c)
    spec.receive_install_snapshot(late)
    assert (spec.snapshot_index[c], spec.log[c]) == (0, [])
    refusal = in_flight(spec.transfers, InstallSnapshotReply, a)
    assert (refusal.term, refusal.match_index) == (2, 0)
    spec.receive_install_snapshot_reply(refusal)
    assert spec.role[a] is Role.FOLLOWER


def test_what_follows_the_last_included_entry_is_retained() -> None:
    """Step 6; entries and snapshot were sent before the follower had anything."""
    spec, (a, b, c) = cluster(batch=3)
    elect(spec, a, b)
    request(spec, a)
    replicate(spec, a, b)
    request(spec, a)
    spec.send_entries(a, c)
    late = in_flight(spec.network, AppendEntries, c)
    # The message carries the leader's earlier commitIndex.
    early = AppendEntries(a, c, 1, 0, 0, late.entries, 0)
    spec.network.add(early)
    spec.receive_append_entries(early)
    spec.compact(a)
    message = offer(spec, a, c)
    before = deepcopy(spec)
    spec.receive_install_snapshot(message)
    assert before.suffix_retained(spec)
    assert (len(spec.log[c]), spec.snapshot_index[c], spec.commit_index[c]) == (2, 1, 1)


def test_a_log_with_another_entry_there_is_discarded_whole() -> None:
    """Step 7."""
    spec, (a, b, c) = cluster()
    elect(spec, c, b)
    request(spec, c, 3)
    spec.see_term(a, 1)
    elect(spec, a, b)
    request(spec, a, 2)
    replicate(spec, a, b)
    replicate(spec, a, b)
    spec.compact(a)
    spec.next_index[a][c] = 1
    message = offer(spec, a, c)
    before = deepcopy(spec)
    spec.receive_install_snapshot(message)
    assert before.conflict_discarded(spec)
    assert spec.log[c] == spec.log[a]


def test_a_snapshot_that_comes_late_changes_nothing() -> None:
    spec, (a, b, _) = compacted()
    spec.next_index[a][b] = 1
    message = offer(spec, a, b)
    spec.commit_index[b] = 2
    before = deepcopy(spec)
    spec.receive_install_snapshot(message)
    assert not before.snapshot_installed(spec)
    assert (spec.snapshot_index[b], spec.commit_index[b]) == (0, 2)
    assert in_flight(spec.transfers, InstallSnapshotReply, a).match_index == 2


def test_entries_that_the_snapshot_covers_are_passed_over() -> None:
    spec, (a, b, _) = compacted()
    spec.commit_index[b] = 1
    spec.compact(b)
    value = next(iter(spec.values))
    late = AppendEntries(a, b, 1, 0, 0, [Entry(1, value)], 0)
    spec.network.add(late)
    spec.receive_append_entries(late)
    assert in_flight(spec.network, AppendEntriesReply, a).match_index == 1
    assert len(spec.log[b]) == 2
