"""Counterexamples of Raft steer code whose messages are opaque."""

from dataclasses import dataclass, replace

import pytest

from quorate.api.running import nodes
from quorate.benchmarks.nodes.cores import CoreCase
from quorate.checkers.code.nodes import campaign, search
from quorate.checkers.code.nodes.waypoints import Likeness, waypoints_of
from quorate.implementations.raft.nodes import RaftNode
from quorate.language.base.kinds import Kind
from quorate.language.values.labels import Label
from quorate.tests.depth import by_depth, shallow_cases, when_deep
from quorate.traces.trace import Trace, TraceMeta


@pytest.fixture(scope="module")
def corpus():
    return {name[:3]: trace for name, trace in nodes.guides_of("raft", searches=False).items()}


@pytest.fixture(autouse=True)
def _without_chance(monkeypatch):
    monkeypatch.setattr(search, "_TAILS", (0,))
    monkeypatch.setattr(search, "_FIRST_SHRINKING", 0)
    monkeypatch.setattr(search, "_LATER_SHRINKING", 0)
    monkeypatch.setattr(campaign, "ATTEMPTS", by_depth(6, 30))


def replayed(trace, flaws, servers=None):
    parameters = {"servers": servers or trace.meta.parameters["servers"], "batch": 1}
    with nodes.tester_of("raft", RaftNode, parameters, flaws) as tester:
        return campaign.replay_trace(tester, "trace", trace)


@pytest.mark.slow
@shallow_cases("R08", "R16")
@pytest.mark.parametrize(
    "name", ["R01", "R08", "R16", "R25", *when_deep("R07", "R10", "R11", "R18", "R22", "R26")]
)
def test_a_trace_is_reproduced_on_the_flawed_core_alone(corpus, name):
    trace = corpus[name]
    flawed = replayed(trace, trace.meta.flaws)
    assert flawed.steered[0].is_reproduced
    assert flawed.failures[0].name == trace.meta.property
    right = replayed(trace, ())
    assert not right.failures
    assert not right.steered[0].is_reproduced


@pytest.mark.slow
def test_right_code_is_led_up_to_the_step_at_which_the_flaw_acts(corpus):
    (steered,) = replayed(corpus["R07"], ()).steered
    assert (steered.led, steered.steps) == (6, 7)
    assert steered.obstacle.startswith("step 7, receive_request_vote_reply: ")


def test_a_bootstrap_entry_does_not_stand_for_a_request(corpus):
    with nodes.tester_of("raft", RaftNode) as tester:
        waypoints = waypoints_of(corpus["R22"], tester.layout)
        likeness = Likeness(tester.layout, counts_own_entries=True)
    request = next(step for step in waypoints if step.label.action == "client_request")
    started = {"log": ("configuration",)}
    assert not likeness.unmet(request, started, started)
    likeness.discount(started)
    assert likeness.unmet(request, started, started) == ["log"]
    assert not likeness.unmet(request, started, {"log": ("configuration", "value")})


def test_the_lanes_of_a_diagram_do_not_move_steps_to_other_hosts(corpus):
    trace = corpus["R22"]
    roles = {**trace.meta.roles, **{label.action: "leader" for label in trace.labels}}
    redrawn = replace(trace, meta=replace(trace.meta, roles=roles))
    with nodes.tester_of("raft", RaftNode) as tester:
        assert waypoints_of(redrawn, tester.layout) == waypoints_of(trace, tester.layout)


@pytest.mark.slow
def test_a_smaller_cluster_does_not_count_as_led_to_the_end(corpus):
    (steered,) = replayed(corpus["R25"], (), servers=3).steered
    assert steered.led < steered.steps
    assert steered.obstacle


LEASES = {"reads": "lease", "election_timeout": 2, "max_time": 2}
JOINT = {"membership": "joint", "max_applied": 2}


@pytest.mark.parametrize(
    ("model", "name", "parameters"),
    [
        ("three-phase-commit-system", "recover-p-commits", {}),
        ("three-phase-commit-quorum", "quorum3pc-lost-quorum-blocks", {}),
        ("two-phase-commit-forwarding", "C11-deliver-before-forward", {}),
        *when_deep(
            ("raft", "R19-commit-min-own-log", {"heartbeats": True}),
            ("raft-reads", "R35-lease-from-ack-time", LEASES),
            ("raft-membership", "commit-index-written-apart", JOINT),
            ("zab-zookeeper", "Z07-sync-thread-survives", {}),
        ),
    ],
)
def test_a_flaw_that_needs_an_exact_moment_is_found(monkeypatch, model, name, parameters):
    monkeypatch.setattr(campaign, "ATTEMPTS", 100)
    trace = nodes.guides_of(model, searches=False)[name]
    glue = CoreCase(model, tuple(parameters.items())).nodes
    with nodes.tester_of(model, glue, parameters, trace.meta.flaws) as tester:
        assert campaign.replay_trace(tester, name, trace).failures


@dataclass(frozen=True)
class Ping:
    dest: object


def test_equal_messages_are_each_awaited_from_the_step_that_sent_them():
    with nodes.tester_of("raft", RaftNode, {"servers": 3}) as tester:
        first, second, receiver = tester.layout.host_of
        ping = Ping(receiver)
        sendings = [Label("send", Kind.INTERNAL, (("node", node),)) for node in (first, second)]
        delivery = Label("hear", Kind.DELIVER, (("message", ping),))
        trace = Trace(
            variables=("queue",),
            states=tuple(((ping,) * length,) for length in (0, 1, 2, 1, 0)),
            labels=(*sendings, delivery, delivery),
            meta=TraceMeta(model="pings"),
        )
        steps = waypoints_of(trace, tester.layout)
    assert [(step.peer, step.sent_in) for step in steps[2:]] == [(first.name, 1), (second.name, 2)]
    assert [step.audience for step in steps[:2]] == [[receiver.name]] * 2
