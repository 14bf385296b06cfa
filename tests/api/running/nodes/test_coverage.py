"""A result says that something was reached, or never happened, only if that is so."""

from pathlib import Path

import pytest

from quorate.api.running import nodes
from quorate.checkers.code.nodes.campaign import run_campaign
from quorate.checkers.code.nodes.search import NodeSearch
from quorate.harness.nodes import Compacted, PlainNode
from quorate.harness.nodes.events import EventKind
from quorate.harness.nodes.schedule import NodeStep
from quorate.harness.nodes.simulator import SLOW_WORK
from quorate.harness.simulation.steps import CrashPoint
from quorate.implementations.raft.nodes import RaftNode
from quorate.support.limits import NO_DEADLINE
from quorate.tests.checkers.code.nodes.claims.reporting import FOLLOWER


def is_reached(model, node_class, scenario):
    with nodes.tester_of(model, node_class) as tester:
        search = NodeSearch(tester, 0, NO_DEADLINE)
        search.plan_scenarios()
        search.scenario_run(scenario)
    assert not search.result.failures
    return bool(search.result.scenarios[scenario])


def with_options(node_class, **options):
    return type("Server", (node_class,), {"options": {**node_class.options, **options}})


@pytest.mark.slow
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


class Saver(Chatter):
    """A count is in memory before it is on disk."""

    def request(self, request):
        assert self.count == 0
        self.count += 1
        self.work(lambda: self.store(self.count))


def test_a_request_has_to_be_permitted_by_the_state_of_a_busy_node_too(project):
    extend_the_spec(
        "from quorate.language.steering import permits\n"
        '@permits("add")\n'
        "def only_once(spec, server): return spec.count[server] == 0\n"
    )
    with nodes.tester_of("tally", with_options(Saver, skip=["counts_again"])) as tester:
        result = run_campaign(tester, {}, runs=12, stops_at_first=True, shrinks=False)
    assert not result.failures
    assert result.happened[SLOW_WORK]


CRASHES = """
from quorate.language import Node, crash
from quorate.language.steering import permits

class Tally(Tally):
    @crash
    def fail(self, server: Node): pass

    @permits("fail")
    def is_tolerated(self, server): return {}
"""


def test_a_node_crashes_only_while_the_spec_permits_it(project):
    extend_the_spec(CRASHES.format("self.count[server] > 0"))
    node_class = with_options(Chatter, failing_writes=True)
    with nodes.tester_of("tally", node_class) as tester, tester.running(0) as run:

        def add(host, **faults):
            assert run.take(tester.workload.step(run, host, "add", {})._replace(**faults))

        assert not run.take(NodeStep(EventKind.CRASH, "server1"))
        add("server1", cut=CrashPoint(0))
        add("server2", failing_write=1)
        assert [status.state["count"] for status in run.nodes.values()] == [1, 1]
        assert run.may_crash("server1")
        add("server2", failing_write=5)
        assert not run.may_crash("server1")
        assert run.take(NodeStep(EventKind.CRASH, "server2"))


@pytest.mark.slow
def test_a_crash_that_is_never_permitted_is_named(project):
    extend_the_spec(CRASHES.format("False"))
    with nodes.tester_of("tally", Chatter) as tester:
        result = run_campaign(tester, {}, runs=4)
    assert not result.happened["crashes"]
    assert result.never_permitted == ("fail",)
    assert result.limits_crashes


class Forgetful(Chatter):
    """Its first report is the only one with a compacted log."""

    def state(self):
        self.reports = getattr(self, "reports", 0) + 1
        return FOLLOWER | {"log": Compacted(1, []) if self.reports == 1 else [[1, None]]}

    def request(self, request):
        pass


@pytest.mark.slow
def test_a_compaction_counts_even_if_the_run_ends_without_it():
    options = {"restarts": False, "skip": ["commits_again"]}
    with nodes.tester_of("raft", with_options(Forgetful, **options)) as tester:
        assert not run_campaign(tester, {}, runs=1).never_compacted
