"""Scenarios for mistakes in reads that bypass the log."""

from typing import Any

from .cluster import Cluster


def reads_before_first_commit(raft: Any) -> str | None:
    """A new leader is confirmed by a refusal, before it knows that a write is committed."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.write("a", 1)
    cluster.exchange("ab")
    cluster.elect("b", "c")
    cluster.drop()
    cluster.read("b")
    cluster.round_trip("b", "c")
    return cluster.harm


def reads_without_quorum(raft: Any) -> str | None:
    """A leader that is cut off gets a read after its successor has written."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.lead("b", "c")
    cluster.commit("b", "c", 1)
    cluster.read("a")
    return cluster.harm


def reads_lease_without_promise(raft: Any) -> str | None:
    """A follower answers the leader and elects another one right afterwards."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.tick("c")
    request = cluster.take("c", "b")
    cluster.tick("a")
    cluster.round_trip("a", "b")
    cluster.deliver(request)
    cluster.exchange("bc")
    cluster.write("c", 1)
    cluster.exchange("bc")
    cluster.read("a")
    return cluster.harm


def reads_join_round_in_flight(raft: Any) -> str | None:
    """The answer for a first read is delayed until a second one has begun."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.read("a")
    cluster.hop("a", "b")
    late = cluster.take("b", "a")
    cluster.drop()
    cluster.lead("c", "b")
    cluster.commit("c", "b", 1)
    cluster.read("a")
    cluster.deliver(late)
    return cluster.harm


def reads_old_beat_echoed(raft: Any) -> str | None:
    """A heartbeat from a leader's earlier life is refused during its next term."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.read("a")
    late = cluster.take("a", "b")
    cluster.drop()
    cluster.restart("a")
    cluster.lead("a", "bc")
    cluster.deliver(late)
    cluster.hop("b", "a")
    cluster.lead("c", "b")
    cluster.commit("c", "b", 1)
    cluster.read("a")
    return cluster.harm


def reads_leaving_leader_counts_itself(raft: Any) -> str | None:
    """A leader that removes itself reaches one member, while the other two go on."""
    cluster = Cluster(raft, founders="abcd")
    cluster.lead("a", "bcd")
    cluster.remove("a", "a")
    cluster.hop("a", "cd")
    cluster.drop()
    cluster.lead("c", "d")
    cluster.commit("c", "d", 1)
    cluster.read("a")
    cluster.round_trip("a", "b")
    return cluster.harm
