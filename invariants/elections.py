"""Promises of particular elections. `leader_election.py` has those of any ring."""

from __future__ import annotations

from typing import TYPE_CHECKING

from quorate.language import (
    eventually,
    eventually_always,
    for_nodes,
    invariant,
    is_quorum,
    named,
    recovers,
)

if TYPE_CHECKING:
    from quorate.models.leader_election.bully import Bully
    from quorate.models.leader_election.chang_roberts import ChangRoberts
    from quorate.models.leader_election.ring_progress import RingProgress
    from quorate.models.zab.election import Election


# Bully


@invariant
def unique_leader(spec: Bully) -> bool:
    """At most one node acts as coordinator. Needs a detector that does not err."""
    return sum(spec.coordinator[n] == n for n in spec.nodes) <= 1


@invariant
def agreement(spec: Bully) -> bool:
    """All normal nodes name the same coordinator. Needs a detector that does not err."""
    return len({spec.coordinator[n] for n in spec.normal()}) <= 1


@invariant
def one_leader_per_epoch(spec: Bully) -> bool:
    """Normal nodes of one election agree on coordinator and members, and are members."""
    return all(
        spec.coordinator[a] == spec.coordinator[b]
        and spec.members[a] == spec.members[b]
        and a in spec.members[b]
        for a in spec.normal()
        for b in spec.normal()
        if spec.favourite(a) == spec.favourite(b) and spec.epoch[a] == spec.epoch[b]
    )


@eventually_always(faults_stop=True)
def highest_leads(spec: Bully) -> bool:
    """All running nodes are normal under the highest of them, and in its latest epoch."""
    running = {n for n in spec.nodes if spec.up[n]}
    return (
        all(
            spec.coordinator[n] == max(running) and spec.epoch[n] == spec.incarnation[max(running)]
            for n in running & spec.normal()
        )
        and running <= spec.normal()
    )


# ChangRoberts


@invariant
def leader_is_highest(spec: ChangRoberts) -> bool:
    """Only the highest initiator is ever named as leader."""
    highest = max(spec.initiators, default=None)
    return all(spec.leader[p] is None or spec.leader[p] == highest for p in spec.processes)


@eventually(faults_stop=True)
def termination(spec: ChangRoberts) -> bool:
    """If there is an initiator, somebody wins."""
    return not spec.initiators or spec.elected()


@eventually_always(faults_stop=True)
def all_learn(spec: ChangRoberts) -> bool:
    """If there is an initiator and the winner announces itself, all know the leader."""
    return not (spec.initiators and spec.announces) or spec.announced()


# RingProgress


@named("termination")
@eventually
def termination_on_ring(spec: RingProgress) -> bool:
    """Some process becomes the leader."""
    return len(spec.leaders) > 0


# Election


@invariant
def leader_is_up_to_date(spec: Election) -> bool:
    """An elected server has the latest history of some quorum."""
    return all(
        is_quorum({one for one in spec.servers if spec.covers(leader, one)}, spec.servers)
        for leader in spec.servers
        if leader in spec.elected.values()
    )


@eventually_always(faults_stop=True)
def election_settles(spec: Election) -> bool:
    """A quorum does not look for a leader for ever."""
    looking = {server for server in spec.servers if spec.vote[server] is not None}
    return not is_quorum(looking, spec.servers)


@for_nodes(only=True, stricter=True)
@invariant
def votes_for_no_worse(spec: Election) -> bool:
    """A server votes for no candidate whose history is behind its own."""
    return all(
        (vote.epoch, vote.zxid) >= (own.epoch, own.zxid)
        for server in spec.servers
        if (vote := spec.vote[server]) is not None and (own := spec.own[server]) is not None
    )


@recovers
def election_ends(before: Election, spec: Election) -> bool:
    """A quorum has settled on a leader."""
    settled = {server for server in spec.servers if spec.elected[server] is not None}
    return is_quorum(settled, spec.servers)
