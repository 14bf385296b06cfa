"""Scenarios lead the full template into the situations in which its planted mistakes show."""

from itertools import count
from pathlib import Path

import pytest

from quorate.api.catalog.registry import find
from quorate.api.running import nodes
from quorate.api.running.instances import under_python
from quorate.api.running.nodes import campaign
from quorate.api.running.nodes.guides import GuideTraces
from quorate.checkers.code.nodes.campaign import run_campaign
from quorate.checkers.code.nodes.search import NodeSearch
from quorate.implementations.raft.nodes import RaftNode
from quorate.language.declare.strings import named_strings
from quorate.support.installation import ROOT
from quorate.support.limits import NO_DEADLINE
from quorate.tests.api.running.nodes.conftest import extend_manifest
from quorate.tests.depth import by_depth, shallow_cases, when_deep

pytestmark = pytest.mark.slow

TEMPLATE = ROOT / "cli/scaffolding/template/nodes/python-full"
COPIES = count()
ANSWERS = "clients-see-linearizable"
KEPT = 'self._entries_after(index) if self._has_entry(index, snapshot["term"]) else []'
KEEPS_CONFLICT = KEPT, "self._entries_after(index)"
COUNTS_OLD_ACKS = "max(self.answered_beat[sender], beat)", "self.beat"
LAST = "        last = prev_index + len(entries)\n"
CUT = '        del self.log[max(last, self.commit_index) - self.snapshot["index"] :]\n'
MISTAKES = {
    "conflicting-snapshot": (KEEPS_CONFLICT, "LogTermsMonotonic"),
    "deposed-leader-is-read": (COUNTS_OLD_ACKS, ANSWERS),
    "new-leader-is-read": (
        ("max(self.commit_index, self.first_own_index)", "self.commit_index"),
        ANSWERS,
    ),
    "snapshot-receiver-leads": (('self.register = snapshot["register"]', "pass"), ANSWERS),
    "snapshot-of-known-entries": ((KEPT, "[]"), "KeepsLeadersEntries"),
    "late-messages": (('if index < self.snapshot["index"]:', "if False:"), "no-exception"),
    "overwritten-requests": (('if term == entry["term"]:', "if True:"), ANSWERS),
    "unacknowledged-requests": (('OutcomeUnknownError("', 'RefusedError("'), ANSWERS),
    "reordered-entries": ((LAST, LAST + CUT), "KeepsLeadersEntries"),
    "inherited-entries": (
        ('"term": self._term_at(index),', '"term": self.term,'),
        "CommittedEntriesStay",
    ),
    "lagging-candidate": (
        (">= (self._term_at(self.last_index),", '>= (self.log[-1]["term"] if self.log else 0,'),
        "VotesForUpToDate",
    ),
    "restart-of-all": (('self.snapshot["register"]', "None"), ANSWERS),
}


@pytest.fixture
def template(quorate, monkeypatch):
    """Copies the template with one text replaced, and returns the name of its nodes."""

    def patched(old="", new="", file="raft.py"):
        texts = {name: (TEMPLATE / name).read_text() for name in ("glue.py", "raft.py")}
        assert old in texts[file]
        texts[file] = texts[file].replace(old, new, 1)
        module = f"raft_{next(COPIES)}"  # Each is imported once in a process.
        Path(f"{module}.py").write_text(texts["raft.py"])
        Path("glue.py").write_text(texts["glue.py"].replace("from raft ", f"from {module} "))
        return "glue.py:Server"

    monkeypatch.setattr(campaign, "_guides", lambda *_: GuideTraces())
    monkeypatch.setattr("quorate.checkers.code.nodes.search._FIRST_SHRINKING", 0)
    return patched


def searched(tester, seed=0):
    search = NodeSearch(tester, seed, NO_DEADLINE)
    search.plan_scenarios()
    return search


@shallow_cases("new-leader-is-read", "snapshot-of-known-entries")
@pytest.mark.parametrize("scenario", MISTAKES)
def test_each_scenario_shows_a_mistake(template, scenario):
    mistake, failure = MISTAKES[scenario]
    with nodes.tester_of("raft", template(*mistake)) as tester:
        search = searched(tester)
        while failure not in search.found and search.result.runs < 20:
            search.scenario_run(scenario)
    assert failure in search.found


