"""The Raft libraries of etcd and HashiCorp, as free nodes and in plain scenarios.

HashiCorp's runs only with `--deep`, since its build tag recompiles the standard library.
"""

import json
import os
import subprocess
from pathlib import Path

import pytest

from quorate.api.running import nodes
from quorate.benchmarks.nodes.go import CountedProgram
from quorate.checkers.code.nodes.campaign import run_campaign
from quorate.checkers.code.nodes.search import NodeSearch
from quorate.integrations.go import building
from quorate.support.errors import UsageError
from quorate.support.limits import NO_DEADLINE
from quorate.tests.depth import by_depth, when_deep

pytestmark = pytest.mark.slow

LIBRARIES = ["etcd", *when_deep("hashicorp")]


def require(library):
    if reason := building.obstacle(library):
        pytest.skip(reason)


def campaign(command, runs, guides=None):
    require(command.split()[0])
    program = CountedProgram(command)
    with nodes.tester_of(program.model, program, program.parameters) as tester:
        result = run_campaign(tester, guides or {}, runs=runs, stops_at_first=True, shrinks=False)
    return result, program.counts


@pytest.mark.parametrize(
    ("library", "features"),
    [
        ("etcd", {"values read", "pre-votes won", "snapshots installed"}),
        *when_deep(("hashicorp", {"values read"})),
    ],
)
def test_correct_glue_raises_no_alarm(library, features):
    require(library)
    guides = nodes.guides_of("raft", searches=False)
    result, counts = campaign(library, by_depth(24, 100), guides)
    assert [failure.name for failure in result.failures] == []
    assert result.settled
    assert result.answers
    assert {name for name, count in counts.items() if count} == features


@pytest.mark.parametrize(
    ("method", "feature"), [("single_server", "changes of members"), ("joint", "joint phases")]
)
def test_changes_that_count_at_apply_raise_no_alarm(method, feature):
    result, counts = campaign(f"etcd {method}", by_depth(16, 200))
    assert [failure.name for failure in result.failures] == []
    assert {"CommittedByQuorum", "UsesLatestConfiguration"} <= set(result.coverage.judged)
    assert counts[feature]
    assert counts["values read"]


def test_transfers_raise_no_alarm():
    result, counts = campaign("etcd transfer", by_depth(12, 200))
    assert [failure.name for failure in result.failures] == []
    assert counts["elections by transfer"]
    assert result.scenarios["deposed-during-transfer"]


@pytest.mark.parametrize(
    ("library", "found"), [("etcd", set()), *when_deep(("hashicorp", {"settles-after-faults"}))]
)
def test_a_leader_is_deposed_during_a_transfer(library, found):
    require(library)
    program = CountedProgram(f"{library} transfer")
    with nodes.tester_of(program.model, program) as tester:
        search = NodeSearch(tester, 0, NO_DEADLINE)
        search.plan_scenarios()
        runs = by_depth(2, 30)
        while search.result.runs < runs and not search.found:
            search.scenario_run("deposed-during-transfer")
    assert search.found == found
    assert program.counts["elections by transfer"]


@pytest.mark.parametrize("library", LIBRARIES)
def test_a_forgotten_vote_is_found(library):
    result, _ = campaign(f"{library} -forget-vote", 100)
    assert [failure.name for failure in result.failures] == ["OneVotePerTerm"]


@pytest.mark.parametrize(("command", "repeats"), [("etcd", True), ("etcd -unseeded", False)])
def test_a_private_generator_is_noticed(command, repeats):
    result, _ = campaign(command, 3)
    assert result.is_deterministic == repeats


@pytest.mark.parametrize("library", LIBRARIES)
def test_a_panic_is_answered_and_the_program_goes_on(library):
    require(library)
    events = [
        {"type": "reset", "nodes": ["a"]},
        {"type": "start", "node": "a", "stored": None},
        {"type": "deliver", "node": "a", "message": 3},
    ]
    text = "".join(json.dumps(event) + "\n" for event in events + events)
    output = subprocess.check_output([building.build(library)], input=text, text=True)
    *_, started, panicked = map(json.loads, output.splitlines())
    assert started["state"]["role"] == "follower"
    assert "cannot unmarshal number" in panicked["panic"].splitlines()[0]
    assert "\0" not in panicked["panic"]


@pytest.mark.parametrize(
    ("library", "scenario", "arguments", "last_line"),
    [
        ("etcd", "late_rejection", [], b"match: 3 next: 3\n"),
        ("etcd", "changes", ["second-leave"], b"panic: can't leave a non-joint config\n"),
        ("etcd", "changes", ["removed-reader"], b"committed: 6 read at: 4\n"),
        *when_deep(
            ("hashicorp", "snapshots", ["older", "1"], b"applied: 8 -> 5, caught up: false\n"),
            ("hashicorp", "snapshots", ["older", "100"], b"caught up: true\n"),
            ("hashicorp", "snapshots", ["conflicting", "1"], b"fall: true, caught up: false\n"),
            ("hashicorp", "snapshots", ["conflicting", "100"], b"fall: false, caught up: true\n"),
            ("hashicorp", "transfers", ["1"], b"write: <nil>\n"),
            ("hashicorp", "transfers", ["2"], b"write: leadership transfer in progress\n"),
        ),
    ],
)
def test_a_finding_shows_without_quorate(library, scenario, arguments, last_line):
    require(library)
    program = building.build(library, Path(__file__).parent / scenario)
    assert subprocess.check_output([program, *arguments]).endswith(last_line)


def test_a_missing_package_is_named(monkeypatch, tmp_path):
    monkeypatch.setattr(building, "GOPATH", tmp_path)
    with pytest.raises(UsageError, match="golang-etcd-server-dev"):
        building.build("etcd")


@pytest.mark.parametrize("system", ["linux", *when_deep("darwin")])
def test_the_library_builds_for_a_system(system):
    require("etcd")
    environment = os.environ | {"GO111MODULE": "off", "GOOS": system}
    folder = Path(building.__file__).with_name("lines")
    subprocess.run(["go", "vet"], cwd=folder, env=environment, check=True)
