"""`quorate conform` on free nodes: verdicts, doubts, guides and saved failures."""

import json
import shlex
import shutil
from pathlib import Path
from unittest.mock import Mock

import pytest

from quorate import api
from quorate.api.catalog.registry import find
from quorate.api.running.conform import ConformRequest
from quorate.api.running.instances import runnable
from quorate.api.running.nodes import campaign, clusters, guides, guides_of
from quorate.checkers.code.nodes import tester
from quorate.harness.nodes.timing import MEASURED_STEPS
from quorate.tests.api.running.nodes.conftest import extend_manifest

pytestmark = pytest.mark.slow


def conform(project, code, *words):
    return project("conform", "tally", "--against", f"glue.py:{code}", *words)


def subjects(found, key):
    return {(omission["kind"], omission["subject"]) for omission in found[key]}


def test_right_nodes_pass_with_a_doubt_about_what_they_do_not_report(project):
    ran = conform(project, "Right", "--runs", 4, "--json", "-")
    assert (ran.status, ran.json["verdict"], ran.json["runs"]) == (0, "passed", 4)
    assert subjects(ran.json, "doubts") == {("unreported_variable", "no_spare (needs spare)")}
    assert [trace["name"] for trace in ran.json["steered"]] == ["all_count", "expires"]
    assert 0 < ran.json["evidence"]["lines_ran"] < ran.json["evidence"]["lines"]
    other = conform(project, "Right", "--runs", 4, "--seed", 1, "--json", "-")
    assert other.json["happened"] != ran.json["happened"]


def test_answers_that_never_show_an_effect_are_a_doubt(project):
    ran = conform(project, "NeverRead", "--runs", 4, "--json", "-")
    assert (ran.status, ran.json["answers"] > 0) == (3, True)
    assert ("unobserved_writes", "") in subjects(ran.json, "doubts")


def test_assumptions_are_named(project):
    ran = conform(project, "Demanding", "--workers", 2, "--json", "-")
    assert ran.status == 0
    assert "skip: natural" in [switch["setting"] for switch in ran.json["switched_off"]]
    assert ("no_progress_rule", "") in subjects(ran.json, "doubts")
    assert subjects(ran.json, "limits") >= {
        ("skipped_claim", "natural"),
        ("spared_host", "server1"),
        ("assumed_guarantee", "order"),
        ("unchecked_answers", ""),
    }


@pytest.mark.parametrize(
    ("code", "words", "doubt"),
    [
        ("Mute", "no claim could be judged", "unreported_variable"),
        ("HidesCount", "its progress could not be judged", "unreported_variable"),
        ("OnlyReads", "its progress could not be judged", "unreported_variable"),
        ("IdleWithoutRule", "witness", "unreached_witness"),
        ("Right --time-limit 0.001", "time limit", "unfinished_work"),
    ],
)
def test_runs_that_show_nothing_are_no_pass(project, code, words, doubt):
    ran = conform(project, *code.split(), "--json", "-")
    assert ran.status == 3
    assert words in ran.json["reason"]
    assert doubt in ran.doubts
    assert doubt != "unreached_witness" or ran.doubts[doubt] == ["all_count"]


@pytest.mark.parametrize(
    ("code", "failure", "flaws"),
    [
        ("Expires", ("claim", "grows"), []),
        ("Right --flaw expires", ("claim", "grows"), ["expires"]),
        ("Panics", ("panic", "no-exception"), []),
        ("Lies", ("answers", "clients-see-linearizable"), []),
        ("Idle", ("progress", "settles-after-faults"), []),
    ],
)
def test_a_failure_is_repeated_by_the_printed_command(project, code, failure, flaws):
    ran = conform(project, *code.split(), "--json", "out.json")
    assert (ran.status, ran.failures, ran.json["flaws"]) == (1, [failure], flaws), ran
    assert ("RuntimeError" in ran.json["reason"]) is (code == "Panics")
    details = ran.json["failures"][0]["details"]
    assert any(line.endswith("on: expires") for line in details) is bool(flaws)
    command = next(line for line in ran.out.splitlines() if line.startswith("replay: "))
    again = project(*shlex.split(command)[2:], "--json", "-")
    assert (again.status, again.failures, again.replayed["flaws"]) == (1, [failure], flaws), again
    assert (again.replayed["outcome"], again.replayed["reason"]) == (
        "reproduced",
        ran.json["reason"],
    )
    assert again.replayed["nodes"]["failures"][0]["details"] == details


