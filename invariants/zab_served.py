"""Properties of Zab as served nodes log it."""

from __future__ import annotations

from quorate.language import invariant, witness
from quorate.models.zab.served import ZabServed


@invariant
def one_history(spec: ZabServed) -> bool:
    """Of any two servers, one has delivered a prefix of the other's transactions."""
    return all(
        earlier > later or spec.has(later.epoch, earlier)
        for earlier in spec.delivered.values()
        for later in spec.delivered.values()
    )


@witness
def delivered_in_two_epochs(spec: ZabServed) -> bool:
    """A server has delivered transactions of two epochs."""
    return any(spec.initial[zxid.epoch].counter > 0 for zxid in spec.delivered.values())
