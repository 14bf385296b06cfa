"""Promises of replicated counters: each update counts, and counts once."""

from __future__ import annotations

from typing import TYPE_CHECKING

from quorate.language import Node, eventually_always, invariant, leads_to, step_property

if TYPE_CHECKING:
    from quorate.models.counters.gossip import GossipCounter
    from quorate.models.counters.shared import SharedCounter


# SharedCounter


@invariant
def no_lost_update(spec: SharedCounter) -> bool:
    """The value counts every finished increment."""
    return spec.value >= sum(spec.finished.values())


@invariant
def at_most_once(spec: SharedCounter) -> bool:
    """The value counts no more increments than have begun."""
    return spec.value <= sum(spec.begun.values())


@invariant
def distinct_results(spec: SharedCounter) -> bool:
    """The last increments of two clients have returned different values."""
    done = {c for c in spec.clients if spec.finished[c] > 0}
    return all(a == b or spec.result[a] != spec.result[b] for a in done for b in done)


@leads_to(when="busy", faults_stop=True)
def finishes(spec: SharedCounter, client: Node) -> bool:
    """Every increment finishes, given that the others make only so many."""
    return not spec.busy(client)


# GossipCounter


@invariant
def true_count(spec: GossipCounter) -> bool:
    """Together the replicas count each update once, unless it was lost with a disk."""
    p, n = spec.known(spec.p), spec.known(spec.n)
    if spec.disks_lost > 0:
        return p <= spec.increments and n <= spec.decrements
    return p == spec.increments and n == spec.decrements


@step_property
def every_update_counts(spec: GossipCounter, after: GossipCounter) -> bool:
    """No merge will swallow a new update, even after the loss of a disk."""
    return after.disks_lost > spec.disks_lost or (
        after.known(after.p) - spec.known(spec.p) >= after.increments - spec.increments
        and after.known(after.n) - spec.known(spec.n) >= after.decrements - spec.decrements
    )


@eventually_always(faults_stop=True)
def convergence(spec: GossipCounter) -> bool:
    """Once updates end, all replicas have one payload, and its value counts all they knew."""
    return spec.has_converged()
