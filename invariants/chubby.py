"""Properties of Chubby's sessions, locks and sequencers (Burrows, OSDI 2006, 2.4, 2.8 and 2.9)."""

from __future__ import annotations

from quorate.language import invariant, leads_to, named, step_property, step_witness, witness
from quorate.models.locks.chubby import Chubby, Phase
from quorate.models.locks.service import LockClient, Release, Write


@named("MutualExclusion")
@invariant
def mutual_exclusion(spec: Chubby) -> bool:
    """At most one client may use the lock."""
    return sum(spec.may_write(client) for client in spec.clients) <= 1


@named("WriterIsHolder")
@invariant
def writer_is_holder(spec: Chubby) -> bool:
    """A client that may use the lock has it at the master, with the current token."""
    return all(
        spec.holder == client and spec.token[client] == spec.generation
        for client in spec.clients
        if spec.may_write(client)
    )


@named("LeaseContainment")
@invariant
def lease_containment(spec: Chubby) -> bool:
    """While a client trusts its lease, no master has ended the session or is free to."""
    return all(
        client in spec.sessions and (spec.promised[client] > 0 or not spec.master_up)
        for client in spec.clients
        if spec.trusted[client] > 0
    )


@named("HolderHasSession")
@invariant
def holder_has_session(spec: Chubby) -> bool:
    """The lock is never with a session that has ended."""
    return spec.holder is None or spec.holder in spec.sessions


@named("TokensAreGivenOnce")
@invariant
def tokens_are_given_once(spec: Chubby) -> bool:
    """No two clients have the same token."""
    return all(
        one == other or spec.token[one] == 0 or spec.token[one] != spec.token[other]
        for one in spec.clients
        for other in spec.clients
    )


@named("GenerationsRise")
@step_property
def generations_rise(spec: Chubby, after: Chubby) -> bool:
    """The generation never falls, not even in a fail-over, and rises with every new holder."""
    granted = after.holder is not None and after.holder != spec.holder
    return after.generation > spec.generation if granted else after.generation >= spec.generation


@named("WritesInOrder")
@step_property
def writes_in_order(spec: Chubby, after: Chubby) -> bool:
    """Fencing: no write takes effect after one of a later holder."""
    return spec.last <= after.last


def is_queued(spec: Chubby, client: LockClient) -> bool:
    """The client is in the queue, and the instance has tokens enough for all who are."""
    return client in spec.waiting and spec.generation + len(spec.waiting) <= spec.max_token


@leads_to(when=is_queued)
def served(spec: Chubby, client: LockClient) -> bool:
    """A client in the queue gets the lock, unless its own session ends."""
    return spec.holder == client or client not in spec.sessions


@named("two-believe")
@witness
def two_believe(spec: Chubby) -> bool:
    """A client uses the lock, while another in jeopardy still hopes to keep it."""
    holding = {client for client in spec.clients if spec.phase[client] is Phase.HOLDING}
    return len(holding) > 1 and any(spec.may_write(client) for client in holding)


@named("second-holder-writes")
@step_witness
def second_holder_writes(spec: Chubby, after: Chubby) -> bool:
    """The file server accepts writes of two generations."""
    return 0 < spec.last < after.last


@named("stale-write-waits")
@witness
def stale_write_waits(spec: Chubby) -> bool:
    """A write is under way that a later holder's has overtaken."""
    return any(isinstance(m, Write) and m.token < spec.last for m in spec.network)


@named("stale-release-waits")
@witness
def stale_release_waits(spec: Chubby) -> bool:
    """A release is under way, and the lock has been granted again."""
    return any(isinstance(m, Release) and m.token < spec.generation for m in spec.network)


@named("saved-by-grace")
@step_witness
def saved_by_grace(spec: Chubby, after: Chubby) -> bool:
    """After a master has failed, a holder leaves its jeopardy and keeps its lock (Figure 2)."""
    return spec.failovers > 0 and any(
        spec.phase[client] is Phase.HOLDING
        and spec.trusted[client] == 0
        and after.may_write(client)
        for client in spec.clients
    )


@named("delay-outlasts-master")
@witness
def delay_outlasts_master(spec: Chubby) -> bool:
    """The master has failed while a client waits for a lock-delay to end."""
    return spec.delayed and not spec.master_up and len(spec.waiting) > 0
