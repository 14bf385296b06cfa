"""Promises of sharded stores, and of Chord's ring."""

from __future__ import annotations

from typing import TYPE_CHECKING

from quorate.language import always_eventually, eventually_always, invariant, leads_to, named
from quorate.models.environment.rings import is_between
from quorate.models.sharding.chord import Id

if TYPE_CHECKING:
    from quorate.models.sharding.chord import Chord
    from quorate.models.sharding.chord_system import ChordSystem
    from quorate.models.sharding.spec import Sharding
    from quorate.models.sharding.store import ShardedStore


# Sharding


@invariant
def one_owner(spec: Sharding) -> bool:
    """At most one node owns the range."""
    return sum(1 for n in spec.nodes if spec.owns[n]) <= 1


@invariant
def reads_are_fresh(spec: Sharding) -> bool:
    """A node that serves has the latest acknowledged write."""
    return all(spec.data[n] == spec.writes for n in spec.nodes if spec.serves[n])


@always_eventually(faults_stop=True)
def settles(spec: Sharding) -> bool:
    """The range has an owner, and all old copies are released."""
    return any(spec.owns[n] for n in spec.nodes) and all(spec.heir[n] is None for n in spec.nodes)


# ShardedStore


@invariant
def distinct_replicas(spec: ShardedStore) -> bool:
    """Each arc is placed on `copies` distinct members, or on all. Section 4.3."""
    view = spec.views[-1]
    wanted = min(spec.copies, len(view.members))
    return all(len(set(group.holders) & view.members) == wanted for group in view.groups)


@invariant
def minimal_movement(spec: ShardedStore) -> bool:
    """An arc moves only to the node that joins, or from the node that leaves. Section 4.2."""
    old, new = spec.views[max(len(spec.views) - 2, 0)], spec.views[-1]
    for arc in range(spec.arcs):
        before, after = set(old.groups[arc].holders), set(new.groups[arc].holders)
        if (after - before) & old.members and (before - after) & new.members:
            return False
    return True


@named("one_owner")
@invariant
def one_owner_in_store(spec: ShardedStore) -> bool:
    """At most one node can complete new requests for an arc."""
    return all(
        sum(1 for n in spec.nodes if spec.can_serve(n, arc)) <= 1 for arc in range(spec.arcs)
    )


@named("reads_are_fresh")
@invariant
def reads_are_fresh_in_store(spec: ShardedStore) -> bool:
    """A read returns nothing older than a write that was acknowledged or read before it."""
    return not spec.stale


@invariant
def no_lost_write(spec: ShardedStore) -> bool:
    """All copies from the last epoch that served, or a later one, have its latest write."""
    return all(
        spec.copy[n][arc].data >= spec.latest[arc]
        for arc in range(spec.arcs)
        for n in spec.nodes
        if spec.copy[n][arc].epoch >= spec.served[arc]
    )


@invariant
def fully_replicated(spec: ShardedStore) -> bool:
    """All holders of some recent view have an arc's latest write, even during a hand-over."""
    return all(
        any(spec.is_held(arc, view, spec.served[arc]) for view in spec.views)
        for arc in range(spec.arcs)
    )


@named("settles")
@always_eventually(faults_stop=True, once="viable")
def settles_in_store(spec: ShardedStore) -> bool:
    """The last view's holders have their arcs, no client waits, and old copies are gone."""
    return all(
        spec.is_held(arc, spec.views[-1], spec.group(n, arc).epoch)
        and spec.known[n] == len(spec.views) - 1
        and spec.asked[n][arc] is None
        and not spec.is_busy(n, arc)
        for arc in range(spec.arcs)
        for n in spec.nodes
        if spec.up[n]
    )


# Chord


@invariant
def at_most_one_ring(spec: Chord) -> bool:
    """All ring members reach one another."""
    ring = {n for n in spec.members if spec.reaches(n, n)}
    return all(spec.reaches(a, b) for a in ring for b in ring)


@invariant
def ordered_ring(spec: Chord) -> bool:
    """No ring member passes over another."""
    ring = {n for n in spec.members if spec.reaches(n, n)}
    return not any(is_between(a, b, spec.best(a)) for a in ring for b in ring)


@eventually_always(faults_stop=True)
def ideal(spec: Chord) -> bool:
    """All pointers are right."""
    return all(
        spec.successors[n][0] == spec.next_member(n)
        and spec.successors[n][1:] == spec.successors[spec.next_member(n)][:-1]
        and spec.predecessor[spec.next_member(n)] == n
        for n in spec.members
    )


# ChordSystem


@leads_to(when="is_joining", faults_stop=True)
def joins_end(spec: ChordSystem, node: Id) -> bool:
    """A newcomer finds its place, or gives up on a dead contact."""
    return not spec.is_joining(node)