def test_the_first_failure_is_drawn_and_the_others_are_listed(project):
    out = conform(project, "Overwrites", "--runs", 4).out
    assert out.count("false because") == 1
    assert "also: grows is broken" in out
    assert "────" in out
    assert "→ -1" in out
    assert "<script>[red]" in out


def test_idle_timeouts_are_folded(project):
    assert conform(project, "Expires").out.count("timeout(") == 1


def test_a_result_has_counterexamples_that_can_be_replayed_and_shown(project):
    result = api.conform("tally", against="glue.py:Panics")
    (found,) = result.counterexamples
    assert found.trace.labels[-1].action == "panic"
    assert api.replay(result, against="glue.py:Panics").outcome == "reproduced"
    assert api.replay(result, against="glue.py:Right")
    page = result._repr_html_()
    assert "<iframe" in page
    assert "<script>" not in page
    assert "\x1b" not in page + str(result)
    assert "sequenceDiagram" in project("export", found.path, "--to", "mermaid").out


@pytest.mark.parametrize(
    "option", ["--stages crashes", "--cover edges", "--beyond", "--schedules 5", "--max-states 9"]
)
def test_options_of_adapters_are_refused(project, option):
    ran = conform(project, "Right", *option.split())
    assert ran.status == 2
    assert f"{option.split()[0]} is for step-by-step adapters" in ran.err


def test_runs_are_refused_for_an_adapter(quorate):
    assert "--runs is for free nodes" in quorate("conform", "raft", "--runs", 3).err


@pytest.mark.parametrize(
    "command", ["mutate", "check --engine stateful", "check --engine simulate"]
)
def test_other_commands_say_what_to_use(project, command):
    ran = project(*command.split(), "tally", "--against", "glue.py:Right")
    assert ran.status == 2
    assert ran.err.count("test the nodes with `quorate conform`") == 1


def test_a_trace_gets_its_own_size_unless_the_user_has_fixed_that(project):
    project("check", "tally", "--flaw", "expires", "--set", "servers=3", "--trace-dir", "kept")
    extend_manifest('traces = ["kept"]')
    ran = conform(project, "OnlyTwo", "--runs", 10, "--json", "out.json")
    assert ran.status == 1
    assert ran.json["parameters"] == {"servers": 3}
    assert "servers=3" in ran.out
    fixed = conform(project, "OnlyTwo", "--runs", 10, "--set", "servers=2", "--json", "-")
    assert fixed.status == 0
    assert fixed.omissions("unused_guide") == ["tally.two.servers-3.expires.grows"]


def test_searches_for_guides_are_cached(project, monkeypatch):
    first = guides_of("tally")
    monkeypatch.setattr(guides, "_search", None)
    assert guides_of("tally")["expires"].labels == first["expires"].labels


def test_a_trace_of_the_spec_steers(project):
    project("check", "tally", "--flaw", "expires", "--trace-dir", "kept")
    for code, status, words in [
        ("Right", 0, "reproduced, as it should be"),
        ("Right --fixed", 0, "not reproduced: led 1 of 2 steps; "),
        ("Right/correct", 1, "not reproduced"),
        ("Expires --fixed", 1, "reproduced: grows is broken"),
        ("Panics --fixed", 1, "the code fails in another way"),
        ("HidesCount --fixed", 3, "inconclusive"),
    ]:
        ran = project("replay", "kept", "--against", *f"glue.py:{code}".split())
        assert (ran.status, ran.out.startswith(words)) == (status, True), ran


def test_each_failure_along_a_trace_is_saved_and_repeated(project):
    project("check", "tally", "--flaw", "expires", "--trace-dir", "kept")
    shutil.copy(next(Path("kept").iterdir()), "kept/second.itf.json")
    ran = project("replay", "kept", "--against", "glue.py:Expires", "--fixed", "--trace-dir=found")
    assert len(list(Path("found").glob("*Expires*.itf.json"))) == 2
    command = next(line for line in ran.out.splitlines() if line.startswith("replay: "))
    again = project(*shlex.split(command)[2:])
    assert (again.status, again.out.startswith("reproduced")) == (1, True), again
    seen = []
    assert api.replay("found", against="glue.py:Right", on_replay=seen.append)
    assert [type(replay) for replay in seen] == [api.NodeReplay, api.NodeReplay]


