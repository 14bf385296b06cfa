"""Scenarios for mistakes in the order of events inside one server."""

from typing import Any

from .cluster import Cluster


def races_changes_during_write(raft: Any) -> str | None:
    """A follower gets a second entry while it writes the first."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.stall("b")
    cluster.write("a", 1)
    cluster.hop("a", "bc")
    cluster.write("a", 2)
    cluster.hop("a", "b")
    cluster.finish_write("b")
    cluster.hop("b", "a")
    cluster.restart("b")
    cluster.take_over("c", "b")
    return cluster.harm


def races_repeat_overtakes_write(raft: Any) -> str | None:
    """A follower gets an entry again while it still writes it."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.stall("b")
    cluster.write("a", 1)
    cluster.hop("a", "b")
    cluster.tick("a")
    cluster.round_trip("a", "b")
    cluster.restart("b")
    cluster.take_over("c", "b")
    return cluster.harm


def races_saved_index_outlives_cut(raft: Any) -> str | None:
    """A deposed leader loses power while it writes the entries that replace its own."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.write("a", 1)
    cluster.write("a", 2)
    cluster.drop()
    cluster.elect("b", "ac")
    cluster.drop()
    cluster.stall("a")
    cluster.commit("b", "a", 3)
    cluster.restart("a")
    cluster.take_over("a", "c")
    return cluster.harm


def races_compaction_overtaken(raft: Any) -> str | None:
    """A follower installs the leader's snapshot while its own is due."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.compact("a")
    cluster.commit("a", "b", 1)
    cluster.commit("a", "b", 2)
    cluster.compact("a")
    cluster.spread("a", "c")
    cluster.commit("a", "c", 3)
    cluster.compact("c")
    cluster.take_over("b", "c")
    return cluster.harm


def races_term_stamped_late(raft: Any) -> str | None:
    """A leader is deposed while its Appends wait for the disk."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.stall("a")
    cluster.write("a", 1)
    cluster.elect("b", "ac")
    cluster.spread("b", "c")
    cluster.commit("b", "c", 2)
    cluster.resume("a")
    cluster.hop("a", "c")
    cluster.take_over("a", "c")
    return cluster.harm


def races_overlapping_writes(raft: Any) -> str | None:
    """A follower's disk finishes the newer of two writes first."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.stall("b")
    cluster.write("a", 1)
    cluster.hop("a", "bc")
    cluster.write("a", 2)
    cluster.hop("a", "b")
    cluster.resume("b", newest_first=True)
    cluster.hop("b", "a")
    cluster.restart("b")
    cluster.take_over("c", "b")
    return cluster.harm
