"""A result says that something was reached, or never happened, only if that is so."""

from pathlib import Path

import pytest

from quorate.api.running import nodes
from quorate.checkers.code.nodes.search import NodeSearch
from quorate.harness.nodes import PlainNode
from quorate.implementations.raft.nodes import RaftNode
from quorate.support.limits import NO_DEADLINE


def is_reached(model, node_class, scenario):
    with nodes.tester_of(model, node_class) as tester:
        search = NodeSearch(tester, 0, NO_DEADLINE)
        search.plan_scenarios()
        search.scenario_run(scenario)
    assert not search.result.failures
    return bool(search.result.scenarios[scenario])


def with_options(node_class, **options):
    return type("Server", (node_class,), {"options": {**node_class.options, **options}})


@pytest.mark.parametrize(("restarts", "expected"), [(True, True), (False, False)])
def test_a_restart_of_all_needs_restarts(restarts, expected):
    node_class = with_options(RaftNode, restarts=restarts)
    assert is_reached("raft", node_class, "restart-of-all") == expected


class Chatter(PlainNode):
    """Sends a message for each request."""

    def start(self):
        self.count = self.stored or 0

    def request(self, request):
        self.count += 1
        self.store(self.count)
        self.send(self.peers[0], self.count)

    def receive(self, sender, message):
        pass

    def state(self):
        return {"count": self.count, "spare": 0}


SCENARIOS = """
from quorate.language.steering import scenario

def hold_one(spec, run):
    run.hold(spec.servers, spec.servers)
    run.request(min(spec.servers), "add")

@scenario()
def overtaken(spec, run):
    hold_one(spec, run)
    run.delay(spec.servers, spec.servers)
    run.request(min(spec.servers), "add")
    run.wait()
    run.release(spec.servers, spec.servers)

@scenario()
def lost(spec, run):
    hold_one(spec, run)
    run.lose(spec.servers, spec.servers)

@scenario()
def missed(spec, run):
    run.expect(lambda: any(spec.count.values()))
"""


def extend_the_spec(text):
    spec = Path("tally.py")
    spec.write_text(spec.read_text() + text)


@pytest.mark.parametrize(
    ("scenario", "options", "expected"),
    [
        ("overtaken", {}, True),
        ("overtaken", {"connections": True}, False),
        ("overtaken", {"needs": ["order"]}, False),
        ("lost", {}, True),
        ("lost", {"needs": ["no_loss"]}, False),
        ("missed", {}, False),
    ],
)
def test_only_a_situation_that_has_come_about_is_reached(project, scenario, options, expected):
    extend_the_spec(SCENARIOS)
    assert is_reached("tally", with_options(Chatter, **options), scenario) == expected
