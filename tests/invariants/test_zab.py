"""Each property of Zab is false in a state that it forbids."""

import pytest

from quorate.invariants import zab
from quorate.models.zab.messages import Primary, Transaction, Zxid
from quorate.models.zab.spec import Phase, Zab

A = Transaction(Zxid(1, 1), 1)
B = Transaction(Zxid(1, 2), 2)
C = Transaction(Zxid(2, 1), 3)


def state(delivered=([A], [A, C]), history=([A, C], [A, C]), epoch=2, initial=(), caught_up=(A,)):
    """By default epoch 1 has broadcast A and B, and epoch 2 has kept A and broadcast C."""
    spec = Zab(servers=2, max_transactions=3)
    old, new = spec.servers
    spec.broadcasts = [A, B, C]
    spec.primaries = {Primary(old, 1, initial, ()), Primary(new, epoch, (A,), caught_up)}
    for server, has, saved in zip(spec.servers, delivered, history, strict=True):
        spec.delivered[server] = has
        spec.history[server] = saved
        spec.phase[server] = Phase.BROADCAST
    return spec


@pytest.mark.parametrize(
    ("claim", "damage"),
    [
        (zab.integrity, {"delivered": ([Transaction(A.zxid, 2)], [])}),
        (zab.total_order, {"delivered": ([A, C], [C])}),
        (zab.total_order, {"delivered": ([A, C], [C, A])}),
        (zab.agreement, {"delivered": ([A, B], [A, C])}),
        (zab.local_primary_order, {"delivered": ([B], [B])}),
        (zab.global_primary_order, {"delivered": ([C, A], [C, A])}),
        (zab.primary_integrity, {"caught_up": ()}),
        (zab.primary_uniqueness, {"epoch": 1}),
        (zab.initial_history_integrity, {"initial": (B,)}),
        (zab.commit_consistency, {"delivered": ([A, B], [])}),
        (zab.history_consistency, {"history": ([A, B], [A, C])}),
        (zab.delivered_is_durable, {"history": ([A], [A, C])}),
    ],
)
def test_a_property_can_fail(claim, damage):
    assert claim(state())
    assert not claim(state(**damage))
