"""Properties of a lock that is handed from node to node.

The guarantees of the lock service of Hawblitzel et al. (IronFleet, SOSP 2015, section 3), and an
inductive invariant: the holder, or the transfer in flight, has the highest epoch.
"""

from __future__ import annotations

from typing import Protocol

from quorate.language import (
    Map,
    Node,
    Nodes,
    Set,
    always_possible,
    invariant,
    named,
    step_property,
    witness,
)
from quorate.models.locks.distributed import Locked, Message, Transfer


class LockHandoverSpec(Protocol):
    """A spec in which nodes hand a lock to each other, by messages with epochs."""

    nodes: Nodes
    held: Map[Node, bool]
    epoch: Map[Node, int]
    messages: Set[Message]


def transfers(spec: LockHandoverSpec) -> Set[Transfer]:
    """All transfers that were ever sent."""
    return {message for message in spec.messages if isinstance(message, Transfer)}


def holdings(spec: LockHandoverSpec) -> Set[Locked]:
    """The history: which node has held the lock in which epoch."""
    return {message for message in spec.messages if isinstance(message, Locked)}


def is_under_way(spec: LockHandoverSpec, transfer: Transfer) -> bool:
    """The lock is in this message: its node has not taken it yet."""
    return transfer.epoch > spec.epoch[transfer.to]


@named("MutualExclusion")
@invariant
def mutual_exclusion(spec: LockHandoverSpec) -> bool:
    """At most one node holds the lock."""
    return all(
        node == other
        for node in spec.nodes
        if spec.held[node]
        for other in spec.nodes
        if spec.held[other]
    )


@named("OneHolderPerEpoch")
@invariant
def one_holder_per_epoch(spec: LockHandoverSpec) -> bool:
    """No two nodes ever hold the lock in the same epoch."""
    return all(
        one.node == other.node
        for one in holdings(spec)
        for other in holdings(spec)
        if one.epoch == other.epoch
    )


@named("HistoryGrows")
@step_property
def history_grows_at_its_end(spec: LockHandoverSpec, after: LockHandoverSpec) -> bool:
    """A node takes the lock in an epoch above all in which it was held before."""
    return all(
        new in spec.messages or all(old.epoch < new.epoch for old in holdings(spec))
        for new in holdings(after)
    )


@named("holder-is-ahead-of-nodes")
@invariant
def holder_is_ahead_of_nodes(spec: LockHandoverSpec) -> bool:
    """No node has an epoch above the holder's."""
    return all(
        spec.epoch[other] <= spec.epoch[node]
        for node in spec.nodes
        if spec.held[node]
        for other in spec.nodes
    )


@named("holder-is-ahead-of-transfers")
@invariant
def holder_is_ahead_of_transfers(spec: LockHandoverSpec) -> bool:
    """While a node holds the lock, no transfer has an epoch above its own: all are taken."""
    return all(
        transfer.epoch <= spec.epoch[node]
        for node in spec.nodes
        if spec.held[node]
        for transfer in transfers(spec)
    )


@named("held-or-under-way")
@invariant
def held_or_under_way(spec: LockHandoverSpec) -> bool:
    """While the lock is under way, nobody holds it."""
    return not any(is_under_way(spec, transfer) for transfer in transfers(spec)) or not any(
        spec.held[node] for node in spec.nodes
    )


@named("transfer-is-ahead-of-nodes")
@invariant
def transfer_is_ahead_of_nodes(spec: LockHandoverSpec) -> bool:
    """The epoch of a transfer that is under way is above that of every node."""
    return all(
        spec.epoch[node] < transfer.epoch
        for transfer in transfers(spec)
        if is_under_way(spec, transfer)
        for node in spec.nodes
    )


@named("transfer-is-ahead-of-transfers")
@invariant
def transfer_is_ahead_of_transfers(spec: LockHandoverSpec) -> bool:
    """The epoch of a transfer that is under way is above that of every other transfer."""
    return all(
        other == transfer or other.epoch < transfer.epoch
        for transfer in transfers(spec)
        if is_under_way(spec, transfer)
        for other in transfers(spec)
    )


@named("holders-know-their-epoch")
@invariant
def holders_know_their_epoch(spec: LockHandoverSpec) -> bool:
    """A node's epoch is at least as high as any in which it has held the lock."""
    return all(locked.epoch <= spec.epoch[locked.node] for locked in holdings(spec))


@named("can-be-held")
@always_possible()
def can_be_held(spec: LockHandoverSpec) -> bool:
    """Some node can still hold the lock: it is held, or under way."""
    return any(spec.held[node] for node in spec.nodes)


@named("handed-back")
@witness
def handed_back(spec: LockHandoverSpec) -> bool:
    """The lock is with a node that has held it before, and others in between."""
    return any(
        spec.held[first.node] and first.epoch < between.epoch < spec.epoch[first.node]
        for first in holdings(spec)
        for between in holdings(spec)
        if between.node != first.node
    )


@named("old-transfer-is-refused")
@witness
def old_transfer_is_refused(spec: LockHandoverSpec) -> bool:
    """A transfer is stale: its receiver has a higher epoch."""
    return any(transfer.epoch < spec.epoch[transfer.to] for transfer in transfers(spec))
