"""A Raft in JavaScript that changes its members, and the requests that a spec permits."""

import shutil
from pathlib import Path
from random import Random

import pytest

from quorate.api.running import nodes
from quorate.checkers.code.nodes.campaign import run_campaign
from quorate.cli.scaffolding.project import TEMPLATE
from quorate.harness.nodes import PlainNode
from quorate.tests.depth import by_depth


@pytest.fixture
def conform(quorate):
    if not shutil.which("node"):
        pytest.skip("node is not installed")
    shutil.copytree(Path(__file__).parent / "js-raft", ".", dirs_exist_ok=True)
    shutil.copy(TEMPLATE / "nodes/javascript/quorate.mjs", ".")
    shutil.copy(TEMPLATE / "lines/lines.mjs", ".")

    def run(switches, *words):
        against = f"exec:node glue.mjs {switches}"
        return quorate("conform", "raft-membership", "--against", against, *words, "--json", "-")

    return run


@pytest.mark.slow
@pytest.mark.parametrize("switches", ["members", "members,skip,answer-changes"])
def test_right_changes_pass(conform, switches):
    ran = conform(switches, "--runs", by_depth(8, 200))
    assert (ran.status, ran.json["failures"]) == (0, [])
    assert ran.json["answers"]
    assert "change_committed" in ran.json["reached"]


@pytest.mark.slow
def test_overlapping_changes_are_found(conform):
    ran = conform("members,skip,overlapping-changes", "--runs", 100, "--fail-fast")
    assert ran.status == 1
    assert ran.json["failures"][0]["name"] in ("OneChangeAtATime", "CommittedByQuorum")
    assert "one_change_pending" not in ran.json["judged"]


@pytest.mark.slow
def test_newcomers_join(conform):
    ran = conform("members", "--runs", 8, "--set", "servers=4", "--set", "newcomers=1")
    assert ran.status == 0
    assert "overtaken" in ran.json["judged"]
    forbidden = [x["subject"] for x in ran.json["limits"] if x["kind"] == "forbidden_request"]
    assert forbidden == ["reconfigure"]
    assert any(trace["attempts"] for trace in ran.json["steered"])
    assert not any(trace["led"] for trace in ran.json["steered"])  # They begin at the newcomer.
    assert "guided by" not in ran.json["reason"]


class Silent(PlainNode):
    def start(self):
        pass

    def request(self, request):
        pass

    def receive(self, sender, message):
        pass

    def state(self):
        return {"log": [], "logged_configurations": {}}


def test_a_joint_change_has_a_name_for_each_of_its_entries():
    with nodes.tester_of("raft-membership", Silent, {"membership": "joint"}) as tester:
        server = next(iter(tester.layout.host_of))
        with tester.running(0) as run:
            for action in ("client_request", "reconfigure", "client_request"):
                assert run.take(tester.workload.any_step(run, Random(0), server.name, action, {}))
    arguments = [step.request.arguments for step in run.steps if step.request]
    names = [given[key] for given in arguments for key in ("value", "joint", "new") if key in given]
    assert len(set(names)) == len(names) == 4


def with_rule(text):
    spec = Path("tally.py")
    header = "from quorate.language.steering import permits"
    spec.write_text(f"{header}\n{spec.read_text()}\n\n{text}\n")


class Counting(PlainNode):
    """The first request at server2 breaks `no_spare`."""

    def start(self):
        self.count = self.stored or 0

    def request(self, request):
        self.count += 1
        self.store(self.count)

    def receive(self, sender, message):
        pass

    def state(self):
        return {"count": self.count, "spare": int(self.name == "server2" and self.count > 0)}


def test_a_shrunk_run_has_only_permitted_requests(project):
    with_rule(
        '@permits("add")\n'
        "def in_turn(spec, server):\n"
        "    return server.index == 0 or max(spec.count.values()) > 1"
    )
    with nodes.tester_of("tally", Counting) as tester:
        failure = run_campaign(tester, {}, runs=20, stops_at_first=True).failures[0]
    assert failure.name == "no_spare"
    asked = [step.node for step in failure.schedule.steps if step.request]
    assert asked == ["server1", "server1", "server2"]


@pytest.mark.parametrize(
    ("rule", "message"),
    [
        ('@permits("ad")\ndef rule(spec): return True', "add"),
        ('@permits("add")\ndef rule(spec, serve): return True', "server"),
        ('@permits("add")\ndef rule(spec): return 1 / 0', "rule raises ZeroDivisionError"),
        ("@permits\ndef rule(spec): return True", "with the name of a request"),
    ],
)
def test_a_wrong_condition_is_refused(project, rule, message):
    with_rule(rule)
    ran = project("conform", "tally", "--against", "glue.py:Right")
    assert ran.status == 2
    assert message in ran.err
