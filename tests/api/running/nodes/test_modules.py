"""The commands take free nodes that a module judges."""

import os
from pathlib import Path

import pytest

from quorate.api.running.nodes.guides import guides_of
from quorate.benchmarks.mistakes.planting import EXAMPLES, apply_patch, planted
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import sample

__all__ = ["own_imports", "quorate"]

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("shared_interception")]
NEVER_LEADS = """
[[instances]]
name = "never-leads"
cfg = "Never.cfg"
expected = "violated"
violates = "NoLeader"
"""


@pytest.fixture(autouse=True)
def project(quorate):
    os.chdir(planted(EXAMPLES / "leader", None, Path.cwd()))
    change("manifest.toml", "runs = 40", "runs = 4")
    change(
        "Election.tla", "HasLeader ==", 'NoLeader == \\A s \\in Server : role[s] # "leader"\nH =='
    )
    change("Election.tla", "H ==", "Leads == ~NoLeader\nHasLeader ==")


def change(name, old, new, target=None):
    text = Path(name).read_text(encoding="utf-8")
    assert old in text
    Path(target or name).write_text(text.replace(old, new), encoding="utf-8")


def test_a_saved_failure_is_replayed_in_its_own_size(quorate):
    apply_patch(Path("mistakes/vote_not_stored.patch"), Path())
    ran = quorate(
        "conform", "leader", "--set", "Server=4", "--runs", 20, "--fail-fast", "--json", "-"
    )
    assert ran.json["hosts"] == ["s1", "s2", "s3", "s4"]
    (failure,) = ran.json["failures"]
    assert failure["name"] == "VotesStay"
    _, *replay = failure["replay"].split()
    assert quorate(*replay).status == 1
    change("manifest.toml", "runs = 4", 'skip = ["VotesStay"]')
    assert quorate(*replay).status == 3


def test_ci_and_the_report_have_the_nodes(quorate):
    ran = quorate("ci", "--workers", 1)
    assert ran.status == 0, ran
    assert "accepted doubt" in ran.out
    assert quorate("report", "leader", "--out", "page.html").status == 0
    assert "TypeOK (a part needs votes)" in Path("page.html").read_text(encoding="utf-8")
    change("Election.cfg", "INVARIANTS", "INVARIANTS NoLeader")
    assert "server fails: NoLeader" in quorate("ci", "--workers", 1).out


@pytest.mark.parametrize("servers", ["{1, 2, 3}", *sample(["{s1, s2, s3}", '{"a", "b", "c"}'], 1)])
def test_a_counterexample_steers_the_nodes(quorate, servers):
    change("Election.cfg", "{s1, s2, s3}", servers)
    change("Election.cfg", "INVARIANTS", "INVARIANTS NoLeader")
    assert quorate("check", "leader").status == 1
    (trace,) = Path("quorate-traces").glob("*.json")
    ran = quorate("replay", trace, "--against", "server", "--json", "-")
    assert ran.status == 0, ran
    assert ran.failures == [("claim", "NoLeader")]


def test_the_instance_of_a_saved_failure_is_kept(quorate):
    change("Election.cfg", "INVARIANTS", "INVARIANTS NoLeader", "Never.cfg")
    change("manifest.toml", "[[implementations]]", f"{NEVER_LEADS}\n[[implementations]]")
    change("manifest.toml", 'name = "server"', 'name = "server"\ninstance = "three-servers"')
    ran = quorate("conform", "leader", "--instance", "never-leads", "--fail-fast", "--json", "-")
    _, *replay = ran.json["failures"][0]["replay"].split()
    assert "reproduced: NoLeader" in quorate(*replay).out


def test_fixed_code_does_not_get_the_constants_of_a_mistake(quorate):
    change("Election.tla", "Nil, MaxTerm", "Nil, MaxTerm, Forgets")
    change(
        "Election.tla",
        '"follower", votedFor[s])',
        '"follower", IF Forgets THEN Nil ELSE votedFor[s])',
    )
    change("Election.cfg", "MaxTerm = 1", "MaxTerm = 1 Forgets = FALSE")
    change("Election.cfg", "FALSE", "TRUE", "Never.cfg")
    failing = NEVER_LEADS.replace("NoLeader", "VotesStay")
    change("manifest.toml", "[[implementations]]", f"{failing}\n[[implementations]]")
    stored = 'store((term, None if self.parameters["Forgets"] else voted_for))'
    change("election_server.py", "store((term, voted_for))", stored)
    assert quorate("check", "leader", "--instance", "never-leads").status == 1
    (trace,) = Path("quorate-traces").glob("*.json")
    fixed = quorate("replay", trace, "--fixed", "--json", "-")
    (steered,) = fixed.replayed["nodes"]["steered"]
    assert (fixed.replayed["outcome"], steered["led"], steered["steps"]) == ("not_reproduced", 2, 2)
    flawed = quorate("replay", trace, "--against", "server", "--json", "-")
    assert (flawed.replayed["outcome"], flawed.failures) == ("reproduced", [("claim", "VotesStay")])


@pytest.mark.parametrize("servers", ["{s1, s2, s3}", "{1, 2, 3}"])
def test_witnesses_steer_and_follow_an_edit(quorate, servers):
    change("Election.cfg", "{s1, s2, s3}", servers)
    change("Election.cfg", "PROPERTY", "_POSSIBLE Leads\nPROPERTY")
    change("manifest.toml", 'recovers = ["HasLeader"]', "")
    ran = quorate("conform", "leader", "--json", "-")
    assert (ran.status, ran.json["reached"]) == (0, ["Leads"])
    assert ran.json["steered"][0]["led"] >= 2  # A server has campaigned, and got a vote.
    change("Election.cfg", servers, "{s1}")
    assert len(guides_of("leader")["Leads"].labels) == 2
    change("Election.tla", "Leads == ~NoLeader", "Leads == \\E s \\in Server : term[s] > 0")
    assert len(guides_of("leader")["Leads"].labels) == 1


@pytest.mark.parametrize(
    ("file", "old", "new", "reason"),
    [
        ("manifest.toml", 'recovers = ["HasLeader"]', "", "nothing shows that the cluster"),
        ("manifest.toml", "runs = 4", 'runs = 4\nskip = ["TypeOK", "VotesStay"]', "no claim could"),
    ],
)
def test_a_pass_over_nothing_is_none(quorate, file, old, new, reason):
    change("manifest.toml", 'derives = { elected = "NextElected" }', "")
    change(file, old, new)
    ran = quorate("conform", "leader", "--json", "-")
    assert ran.status == 3, ran
    assert reason in ran.json["reason"]


def test_a_crash_without_a_restart_of_its_own_includes_one(quorate):
    change("manifest.toml", '"restart"', '"crash"')
    ran = quorate("conform", "leader", "--json", "-")
    assert ran.json["happened"]["crashes"] > 0
    assert ran.json["settled"] == ran.json["runs"]


def test_answers_cannot_be_judged_by_a_module(quorate):
    change("manifest.toml", "runs = 4", 'answers = "spec"')
    ran = quorate("conform", "leader")
    assert ran.status == 2
    assert 'use "register" or "counter"' in ran.err
