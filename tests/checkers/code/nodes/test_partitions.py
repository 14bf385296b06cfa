"""The shapes of lasting partitions among five hosts."""

from itertools import combinations, permutations
from random import Random
from types import SimpleNamespace

from quorate.checkers.code.nodes.partitions import LastingPartitions
from quorate.harness.nodes.options import NodeOptions

HOSTS = "abcde"


def draws():
    server = SimpleNamespace(sort=SimpleNamespace(name="Server"))
    layout = SimpleNamespace(hosts=dict.fromkeys(HOSTS, (server,)))
    partitions = LastingPartitions(layout, NodeOptions(lasting_partitions=True))
    random = Random(0)
    return partitions, {frozenset(partitions.drawn(random)) for _ in range(5000)}


def test_a_leader_may_reach_only_a_bridge_while_another_host_is_alone():
    def bridged(leader, bridge, first, second, alone):
        cut = {(alone, x) for x in (leader, bridge, first, second)}
        cut |= {(leader, first), (leader, second)}
        return frozenset(cut | {link[::-1] for link in cut})

    _, drawn = draws()
    assert any(bridged(*order) in drawn for order in permutations(HOSTS))


def test_each_partition_leaves_a_connected_majority():
    partitions, drawn = draws()
    for cut in filter(None, drawn):
        connected = [x for x in combinations(HOSTS, 3) if cut.isdisjoint(permutations(x, 2))]
        assert connected
        assert sum(len(x) == 3 for x in partitions.majorities(list(cut))) == len(connected)
