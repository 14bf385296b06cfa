"""Scenarios for mistakes in changes of members."""

from typing import Any

from .cluster import Cluster


def membership_change_before_first_commit(raft: Any) -> str | None:
    """Two leaders in a row each remove another server from the same four."""
    cluster = Cluster(raft, founders="abcd")
    cluster.lead("a", "bcd")
    cluster.remove("a", "d")
    cluster.drop()
    cluster.elect("b", "cd")
    cluster.drop()
    cluster.remove("b", "c")
    cluster.spread("b", "d")
    cluster.commit("b", "d", 1)
    cluster.take_over("a", "c")
    return cluster.harm


def membership_overlapping_changes(raft: Any) -> str | None:
    """A leader that reaches one follower removes two servers of five."""
    cluster = Cluster(raft, founders="abcde")
    cluster.lead("a", "bcde")
    cluster.remove("a", "e")
    cluster.remove("a", "d")
    cluster.commit("a", "b", 1)
    cluster.take_over("c", "de")
    return cluster.harm


def membership_no_rollback(raft: Any) -> str | None:
    """A leader's change is overwritten by the entries of its successor."""
    cluster = Cluster(raft, founders="abcd")
    cluster.lead("a", "bcd")
    cluster.commit("a", "bcd", 1)
    cluster.remove("a", "d")
    cluster.drop()
    cluster.lead("b", "cd")
    cluster.spread("b", "acd")
    # If a still believes in abc, then a and c are a majority, and so are b and d of abd.
    cluster.remove("b", "c")
    cluster.spread("b", "d")
    cluster.elect("a", "c")
    cluster.drop()
    cluster.elect("d", "b")
    return cluster.harm


def membership_joint_majority_of_union(raft: Any) -> str | None:
    """A joint change reaches the new servers only."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.reconfigure("a", "ade")
    cluster.spread("a", "de")
    cluster.commit("a", "de", 1)
    cluster.take_over("b", "c")
    return cluster.harm


def membership_inherited_joint_left_early(raft: Any) -> str | None:
    """A leader is elected again with a joint configuration that only it has."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.reconfigure("a", "ade")
    cluster.drop()
    cluster.restart("a")
    cluster.elect("a", "bd")
    cluster.spread("a", "de")
    cluster.commit("a", "de", 1)
    cluster.take_over("b", "c")
    return cluster.harm


def membership_stale_after_install(raft: Any) -> str | None:
    """A leader's change is overwritten by the snapshot of its successor."""
    cluster = Cluster(raft, founders="abcd")
    cluster.lead("a", "bcd")
    cluster.remove("a", "d")
    cluster.drop()
    cluster.lead("b", "cd")
    cluster.commit("b", "cd", 1)
    cluster.compact("b")
    cluster.spread("b", "acd")
    # If a still believes in abc, then a and c are a majority, and so are b and d of abd.
    cluster.remove("b", "c")
    cluster.spread("b", "d")
    cluster.elect("a", "c")
    cluster.drop()
    cluster.elect("d", "b")
    return cluster.harm
