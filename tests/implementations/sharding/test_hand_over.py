"""The shard follows its spec, and carries real data."""

import pytest

from quorate.implementations.sharding import Give, Put, ShardServer
from quorate.runtime.contract import LocalError, Received
from quorate.tests.depth import by_depth
from quorate.tests.implementations.conforming import check_edges, pair, violation


@pytest.mark.slow
def test_every_edge():
    check_edges(*pair("sharding", "nodes=2 lossy=true"), 612, 2928)


@pytest.mark.slow
def test_five_nodes_in_simulation():
    assert violation("sharding", seeds=by_depth(1, 3), nodes=5) is None


def test_only_the_heir_serves_the_data():
    old = ShardServer("a", "a")
    new = ShardServer("b", "a")
    old.handle(Put("x", "one"))
    old.handle(Put("y", "two"))
    _, sent, _ = old.handle(Give("b"))
    new.handle(Received("a", sent.message))
    assert [new.get(key) for key in "xyz"] == ["one", "two", None]
    with pytest.raises(LocalError):
        old.get("x")
    for event in Put("x", "late"), Give("c"):
        with pytest.raises(LocalError):
            old.handle(event)
