"""Connections keep order, lose what is under way when they close, and make senders wait."""

import pytest

from quorate.checkers.specs.explorer import explore
from quorate.language import (
    Node,
    Nodes,
    Spec,
    action,
    deliver,
    instantiate,
    parameter,
    part,
    require,
    step_property,
)
from quorate.models.environment import Connections
from quorate.tests.reference_search import reference_search


class Host(Node):
    pass


class Talk(Spec):
    hosts: Nodes[Host]
    tcp = part(Connections[bool, Host])
    told: bool = False

    def tcp_broken(self, node: Host, peer: Host) -> None:
        self.told = True

    @action
    def dial(self, node: Host, peer: Host) -> None:
        self.tcp.open(node, peer)

    @action
    def leave(self, node: Host) -> None:
        self.tcp.close_all(node)

    @action
    def say(self, sender: Host, to: Host, bit: bool) -> None:
        self.tcp.send(sender, to, bit)

    @deliver
    def hear(self, sender: Host, to: Host, message: bool) -> None:
        self.tcp.receive(sender, to, message)

    @step_property
    def in_order(self, after: "Talk") -> bool:
        return all(
            after.tcp_channels[a][b] == self.tcp_channels[a][b][1:]
            for a in self.hosts
            for b in after.tcp_peers[a]
            if len(after.tcp_channels[a][b]) < len(self.tcp_channels[a][b])
        )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "count"),
    [
        ({"hosts": 2}, (1 + 7 * 7) * 2),
        ({"hosts": 2, "tcp_capacity": 1, "tcp_breaking": False}, 1 + 3 * 3),
    ],
)
def test_a_connection_is_closed_and_empty_or_has_two_queues(settings, count):
    instance = instantiate(Talk, settings)
    found = reference_search(instance.evaluator(), instance.ir.properties)
    assert found.generated == reference_search(instance.reference(), ()).generated
    assert (found.distinct, found.violated) == (count, {})


class Flood(Connections[bool, Host]):
    """Hosts that talk and never listen."""

    hosts: Nodes[Host]
    looks_first: bool = parameter(False)

    @action
    def dial(self, node: Host, peer: Host) -> None:
        self.open(node, peer)

    @action
    def say(self, sender: Host, to: Host) -> None:
        require(to in self.peers[sender])
        require(not self.looks_first or self.has_room(sender, to))
        self.send(sender, to, True)


@pytest.mark.slow
@pytest.mark.parametrize("waiting", [{}, {"senders_wait": True}, {"looks_first": True}])
def test_a_full_connection_is_a_bound_unless_senders_wait(waiting):
    instance = instantiate(Flood, {"hosts": 2, "capacity": 1, "breaking": False, **waiting})
    found = explore(instance)
    assert found.distinct_states == 1 + 2 * 2
    assert bool(found.bounds.cut_steps) is not bool(waiting)
