"""Scenarios for mistakes in what is written to disk and recovered from it."""

from typing import Any

from .cluster import Cluster


def persistence_vote_not_saved(raft: Any) -> str | None:
    """Two voters learn of a term from a hopeless candidate, vote, restart and vote again."""
    cluster = Cluster(raft, founders="abcde")
    cluster.lead("a", "bcde")
    cluster.commit("a", "bcd", 1)
    cluster.restart("a")
    cluster.tick("e")
    cluster.hop("e", "bd")
    cluster.tick("a")
    cluster.tick("c")
    cluster.round_trip("a", "bd")
    cluster.restart("b")
    cluster.restart("d")
    cluster.round_trip("c", "bd")
    return cluster.harm


def persistence_rename_not_synced(raft: Any) -> str | None:
    """The only follower that has a write loses power."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.commit("a", "b", 1)
    cluster.restart("b")
    cluster.take_over("c", "b")
    return cluster.harm


def persistence_written_in_place(raft: Any) -> str | None:
    """A follower loses power in the middle of a write."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.stall("b")
    cluster.write("a", 1)
    cluster.hop("a", "b")
    cluster.tear_write("b")
    return cluster.harm


def persistence_configuration_not_recovered(raft: Any) -> str | None:
    """A founder restarts after the cluster has grown, and campaigns beside a new member."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.add("a", "d")
    cluster.spread("a", "bcd")
    cluster.add("a", "e")
    cluster.spread("a", "bcde")
    cluster.restart("c")
    cluster.elect("c", "b")
    cluster.drop()
    cluster.elect("d", "ae")
    return cluster.harm


def persistence_leader_counts_unsaved(raft: Any) -> str | None:
    """A leader with a slow disk hears from one follower and loses power."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.stall("a")
    cluster.commit("a", "b", 1)
    cluster.restart("a")
    cluster.take_over("c", "a")
    return cluster.harm


def persistence_follower_acknowledges_early(raft: Any) -> str | None:
    """A follower with a slow disk gets an entry and loses power."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.stall("b")
    cluster.write("a", 1)
    cluster.round_trip("a", "b")
    cluster.restart("b")
    cluster.take_over("c", "b")
    return cluster.harm
