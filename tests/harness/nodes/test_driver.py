"""The driver keeps each guarantee that the options ask for, and breaks all others.

The nodes number their messages, so the history alone shows what the network has done.
"""

from collections import Counter, defaultdict
from itertools import pairwise
from random import Random

import pytest

from quorate.harness.nodes.events import ClusterSetup, EventKind, Outgoing, Reaction, Request
from quorate.harness.nodes.options import NodeOptions
from quorate.harness.nodes.run import NodeRun
from quorate.harness.nodes.schedule import NodeStep
from quorate.harness.nodes.simulator import Environment, FaultMix, NodeSimulator
from quorate.harness.nodes.timing import typical_timeout
from quorate.harness.simulation.steps import CrashPoint
from quorate.support.errors import UsageError
from quorate.tests.depth import by_depth

NAMES = ("a", "b", "c")
DELAY = 20


class Beacons:
    def __init__(self, period=40):
        self.period = period
        self.sent = Counter()

    def handle(self, event):
        node = event.node
        reaction = Reaction()
        if event.kind in (EventKind.START, EventKind.TIMEOUT):
            reaction.timers["beat"] = self.period + NAMES.index(node)
        if event.kind is EventKind.TIMEOUT:
            self.sent[node] += 1
            message = self.sent[node], event.now
            reaction.sent = [Outgoing(peer, message) for peer in NAMES if peer != node]
        reaction.state = {"sent": self.sent[node]}
        return reaction


def started(options, cluster=None):
    setup = ClusterSetup(NAMES, {}, (), 0, NodeOptions().updated(options))
    return NodeRun(cluster or Beacons(), setup, lambda _: None, DELAY)


def ask(run, random, preferred):
    return NodeStep(EventKind.REQUEST, "a", request=Request(run.next_request, "begin", {}))


def simulated(options, seed, crashing=(), cluster=None):
    run = started(options, cluster)
    mortal = frozenset(crashing)
    world = Environment(timeout=150, crashing=mortal, returning=mortal, request=ask)
    random = Random(seed)
    NodeSimulator(run, world, FaultMix.drawn(random, run), random, Counter()).disturb(200, bool)
    return run


def repeated(options, steps):
    run = started(options)
    for step in steps:
        run.take(step)
    return run


def faults_in(run):
    events = [recorded.event for recorded in run.history]
    if any(later.now < earlier.now for earlier, later in pairwise(events)):
        yield "clocks"
    arrived = defaultdict(list)
    for event in events:
        numbers = arrived[event.peer, event.node]
        if event.kind is EventKind.DISCONNECT:
            numbers.clear()
            yield "disconnection"
        if event.kind is not EventKind.DELIVER:
            continue
        number, sent_at = event.message
        if number in numbers:
            yield "copy"
        if numbers and number < numbers[-1]:
            yield "overtaking"
        if numbers and number > max(numbers) + 1:
            yield "gap"
        if event.now > sent_at + DELAY:
            yield "late"
        numbers.append(number)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "faults"),
    [
        ({}, "clocks copy overtaking gap late"),
        ({"needs": ["order"]}, "clocks copy gap late"),
        ({"needs": ["no_copies"]}, "clocks overtaking gap late"),
        ({"needs": ["order", "no_loss", "no_copies"]}, "clocks late"),
        ({"needs": ["no_loss", "bounded_delay"]}, "copy"),
        ({"needs": ["bounded_delay"]}, "copy gap"),
        ({"leases": True}, "copy overtaking gap late"),
        ({"connections": True}, "clocks late disconnection"),
    ],
)
def test_random_runs_and_any_parts_of_them_have_exactly_the_allowed_faults(options, faults):
    at_random = set()
    in_parts = set()
    for seed in range(by_depth(15, 200)):
        run = simulated(options, seed)
        assert len(run.steps) >= 200
        at_random.update(faults_in(run))
        random = Random(seed)
        part = [step for step in run.steps if random.random() < 0.8]
        in_parts.update(faults_in(repeated(options, part)))
    assert at_random == set(faults.split())
    assert in_parts <= at_random


class Callers(Beacons):
    """Each message has a connection of its own."""

    def handle(self, event):
        reaction = super().handle(event)
        reaction.sent = [sent._replace(stream=sent.message) for sent in reaction.sent]
        return reaction


@pytest.mark.slow
@pytest.mark.parametrize("needs", [[], ["order"], ["order", "no_loss"]])
def test_order_also_holds_between_the_connections_of_two_nodes(needs):
    faults = set()
    for seed in range(by_depth(10, 100)):
        run = simulated({"needs": needs}, seed, cluster=Callers())
        assert any(recorded.event.kind is EventKind.DELIVER for recorded in run.history)
        faults.update(faults_in(run))
    assert ("overtaking" in faults) == (not needs)


@pytest.mark.slow
@pytest.mark.parametrize("options", [{}, {"connections": True}, {"tick": 7, "leases": True}])
def test_the_steps_of_a_run_repeat_it(options):
    for seed in range(8):
        run = simulated(options, seed, NAMES)
        assert repeated(options, run.steps).history == run.history


def test_a_timer_fires_on_time_and_only_the_chosen_nodes_crash():
    crashed = set()
    for seed in range(15):
        due = {}
        for event, reaction, _ in simulated({}, seed, ["b"]).history:
            assert (event.kind is EventKind.START) == (event.node not in due)
            if event.kind is EventKind.TIMEOUT:
                assert event.now == due[event.node]
            assert event.now <= due.get(event.node, event.now)
            if reaction.timers:
                due[event.node] = event.now + reaction.timers["beat"]
            if event.cut is not None:
                crashed.add((event.node, event.kind is EventKind.CRASH))
                del due[event.node]
    assert crashed == {("b", True), ("b", False)}


def test_a_connection_delivers_what_was_sent_just_before_a_crash():
    run = repeated({"connections": True}, [NodeStep(EventKind.TIMEOUT, "a", cut=CrashPoint(2))])
    at_peer = [event.kind.value for event, *_ in run.history if event.node == "b"]
    assert at_peer == ["start", "deliver", "disconnect"]


def test_a_request_can_be_limited_to_one():
    def requests(options):
        return sum(step.kind is EventKind.REQUEST for step in simulated(options, 0).steps)

    assert requests({}) > requests({"once": ["begin"]}) == 1


@pytest.mark.parametrize("period", [3, 5000])
def test_the_scale_of_time_is_measured(period):
    assert typical_timeout(started({}, Beacons(period)), None) == period


@pytest.mark.parametrize(
    "wrong", [{"tik": 1}, {"tick": 0}, {"tick": "5"}, {"needs": "order"}, {"needs": ["fifo"]}]
)
def test_a_wrong_option_is_refused_by_name(wrong):
    with pytest.raises(UsageError, match=next(iter(wrong))):
        NodeOptions().updated(wrong)
