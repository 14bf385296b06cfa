"""After the faults, a healthy cluster gets the request that it needs to show progress."""

from collections import Counter
from random import Random

import pytest

from quorate.harness.nodes.events import ClusterSetup, EventKind, Reaction, Request
from quorate.harness.nodes.options import NodeOptions
from quorate.harness.nodes.run import NodeRun
from quorate.harness.nodes.schedule import NodeStep
from quorate.harness.nodes.simulator import Environment, FaultMix, NodeSimulator

NODES = tuple("abcdefg")


class OneLeader:
    """Only the last node serves. The others look as if they did, by compacting once."""

    has_served = False

    def handle(self, event):
        self.has_served |= event.request is not None and event.node == NODES[-1]
        return Reaction(state={"compacted": event.request is not None})


def request(run, random, preferred):
    asked = Request(run.next_request, "write", {})
    return NodeStep(EventKind.REQUEST, preferred or random.choice(NODES), request=asked)


def settles(seed, **options):
    cluster = OneLeader()
    run = NodeRun(
        cluster, ClusterSetup(NODES, {}, (), seed, NodeOptions(**options)), lambda _: None
    )
    world = Environment(timeout=600, crashing=frozenset(), returning=frozenset(), request=request)
    simulator = NodeSimulator(run, world, FaultMix(), Random(seed), Counter())
    return simulator.settle(lambda: cluster.has_served, lambda: None)


@pytest.mark.slow
def test_clients_find_the_only_node_that_serves():
    assert [seed for seed in range(200) if not settles(seed)] == []


def test_disruptive_requests_end_with_the_faults():
    assert settles(0, administrative=("write",))
    assert not settles(0, disruptive=("write",))
