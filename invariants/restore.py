"""Promises of a store in which a node is restored from an older copy of its folder."""

from __future__ import annotations

from typing import TYPE_CHECKING

from quorate.language import invariant

if TYPE_CHECKING:
    from quorate.models.restore.spec import RestoredNode


@invariant
def no_lost_write(spec: RestoredNode) -> bool:
    """No acknowledged entry is lost, unless the node took part before any peer could tell."""
    return spec.acted_unnoticed or not spec.is_write_lost


@invariant
def one_leader_per_term(spec: RestoredNode) -> bool:
    """A forgotten vote is not given again, with the same exception."""
    return spec.acted_unnoticed or not any(
        a != b and spec.leads[a] and spec.leads[b] and spec.term[a] == spec.term[b]
        for a in spec.nodes
        for b in spec.nodes
    )


@invariant
def barred_once_noticeable(spec: RestoredNode) -> bool:
    """Once a peer could tell that the node has forgotten, it stays out until it rejoins."""
    return not spec.was_noticeable or spec.is_barred or spec.has_rejoined


@invariant
def no_false_alarm(spec: RestoredNode) -> bool:
    """Only a node that has forgotten is barred, and not again after it has rejoined."""
    return not spec.is_barred or (spec.has_forgotten() and not spec.has_rejoined)
