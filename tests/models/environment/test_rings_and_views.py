"""Rings in every layout against a plain twin, and views that nodes learn late."""

from itertools import permutations, product

import pytest

from quorate.language import (
    Node,
    Nodes,
    OrderedNodes,
    Spec,
    choose,
    instantiate,
    parameter,
    part,
    request,
    require,
    start,
)
from quorate.models.environment import HashRing, Views, is_between
from quorate.tests.models.environment.test_parts import Server, reachable


def states(spec, **settings):
    instance = instantiate(spec, settings)
    names = [one.name for one in instance.ir.variables]
    return [dict(zip(names, state, strict=True)) for state in reachable(instance)]


def test_between_is_a_walk_round_the_circle():
    for first, middle, last in product(range(4), repeat=3):
        walk = [(first + step) % 4 for step in range(1, 5)]
        assert is_between(first, middle, last) == (middle in walk[: walk.index(last)])


class Placed(Spec):
    servers: OrderedNodes[Server]
    layouts: int = parameter(1)
    ring = part(HashRing[Server])
    position: int = 0
    members: set[Server]
    holders: list[Server]

    @start
    def place(self, absent: Server | None) -> None:
        self.ring.scatter(sorted(self.servers), choose(range(self.layouts)))
        self.position = choose(range(4))
        self.members = {one for one in self.servers if one != absent}
        self.holders = self.ring.preference_list(self.position, self.members)


@pytest.mark.slow
@pytest.mark.parametrize(("servers", "virtual", "layouts"), [(2, 2, 24), (3, 1, 6)])
def test_the_nearest_members_hold_a_key_in_every_layout(servers, virtual, layouts):
    found = states(Placed, servers=servers, ring_virtual_nodes=virtual, layouts=layouts)
    orders = {tuple(node.index for node in state["ring_tokens"]) for state in found}
    assert orders == set(permutations([*range(servers)] * virtual))
    for state in found:
        distance = (state["ring_tokens"] * 2)[state["position"] :].index
        assert list(state["holders"]) == sorted(state["members"], key=distance)[:2]


class Switch(Spec):
    nodes: Nodes = parameter(2)
    deaf: bool = parameter(False)
    gossip: bool = parameter(False)
    mode = part(Views[bool])
    jumped: bool = False

    @start
    def begin(self) -> None:
        self.mode.publish(False)

    @request
    def flip(self) -> None:
        self.mode.publish(not self.mode.views[-1])

    @request
    def tell(self, node: Node, other: Node) -> None:
        require(self.gossip)
        self.mode.adopt(other, self.mode.known[node])

    def mode_can_learn(self, node: Node) -> bool:
        return not self.deaf

    def mode_view_changed(self, node: Node, before: int) -> None:
        assert before < self.mode.known[node]
        self.jumped = self.jumped or self.mode.view_of(node) == self.mode.views[before]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "count", "jumps"),
    [({}, 1 + 4 + 9, 0), ({"deaf": True}, 3, 0), ({"gossip": True}, 15, 1)],
)
def test_nodes_lag_independently_and_never_go_back(settings, count, jumps):
    found = states(Switch, mode_max_version=2, **settings)
    assert (len(found), sum(state["jumped"] for state in found)) == (count, jumps)


def test_learning_is_fair():
    assert [one.actions for one in instantiate(Switch).ir.fairness] == [("mode_learn",)]
