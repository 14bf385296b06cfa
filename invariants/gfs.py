"""Promises of the Google File System to the clients that append and read records."""

from __future__ import annotations

from typing import TYPE_CHECKING

from quorate.language import eventually_always, invariant, step_property
from quorate.models.gfs import messages as m

if TYPE_CHECKING:
    from quorate.models.gfs.spec import Gfs
    from quorate.models.gfs.upkeep import Upkeep


# Gfs


@invariant
def unique_primary(spec: Gfs) -> bool:
    """At most one server trusts in a lease."""
    return len({s for s in spec.servers if spec.trusted[s] > 0}) <= 1


@invariant
def primary_order(spec: Gfs) -> bool:
    """All replicas that have a record have it at the same offset."""
    return all(
        x != y or x == m.PADDING or i == j
        for a in spec.servers
        for b in spec.servers
        for i, x in enumerate(spec.data[a])
        for j, y in enumerate(spec.data[b])
    )


@invariant
def durability(spec: Gfs) -> bool:
    """An acknowledged record is on every replica that is neither damaged nor stale."""
    return all(spec.is_complete(s) for s in spec.servers if spec.is_good(s))


@invariant
def no_stale_read(spec: Gfs) -> bool:
    """A read returns all records that were acknowledged before the master was asked."""
    return not spec.read_stale


@eventually_always(faults_stop=True)
def fully_replicated(spec: Gfs) -> bool:
    """In the end all servers have a good replica, unless none is left to copy."""
    good = {s for s in spec.servers if spec.is_good(s)}
    return not good or good == spec.servers


# Upkeep


@step_property
def only_garbage_is_deleted(spec: Upkeep, after: Upkeep) -> bool:
    """A running server deletes only a replica that is stale by both logs."""
    return all(
        spec.version[s] < min(spec.log.version, spec.backup.version)
        for s in spec.servers
        if spec.stored[s] and after.up[s] and not after.stored[s]
    )