def test_an_interrupt_before_the_first_run_gives_the_usual_keys(project, monkeypatch):
    usual = conform(project, "Right", "--json", "-").json
    monkeypatch.setattr(campaign, "stored_guides", Mock(side_effect=KeyboardInterrupt))
    ran = conform(project, "Right", "--json", "-")
    assert (ran.status, ran.json["reason"], ran.json["runs"]) == (3, "interrupted", 1)
    monkeypatch.setattr(campaign.NodeTester, "try_briefly", Mock(side_effect=KeyboardInterrupt))
    ran = conform(project, "Right", "--json", "-")
    assert ran.json.keys() == usual.keys()
    assert (ran.status, ran.json["reason"], ran.json["runs"]) == (3, "interrupted", 0)


def test_a_spec_that_is_not_compiled_has_the_same_guides(project):
    refused = "+= 1\n        try: within(True)\n        finally: bytearray(self.count[server])"
    source = Path("tally.py").read_text().replace("+= 1", refused)
    Path("interpreted.py").write_text(source)
    assert not runnable(find("interpreted.py:Tally"), {}, ()).compiled
    found = guides_of("interpreted.py:Tally")
    lengths = {name: len(trace.labels) for name, trace in found.items()}
    assert lengths == {"all_count": 2, "expires": 2}


def test_a_message_without_a_text_is_drawn_with_its_fields(project):
    assert "Update(count=1)" in conform(project, "SendsObjects").out


def test_fail_fast_ends_the_runs_at_the_first_failure(project, manual_clock):
    words = "Overwrites", "--runs", 6, "--json", "-"
    found = conform(project, *words, "--fail-fast").json
    assert found["verdict"] == "violated"
    assert found["runs"] < conform(project, *words).json["runs"] == 6


def test_the_time_outs_of_a_cluster_are_measured_in_full_only_once(project, monkeypatch):
    measure = Mock(wraps=tester.typical_timeout)
    monkeypatch.setattr(tester, "typical_timeout", measure)
    plan = clusters.planned(model := find("tally"), "Right", model.nodes("glue.py:Right"))
    campaign.run(plan, ConformRequest("Right", runs=1), None, quiet=True)
    assert [call.args[-1] for call in measure.call_args_list].count(MEASURED_STEPS) == 1


def test_free_nodes_obey_code_time_and_show_what_is_left(project, manual_clock):
    with Path("pyproject.toml").open("a") as settings:
        settings.write("\ncode_time = 777\n")
    heard = []
    assert api.conform("tally", against="glue.py:Right", progress=heard.append)
    assert "runs: 1 of 2 runs; 777 s to the time limit" in map(str, heard)


def test_a_race_is_drawn_saved_and_repeated(project):
    ran = conform(project, "Races", "--runs", 40)
    assert (ran.status, "begin(server" in ran.out, "done(server" in ran.out) == (1, True, True)
    (saved,) = Path("quorate-traces").glob("*grows*")
    assert json.loads(saved.read_text())["#meta"]["nodes"]["version"] == 2
    assert project("replay", saved, "--against", "glue.py:Races").status == 1
    repaired = project("replay", saved, "--against", "glue.py:Right")
    assert (repaired.status, "(stale_schedule)" in repaired.out) == (3, True)


@pytest.mark.parametrize(
    ("code", "option", "words"),
    [
        ("Right", "", "as no node was seen to work in the background"),
        ("Races", "", "except while its work takes time"),
        ("Races", "slow_work = false", "as `slow_work` is off"),
        ("Races", 'needs = ["bounded_delay"]', "as `bounded_delay` is set"),
    ],
)
def test_untried_races_are_a_limit(project, code, option, words):
    extend_manifest(option)
    ran = conform(project, code, "--runs", 6, "--json", "-")
    limits = subjects(ran.json, "limits")
    assert ("node_races", words) in limits
    assert ("busy_node" in dict(limits)) == words.startswith("except")


def test_time_outs_that_are_not_drawn_are_explained(project):
    Path("patient.py").write_text("""
from quorate.harness.nodes import PlainNode

class Patient(PlainNode):
    options = {"tick": 10, "restarts": False}

    def start(self):
        self.ticks = 0

    def tick(self):
        self.ticks += 1

    def request(self, request):
        request.refuse()

    def state(self):
        return {"count": -1 if self.ticks > 4 else 0}
""")
    ran = project("conform", "tally", "--against", "patient.py:Patient")
    assert "after 4 time-outs without effect" in ran.out
