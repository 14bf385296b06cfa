"""Scenarios for mistakes in taking and installing snapshots."""

from typing import Any

from .cluster import Cluster


def snapshots_old_one_installed(raft: Any) -> str | None:
    """A snapshot arrives after its receiver has made a later one."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.commit("a", "c", 1)
    cluster.compact("a")
    cluster.tick("a")
    late = cluster.take("a", "b")
    cluster.spread("a", "bc")
    cluster.commit("a", "bc", 2)
    cluster.commit("a", "b", 3)
    cluster.compact("b")
    cluster.deliver(late)
    cluster.take_over("c", "b")
    return cluster.harm


def snapshots_suffix_dropped(raft: Any) -> str | None:
    """A late snapshot covers a prefix of the log of a follower that has restarted."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.write("a", 1)
    cluster.hop("a", "b")
    answer = cluster.take("b", "a")
    cluster.spread("a", "c")
    cluster.compact("a")
    cluster.tick("a")
    late = cluster.take("a", "b")
    cluster.deliver(answer)
    cluster.commit("a", "b", 2)
    cluster.restart("b")
    cluster.deliver(late)
    cluster.take_over("c", "b")
    return cluster.harm


def snapshots_current_term_in_label(raft: Any) -> str | None:
    """A follower that lags raises its term, takes a snapshot and campaigns."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.commit("a", "bc", 1)
    cluster.commit("a", "b", 2)
    cluster.tick("c")
    cluster.compact("c")
    cluster.restart("b")
    cluster.take_over("c", "b")
    return cluster.harm


def snapshots_empty_log_has_term_zero(raft: Any) -> str | None:
    """A server that lags asks for the vote of one whose entries are all in its snapshot."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.commit("a", "b", 1)
    cluster.compact("b")
    cluster.take_over("c", "b")
    return cluster.harm


def snapshots_uncommitted_configuration(raft: Any) -> str | None:
    """A leader takes a snapshot during a change, which its successor overwrites."""
    cluster = Cluster(raft, founders="abcd")
    cluster.lead("a", "bcd")
    cluster.commit("a", "bcd", 1)
    cluster.remove("a", "d")
    cluster.compact("a")
    cluster.drop()
    cluster.lead("b", "cd")
    cluster.spread("b", "acd")
    # If a still believes in abc, then a and c are a majority, and so are b and d of abd.
    cluster.remove("b", "c")
    cluster.spread("b", "d")
    cluster.commit("b", "d", 2)
    cluster.take_over("a", "c")
    return cluster.harm


def snapshots_append_into_compacted(raft: Any) -> str | None:
    """An Append arrives after its receiver has compacted the entries."""
    cluster = Cluster(raft)
    cluster.lead("a", "bc")
    cluster.write("a", 1)
    late = cluster.take("a", "b")
    cluster.spread("a", "bc")
    cluster.compact("b")
    cluster.deliver(late)
    return cluster.harm
