"""Properties of a lock service with fencing tokens.

Kleppmann, 'How to do distributed locking' (2016); Burrows, 'The Chubby lock service' (OSDI 2006),
section 2.4. Without clocks, two clients can believe that they hold the lock at the same time. The
storage still accepts writes in token order.
"""

from __future__ import annotations

from typing import Protocol

from quorate.language import Map, Nodes, Set, invariant, named, step_property, witness
from quorate.models.locks.service import Lease, LockClient, Message, Release, Write


class FencedLockSpec(Protocol):
    """A spec in which a service leases a lock to clients, and a storage accepts their writes."""

    clients: Nodes[LockClient]
    leases: Set[Lease]
    locked: bool
    newest: int
    believed: Map[LockClient, int]
    accepted: Set[Write]
    last: int
    messages: Set[Message]


def granted(spec: FencedLockSpec) -> Set[Lease]:
    """All leases that were ever granted."""
    return {message for message in spec.messages if isinstance(message, Lease)}


@named("Fencing")
@invariant
def fencing(spec: FencedLockSpec) -> bool:
    """Fencing: the storage's last write has the newest token of all that it has accepted."""
    return all(write.token <= spec.last for write in spec.accepted)


@named("TokensRise")
@step_property
def tokens_rise(spec: FencedLockSpec, after: FencedLockSpec) -> bool:
    """Fencing, step by step: the token of the last accepted write never decreases."""
    return spec.last <= after.last


@named("OneWriterPerToken")
@invariant
def one_writer_per_token(spec: FencedLockSpec) -> bool:
    """Fencing, for equal tokens: all accepted writes with the same token are of one client."""
    return all(
        write.client == other.client
        for write in spec.accepted
        for other in spec.accepted
        if write.token == other.token
    )


@named("TokensAreGivenOnce")
@invariant
def tokens_are_given_once(spec: FencedLockSpec) -> bool:
    """No token is given to two clients."""
    return all(
        lease.to == other.to
        for lease in granted(spec)
        for other in granted(spec)
        if lease.token == other.token
    )


@named("OneLease")
@invariant
def one_lease(spec: FencedLockSpec) -> bool:
    """Mutual exclusion at the service: at most one lease is active."""
    return all(lease == other for lease in spec.leases for other in spec.leases)


@named("leases-lock")
@invariant
def leases_lock(spec: FencedLockSpec) -> bool:
    """While a lease is active, the service considers the lock held."""
    return spec.locked or len(spec.leases) == 0


@named("given-tokens-are-known")
@invariant
def given_tokens_are_known(spec: FencedLockSpec) -> bool:
    """No client was told of a token above the newest that the service knows."""
    return all(lease.token <= spec.newest for lease in granted(spec))


@named("leases-were-granted")
@invariant
def leases_were_granted(spec: FencedLockSpec) -> bool:
    """A client holds only a token that it was granted."""
    return all(
        spec.believed[client] == 0 or Lease(spec.believed[client], client) in spec.messages
        for client in spec.clients
    )


@named("writers-had-leases")
@invariant
def writers_had_leases(spec: FencedLockSpec) -> bool:
    """A client shows the storage only tokens that it was given."""
    return all(
        Lease(message.token, message.client) in spec.messages
        for message in spec.messages
        if isinstance(message, Write)
    )


@named("accepted-were-sent")
@invariant
def accepted_were_sent(spec: FencedLockSpec) -> bool:
    """The storage accepts only writes that a client has sent."""
    return all(write in spec.messages for write in spec.accepted)


@named("two-believe")
@witness
def two_believe(spec: FencedLockSpec) -> bool:
    """Two clients believe that they hold the lock at the same time."""
    return any(
        spec.believed[client] > 0 and spec.believed[other] > 0 and client != other
        for client in spec.clients
        for other in spec.clients
    )


@named("two-have-written")
@witness
def two_have_written(spec: FencedLockSpec) -> bool:
    """The storage has accepted writes of two clients."""
    return any(write.client != other.client for write in spec.accepted for other in spec.accepted)


@named("stale-write-waits")
@witness
def stale_write_waits(spec: FencedLockSpec) -> bool:
    """A write is on its way that the storage will refuse: it has accepted a newer token."""
    return any(
        isinstance(message, Write) and message.token < spec.last for message in spec.messages
    )


@named("released-in-time")
@witness
def released_in_time(spec: FencedLockSpec) -> bool:
    """A client gives the lock back while its lease still runs."""
    return any(
        isinstance(message, Release) and Lease(message.token, message.client) in spec.leases
        for message in spec.messages
    )
