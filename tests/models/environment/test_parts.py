"""Named parts, and mixins over a spec's own node classes."""

import pytest

from quorate.checkers.specs.mutation.sites import place_of
from quorate.checkers.specs.mutation.specs import mutations
from quorate.language import (
    Node,
    Nodes,
    Spec,
    UsageError,
    action,
    deliver,
    instantiate,
    invariant,
    parameter,
    part,
    request,
    require,
    weak_fairness,
)
from quorate.models.environment import (
    BoundedNetwork,
    Connections,
    CrashRestart,
    FailureDetector,
    FifoNetwork,
    Incarnations,
    Leases,
    Partitions,
    Timers,
)


class Server(Node):
    pass


class Client(Node):
    pass


class Two(Spec):
    servers: Nodes[Server] = parameter(1)
    clients: Nodes[Client] = parameter(2)
    control = part(BoundedNetwork[Client])
    data = part(FifoNetwork[bool, Server])

    @request
    def ask(self, client: Client) -> None:
        self.control.send(client)

    @deliver
    def hear(self, message: Client) -> None:
        self.control.receive(message)

    @request
    def write(self, server: Server, bit: bool) -> None:
        require(len(self.data.channels[server][server]) < self.data.capacity)
        self.data.send(server, server, bit)

    @invariant
    def quiet(self) -> bool:
        return len(self.control.network) < 2


class Toggle(Spec):
    on: bool = False

    @action
    def flip(self) -> None:
        on = self.on
        self.on = not on
        assert self.on != on

    flips = weak_fairness(flip)
    again = weak_fairness("flip")


class Sites(Timers[Client], Partitions[Server]):
    servers: Nodes[Server] = parameter(1)
    clients: Nodes[Client] = parameter(2)
    front = part(CrashRestart[Client])
    back = part(CrashRestart[Server])
    lamp = part(Toggle)

    def front_recover(self, node: Client) -> None:
        self.set_timer(node)
        self.lamp.on = True


def reachable(instance):
    reference = instance.reference()
    evaluator = instance.evaluator()
    states = list(reference.initial_states())
    for state in states:
        steps = reference.successors(state)
        assert steps == evaluator.successors(state)
        states += {step.target for step in steps}.difference(states)
    return states


@pytest.mark.slow
@pytest.mark.parametrize(
    ("spec", "settings", "count"),
    [
        (Two, {}, 4 * 7),
        (Two, {"control_max_messages": 1, "data_lossy": True}, 3 * 7),
        (Two, {"data_capacity": 1}, 4 * 3),
        (Sites, {"partitions": True}, 5 * 3 * 2 * 2),
        (Sites, {"back_max_crashes": 0}, 5 * 2),
    ],
)
def test_independent_parts_multiply_their_states(spec, settings, count):
    assert len(reachable(instantiate(spec, settings))) == count


@pytest.mark.slow
def test_a_part_brings_its_steps_and_fairness_under_its_name():
    actions = instantiate(Two, {"data_lossy": True}).ir.actions
    assert [one.name for one in actions] == ["data_lose", "ask", "hear", "write"]
    fairness = {one.name: one.actions for one in instantiate(Sites).ir.fairness}
    assert fairness == {"lamp_flips": ("lamp_flip",), "lamp_again": ("lamp_flip",)}


def test_parts_that_would_share_state_are_refused():
    with pytest.raises(UsageError, match="derives from Spec alone"):
        part(Sites)
    with pytest.raises(UsageError, match="already has control"):
        type("Again", (Two,), {"control": part(Toggle)})


class Host(Spec):
    nodes: Nodes = parameter(2)
    links = part(Connections[bool])
    detector = part(FailureDetector)
    lives = part(Incarnations)
    leases = part(Leases)


@pytest.mark.slow
def test_the_bounds_of_a_part_follow_its_own_parameters():
    ir = instantiate(Host, {"leases_lease": 3}).ir
    assert ir.variable("leases_promised").type.value.high == 3


def test_a_mutant_in_a_part_has_a_name():
    places = [place_of(one.span) for one in mutations(instantiate(Two).ir)]
    named = {(one.within, one.text) for one in places}
    assert ("BoundedNetwork.control_receive", "message in self.control_network") in named