@pytest.mark.parametrize("seed", range(by_depth(1, 3)))
@pytest.mark.parametrize(
    ("model", "mistake", "failure"),
    [
        *when_deep(("raft", KEEPS_CONFLICT, "LogTermsMonotonic")),
        ("raft-snapshots", KEEPS_CONFLICT, "LogTermsMonotonic"),
        ("raft", COUNTS_OLD_ACKS, ANSWERS),
    ],
)
def test_a_short_campaign_finds_the_mistake(template, model, mistake, failure, seed):
    with nodes.tester_of(model, template(*mistake)) as tester:
        result = run_campaign(tester, {}, seed=seed, runs=6, stops_at_first=True, shrinks=False)
    assert [found.name for found in result.failures] == [failure]


def test_right_code_is_led_through_all_scenarios(template):
    with nodes.tester_of("raft", template()) as tester:
        search = searched(tester)
        for _ in range(len(MISTAKES) * by_depth(1, 5)):
            search.scenario_run(search.next_scenario())
    assert not search.result.failures
    assert {name for name, runs in search.result.scenarios.items() if runs} == MISTAKES.keys()
    assert not search.result.never_compacted


def test_any_server_may_be_the_deposed_leader(template):
    deposed = set()
    with nodes.tester_of("raft", template(*COUNTS_OLD_ACKS)) as tester:
        for seed in range(8):
            search = searched(tester, seed)
            search.scenario_run("deposed-leader-is-read")
            [failure] = search.result.failures
            deposed.add(failure.history[-1].event.node)
    assert len(deposed) == 3


def test_quick_heartbeats_do_not_prolong_a_wait():
    with nodes.tester_of("raft-prevote", RaftNode) as tester:
        search = searched(tester)
        search.scenario_run("restart-of-all")
    assert "deposed-leader-is-read" not in search.result.scenarios  # It answers no reads.
    assert search.result.scenarios["restart-of-all"] == 1
    assert search.result.events < 1500


def test_the_result_names_a_log_that_is_never_compacted(template, quorate):
    glue = template("snapshot_every=3", "snapshot_every=1000", "glue.py")
    ran = quorate("conform", "raft", "--against", glue, "--runs", "3", "--json", "-")
    assert ran.omissions("no_compaction") == ["log"]


def test_the_headline_says_that_a_claim_is_stricter_than_safety(template, quorate):
    glue = template(*KEEPS_CONFLICT)
    output = quorate("conform", "raft", "--against", glue, "--runs", "3").out
    assert "LogTermsMonotonic is broken in the code's own state (stricter than safety)" in output


OWN_SCENARIO = """
from quorate.language.steering import scenario

@scenario({arguments})
def own(spec, run):
    run.reach(lambda: {waypoint}, spec.servers)
"""


def with_scenario(project, waypoint, arguments="", runs=3):
    spec = Path("tally.py")
    spec.write_text(spec.read_text() + OWN_SCENARIO.format(waypoint=waypoint, arguments=arguments))
    return project("conform", "tally", "--against", "glue.py:Right", "--runs", runs, "--json", "-")


@pytest.mark.parametrize(("waypoint", "runs"), [("True", 1), ("False", 0), ("spec.spare[0]", 0)])
def test_a_scenario_that_is_never_reached_is_named(project, waypoint, runs):
    ran = with_scenario(project, waypoint)
    assert (ran.status, ran.json["scenarios"]) == (0, {"own": runs})
    assert ("unreached_scenario" in {limit["kind"] for limit in ran.json["limits"]}) == (not runs)


def test_a_scenario_may_apply_to_only_one_of_the_clusters(project):
    project("check", "tally", "--flaw", "expires", "--set", "servers=3", "--trace-dir", "kept")
    extend_manifest('traces = ["kept"]')
    ran = with_scenario(project, "True", "when=lambda spec: len(spec.servers) == 2", runs=10)
    assert (ran.status, ran.json["scenarios"]) == (0, {"own": 2})


def test_the_strings_of_a_scenario_are_no_values_of_the_spec(project):
    with_scenario(project, '"of a scenario"')
    assert "of a scenario" not in named_strings(under_python(find("tally"), {}, ()).spec)


def test_a_scenario_compacts_a_variable_of_the_spec(project):
    ran = with_scenario(project, "True", 'compacts="cuont"')
    assert ran.status == 2
    assert "unknown variable 'cuont' in the scenario own" in ran.err
