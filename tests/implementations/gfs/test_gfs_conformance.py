"""The cores follow the spec."""

import pytest

from quorate.harness.adapter import StepRefused
from quorate.implementations.gfs.adapter import GfsSession
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.implementations.conforming import (
    check_edges,
    check_walks,
    listed,
    pair,
    violation,
)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "name", "states", "edges"),
    [
        ("gfs-upkeep", "refill", 426, 2713),
        *when_deep(
            ("gfs-upkeep", "extension", 2173, 13467),
            ("gfs", "repair", 1108, 8791),
            ("gfs", "skew", 7141, 124027),
        ),
    ],
)
def test_every_edge(model, name, states, edges):
    check_edges(*pair(model, listed(model, name)), states, edges)


def test_random_walks_with_all_options():
    more = "lease=9 drift=1 max_appends=3 max_crashes=2 max_incarnation=2 keeps_copies=false"
    check_walks(
        *pair("gfs-upkeep", f"{listed('gfs-upkeep', 'three-servers')} {more}"), by_depth(1, 10), 300
    )


@pytest.mark.slow
def test_random_walks_with_skewed_clocks():
    check_walks(*pair("gfs", listed("gfs", "skew")), by_depth(1, 60), 60)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("network", "crashes"),
    [("lossy", 2), ("duplicating", 0), *when_deep(("lossy", 0), ("duplicating", 2))],
)
def test_random_walks(network, crashes):
    bounds = "servers=3 max_version=6 max_requests=2 max_appends=3 max_messages=8 lease=9"
    check_walks(*pair("gfs", f"{bounds} {network}=true max_crashes={crashes}"), 3, 150)


@pytest.mark.slow
def test_the_adapter_can_be_simulated():
    assert violation("gfs", seeds=1, servers=3) is None


def test_a_read_from_a_server_that_the_master_does_not_name_is_refused():
    session = GfsSession({"servers": 2, "lease": 2, "drift": 1}, ())
    session.crash("master")
    session.restart("master")
    session.heartbeat("server1")
    session.read("server1")
    with pytest.raises(StepRefused, match="does not name server2"):
        session.read("server2")
