"""A connection can stall between two messages that were sent together."""

from collections import Counter
from dataclasses import replace
from random import Random

import pytest

from quorate.harness.nodes.events import ClusterSetup, Outgoing, Reaction
from quorate.harness.nodes.options import NodeOptions
from quorate.harness.nodes.run import NodeRun
from quorate.harness.nodes.simulator import Environment, FaultMix, NodeSimulator
from quorate.harness.nodes.timing import TIMEOUT
from quorate.harness.simulation.faults import NO_FAULTS
from quorate.harness.simulation.links import USUAL


class Burst:
    def handle(self, event):
        if event.node == "a":
            return Reaction(state={}, sent=[Outgoing("b", number, "tcp") for number in (1, 2)])
        return Reaction(state={"last": event.message})


def gap(faults, seed):
    run = NodeRun(Burst(), ClusterSetup(("a", "b"), {}, (), seed, NodeOptions()), lambda _: None)
    world = Environment(
        timeout=TIMEOUT, crashing=frozenset(), returning=frozenset(), request=lambda *_: None
    )
    simulator = NodeSimulator(run, world, FaultMix(faults=faults), Random(seed), Counter())
    simulator.disturb(2, lambda: None)
    first, second = run.steps
    return second.at - first.at


@pytest.mark.parametrize(
    ("faults", "stalls"), [(NO_FAULTS, False), (replace(NO_FAULTS, torn=0.5), True)]
)
def test_a_connection_stalls_only_in_a_run_with_faults(faults, stalls):
    assert any(gap(faults, seed) > 2 * USUAL for seed in range(20)) == stalls
