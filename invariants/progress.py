"""Promises of Paxos, Raft and the locks under the fairness that their specs declare."""

from __future__ import annotations

from typing import TYPE_CHECKING

from quorate.language import always_eventually, eventually, eventually_always, leads_to
from quorate.models.locks.service import LockClient

if TYPE_CHECKING:
    from quorate.models.locks.distributed_progress import DistributedLockProgress
    from quorate.models.locks.service_progress import LockServiceProgress
    from quorate.models.paxos.progress import PaxosProgress
    from quorate.models.raft.progress import RaftProgress


# PaxosProgress


@eventually(faults_stop=True, once="enough_are_up")
def chooses(spec: PaxosProgress) -> bool:
    """A value is chosen, however many proposers try."""
    return spec.has_choice()


@eventually(faults_stop=True, once="one_leads")
def chooses_with_one(spec: PaxosProgress) -> bool:
    """A value is chosen once only one proposer tries (2.4)."""
    return spec.has_choice()


# RaftProgress


@always_eventually(
    faults_stop=True,
    once="majority_is_well",
    assuming=("messages_arrive", "leaders_act", "timers_run"),
)
def elects(spec: RaftProgress) -> bool:
    """Whenever no leader governs, one is elected."""
    return spec.leader_governs()


@eventually_always(
    faults_stop=True,
    once="majority_is_well",
    assuming=("messages_arrive", "leaders_act", "each_is_first"),
)
def leader_stays(spec: RaftProgress) -> bool:
    """In the end one leader governs for ever: between two of them, none does."""
    return spec.leader_governs()


# DistributedLockProgress


@always_eventually
def held_again(spec: DistributedLockProgress) -> bool:
    """A lock that was handed on is held again."""
    return any(spec.held[node] for node in spec.nodes)


# LockServiceProgress


@leads_to(when="waits")
def served(spec: LockServiceProgress, client: LockClient) -> bool:
    """Every client that waits is granted the lock."""
    return spec.has_lease(client)
