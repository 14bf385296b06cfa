"""The rules that the sessions of Zab add to the cores."""

import pytest

from quorate.harness.adapter import StepRefused
from quorate.implementations import zab as core
from quorate.implementations.zab.adapter import ZabSession
from quorate.implementations.zab.adapters.cluster import ZabCluster


@pytest.mark.parametrize("who", ["itself", "down", "following"])
def test_a_refused_join_elects_nobody(who):
    session = ZabSession({"servers": 3}, ())
    server, leader, other = session.names
    if who == "down":
        session.crash(server)
    elif who == "following":
        session.join(server, other)
    with pytest.raises(session.vocabulary.refusal if who == "following" else StepRefused):
        session.join(leader if who == "itself" else server, leader)
    assert not session.replica(leader).leads


def test_a_cluster_settles_once_all_deliver_a_new_value():
    cluster = ZabCluster({"servers": 2}, ())
    values = tuple(core.Transaction(core.Zxid(1, n), str(n)) for n in (1, 2))
    cluster.common["broadcasts"] = values[:1]
    assert cluster.unsettled()
    cluster.common["broadcasts"] = values
    for value in values:
        for name in cluster.names:
            assert cluster.unsettled()
            cluster.delivered[name] += (value,)
    assert not cluster.unsettled()
