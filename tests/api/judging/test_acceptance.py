"""Doubts in a project, and the tables that accept them."""

from __future__ import annotations

import json
import re
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree

import pytest

from quorate import api
from quorate.api.judging import implementations
from quorate.support.omissions import OmissionKind, Variant
from quorate.tests.cli.specs import edited, write

SPEC = """
from quorate.language import Spec, action, invariant, parameter, require


class Tank(Spec):
    size: int = parameter(2, at_least=1, at_most=3)

    level: int = 0
    is_open: bool = False
    is_used: bool = False

    @action
    def fill(self) -> None:
        require(self.level < self.size)
        self.level += 1
        self.is_open = True

    @action
    def spill(self) -> None:
        require(self.level == 2)
        self.level = 0
        self.is_used = True

    @invariant
    def counted(self) -> bool:
        return self.level >= 0
"""
ADAPTER = """
from quorate.harness import Control


class Session:
    level = 0

    def apply(self, label, before, after):
        self.level = self.level + 1 if label.action == "fill" else 0

    def project(self):
        return {"level": self.level}

    def close(self):
        pass


class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session()
"""
MODEL = '[model]\nname = "tank"\nspec = "tank:Tank"\ntitle = "A tank"\n'
LARGE = '[[instances]]\nname = "large"\nparameters = { size = 2 }\n'
SMALL = '[[instances]]\nname = "small"\nparameters = { size = 1 }\n'
CODE = '[[implementations]]\nname = "pump"\nadapter = "pump:Adapter"\n'
UNTAKEN = '[[accepted_doubts]]\nkind = "untaken_action"\nbecause = "too small"\n'


def hidden(*subjects):
    listed = f"subjects = {json.dumps(subjects)}\n" if subjects else ""
    return f'[[accepted_doubts]]\nkind = "hidden_state"\n{listed}because = "only for claims"\n'


@pytest.fixture
def project(quorate):
    def make(*tables):
        write(Path(), "tank.py", SPEC)
        write(Path(), "pump.py", ADAPTER)
        write(Path(), "manifest.toml", "\n".join([MODEL, *tables]))
        settings = 'manifests = ["."]\nworkers = 1\n'
        write(Path(), "pyproject.toml", f"[tool.quorate]\n{settings}")

    return make


@pytest.fixture
def with_doubt(monkeypatch):
    """Lets the test of the code end with one more doubt."""

    def add(doubt):
        driven = implementations._driven

        def doubted(*arguments, **options):
            job = driven(*arguments, **options)
            omissions = (*job.evidence.omissions, doubt)
            return replace(job, evidence=replace(job.evidence, omissions=omissions))

        monkeypatch.setattr(implementations, "_driven", doubted)
        # Other tests must not find this result in the cache.
        monkeypatch.setitem(globals(), "ADAPTER", f"{ADAPTER}DOUBT = {str(doubt)!r}\n")

    return add


@pytest.mark.slow
@pytest.mark.parametrize(
    ("accepted", "present", "still_open"),
    [
        (["a.py"], ["a.py:3", "a.py:9", "b.py:3"], ["b.py:3"]),
        (["a.py:2", "a.py:3"], ["a.py:3", "a.py:4"], []),
        (["the guard in line 2"], ["the guard in line 3"], []),
        (["a.py:2"], ["a.py:2", "a.py:9"], ["a.py:9"]),
        (["a.py:2"], ["a.py:3", "a.py:9"], ["a.py:3", "a.py:9"]),
        (["db.local:5432"], ["db.local:6379"], ["db.local:6379"]),
    ],
)
def test_an_acceptance_follows_its_line(project, with_doubt, accepted, present, still_open):
    with_doubt(OmissionKind.HIDDEN_STATE.listing(present))
    project(LARGE, CODE, hidden("is_open", "is_used"), *map(hidden, accepted))
    jobs = api.ci().evidence
    doubts = [doubt for job in jobs for doubt in job.stopping_doubts]
    assert [subject for doubt in doubts for subject in doubt.subjects] == still_open
    assert still_open or not any(job.unneeded for job in jobs)


@pytest.mark.slow
def test_the_entry_to_paste_has_no_line_numbers(quorate, project, with_doubt):
    with_doubt(OmissionKind.PENDING_WORK.listing(["task tidy (a.py:3)", "task tidy (a.py:9)"]))
    project(LARGE, CODE)
    assert 'subjects = ["task tidy (a.py)"]' in quorate("ci").out


def test_hidden_state_stops_ci_but_not_conform(quorate, project):
    project(LARGE, CODE)
    command = quorate("conform", "tank", "--json", "-")
    assert command.status == 0
    assert command.doubts == {"hidden_state": ["is_open", "is_used"]}
    gate = quorate("ci", "--json", "-")
    assert gate.status == 3
    assert gate.doubts == command.doubts
    assert gate.omissions("hidden_state", "class") == ["hidden", "hidden"]
    job = gate.job("conform")
    assert (job["model"], job["instance"], job["implementation"]) == ("tank", "large", "pump")
    assert job["standing"] == "inconclusive"


def test_a_check_of_nothing_passes_only_once_it_is_accepted(quorate, project):
    project()
    write(Path(), "idle.py", edited(SPEC, ("self.level < self.size", "self.level < 0")))
    ran = quorate("check", "idle.py", "--json", "-")
    assert ran.status == 3
    assert ran.omissions("no_step", "class") == ["undone"]
    assert ran.json["verdict"] == "inconclusive"
    assert {doubt["class"] for doubt in ran.json["doubts"]} == {"undone", "hidden"}
    assert not api.check("idle.py")
    with Path("pyproject.toml").open("a") as file:
        file.write('[[tool.quorate.accepted_doubts]]\nkind = "no_step"\nbecause = "a stub"\n')
    assert api.check("idle.py")


@pytest.mark.slow
def test_a_spec_without_a_manifest_gets_entries_for_its_project(quorate, project):
    project()
    write(Path(), "other/lone.py", edited(SPEC, ("parameter(2, ", "parameter(1, ")))
    ran = quorate("report", "other/lone.py", "--trials", 0)
    assert ran.status == 3
    with Path("pyproject.toml").open("a") as file:
        file.write(UNTAKEN.replace("[[", "[[tool.quorate."))
    assert quorate("report", "other/lone.py", "--trials", 0).status == 0


@pytest.mark.slow
def test_every_output_is_inconclusive(quorate, project, monkeypatch):
    project(LARGE, CODE)
    monkeypatch.setenv("GITHUB_ACTIONS", "true")
    ran = quorate("ci", "--json", "j", "--junit", "u", "--sarif", "s", "--markdown", "m")
    assert re.search("::warning .*::inconclusive: the setup may hide", ran.out)
    document = json.loads(Path("j").read_text())
    assert document["status"] == 3
    assert document["implementations"][0]["standing"] == "inconclusive"
    assert "setup may hide" in ElementTree.parse("u").find(".//error").get("message")
    (invocation,) = json.loads(Path("s").read_text())["runs"][0]["invocations"]
    assert "setup may hide" in invocation["toolExecutionNotifications"][0]["message"]["text"]
    assert "inconclusive, with 1 doubt" in Path("m").read_text().splitlines()[0]
    assert quorate("report", "--trials", 0).status == 3
    assert "The checks are not complete" in Path("quorate-report.html").read_text()


@pytest.mark.slow
def test_the_printed_lines_need_only_a_reason(quorate, project):
    project(SMALL, CODE)
    entries = re.findall(r'(?ms)^\[\[accepted_doubts\]\]$.*?^because = ""$', quorate("ci").out)
    project(SMALL, CODE, *entries)
    refused = quorate("ci")
    assert refused.status == 2
    assert "'because' is empty" in refused.out
    project(SMALL, CODE, *(entry.replace('""', '"harmless"') for entry in entries))
    accepted = quorate("ci", "--json", "-")
    assert accepted.status == 0
    assert "unneeded_acceptances" not in accepted.json


def test_an_accepted_doubt_stays_visible_with_its_reason(quorate, project):
    project(LARGE, CODE, hidden("is_open", "is_used"))
    ran = quorate("ci", "--json", "j", "--junit", "u", "--sarif", "s", "--markdown", "m", "-v")
    assert ran.status == 0
    assert quorate("report", "--trials", 0).status == 0
    texts = [Path(file).read_text() for file in ("u", "s", "m", "quorate-report.html")]
    for text in (ran.out, *texts):
        assert re.search("accepted doubt: .*is.*open.*; reason: only for claims", text)
    document = json.loads(Path("j").read_text())
    for doubts in (document["doubts"], document["implementations"][0]["result"]["doubts"]):
        assert [doubt["accepted"] for doubt in doubts] == ["only for claims"] * 2


@pytest.mark.slow
def test_one_subject_does_not_cover_another(quorate, project):
    project(LARGE, CODE, hidden("is_open"))
    ran = quorate("ci")
    assert ran.status == 3
    assert 'subjects = ["is_used"]' in ran.out
    project(LARGE, CODE, hidden())
    assert quorate("ci").status == 0


@pytest.mark.slow
def test_one_item_of_a_list_does_not_cover_another(quorate, project, with_doubt):
    with_doubt(OmissionKind.PENDING_WORK.listing(["flush", "retry"]))
    entry = edited(hidden("flush"), ("hidden_state", "pending_work"))
    project(LARGE, CODE, hidden(), entry)
    ran = quorate("ci", "--no-cache")
    assert ran.status == 3
    assert 'subjects = ["retry"]' in ran.out


@pytest.mark.slow
def test_an_entry_covers_only_its_implementation_and_its_instances(quorate, project):
    other = edited(CODE, ('"pump"', '"other"'))
    project(LARGE, CODE, other, hidden() + 'implementation = "other"')
    assert quorate("ci").out.startswith("inconclusive: tank/large: pump:")
    second = edited(SMALL, ("small", "second"))
    project(SMALL, second, UNTAKEN + 'instances = ["small"]')
    assert quorate("ci").out.startswith("inconclusive: tank/second:")


@pytest.mark.slow
def test_an_acceptance_that_is_not_needed_is_named(quorate, project):
    project(LARGE, CODE, hidden("is_open", "is_used", "level"), UNTAKEN)
    ran = quorate("ci", "--json", "j")
    assert ran.status == 0
    variable, action = ran.json["unneeded_acceptances"]
    assert "hidden_state for level " in variable
    assert "untaken_action" in action
    assert variable in ran.out
    assert action in ran.out
    quorate("report", "--trials", 0)
    assert "is no longer needed" in Path("quorate-report.html").read_text()


@pytest.mark.slow
def test_a_partial_run_names_no_acceptance(quorate, project):
    project(LARGE, edited(LARGE, ("large", "second")), CODE, hidden(), UNTAKEN)
    assert "unneeded_acceptances" in quorate("ci", "--json", "-").json
    for options in (("--stages", "transitions"), ("--part", "1/2")):
        assert "unneeded_acceptances" not in quorate("ci", *options, "--json", "-").json
    project(SMALL, LARGE + "fast = false", UNTAKEN)
    for options in ((), ("--slow",)):
        ran = quorate("ci", *options, "--json", "-")
        assert ran.status == 0
        assert "unneeded_acceptances" not in ran.json


@pytest.mark.slow
def test_work_that_was_cut_short_stops_ci_and_makes_no_entry_needless(quorate, project, with_doubt):
    cut_short = Variant.CUT_SHORT.of("overlapping steps")
    with_doubt(cut_short)
    project(LARGE, CODE, hidden(), UNTAKEN)
    ran = quorate("ci", "--no-cache", "--json", "-")
    assert ran.status == 3
    assert ran.omissions("unfinished_work", "text") == [f"pump against tank: {cut_short}"]
    assert "unneeded_acceptances" not in ran.json


@pytest.mark.slow
@pytest.mark.parametrize("kind", [OmissionKind.UNCRASHED_HOST, Variant.UNINTERRUPTED])
def test_no_entry_is_proposed_for_what_a_lack_of_time_explains(quorate, project, with_doubt, kind):
    project(LARGE, CODE, hidden())
    with_doubt(kind.of("spill"))
    entry = f'kind = "{kind.of("spill").kind.name.lower()}"'
    assert entry in quorate("ci", "--no-cache").out
    with_doubt(Variant.CUT_SHORT.of("crashes inside steps"))
    ran = quorate("ci", "--no-cache")
    assert (ran.status, entry in ran.out) == (3, False)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "bug"),
    [
        (OmissionKind.MISSING_GUARD, "breaks a claim"),
        (OmissionKind.WRONG_RESULT, "returns a wrong result"),
    ],
)
def test_a_doubt_that_shows_a_bug_fails_every_output(quorate, project, with_doubt, kind, bug):
    with_doubt(kind.of("spill"))
    project(LARGE, CODE, hidden())
    ran = quorate("ci", "--no-cache", "--markdown", "m", "--junit", "j", "--sarif", "s")
    assert ran.status == 1
    assert ran.out.startswith("failed: ")
    assert "failed" in Path("m").read_text().splitlines()[0]
    assert bug in ElementTree.parse("j").find(".//failure").get("message")
    assert bug in Path("s").read_text()
    assert api.ci(cache=False).outcome == "failed"
    assert quorate("report", "--no-cache", "--trials", 0).status == 1
    page = Path("quorate-report.html").read_text()
    assert "One thing is wrong" in page
    assert "code does what the design says" not in page


@pytest.mark.slow
def test_a_part_passes_exactly_if_the_whole_does(quorate, project):
    project(SMALL, LARGE)
    assert quorate("ci", "--part", "1/2").status == 0
    project(SMALL, edited(SMALL, ("small", "second")))
    assert quorate("ci", "--part", "1/2").status == 3


@pytest.mark.slow
def test_code_without_an_instance_stops_its_project(quorate, project):
    project(CODE)
    write(Path(), "tank.py", edited(SPEC, ("parameter(2, ", "parameter(")))
    write(Path(), "other/tank2.py", SPEC)
    write(Path(), "other/manifest.toml", edited(MODEL, ("tank", "tank2")) + LARGE)
    ran = quorate("ci", "--json", "-")
    assert ran.status == 3
    assert [job["standing"] for job in ran.json["implementations"]] == ["inconclusive"]


def test_code_that_is_left_to_a_slow_run_is_named(project):
    project(LARGE, CODE + "fast = false\n")
    assert "note: only --slow tests the code of pump" in api.ci().notes


@pytest.mark.slow
def test_a_configuration_can_accept_doubts(quorate, project):
    project(SMALL)
    write(Path(), "other.toml", f'manifests = ["."]\n{UNTAKEN}')
    assert quorate("ci", "--config", "other.toml").status == 0
    assert api.ci().status == 3


@pytest.mark.slow
def test_the_entries_of_a_project_follow_lines_and_count_beside_a_configuration(
    quorate, project, with_doubt
):
    with_doubt(OmissionKind.HIDDEN_STATE.listing(["a.py:3"]))
    project(LARGE, CODE)
    with Path("pyproject.toml").open("a") as file:
        file.write(hidden("a.py:2").replace("[[", "[[tool.quorate."))
    write(Path(), "other.toml", f'manifests = ["."]\nworkers = 1\n{hidden("is_open", "is_used")}')
    assert quorate("ci", "--config", "other.toml").status == 0


@pytest.mark.slow
@pytest.mark.parametrize(("guard", "is_doubt"), [("within", False), ("require", True)])
def test_a_counter_that_only_bounds_the_model_needs_no_entry(quorate, project, guard, is_doubt):
    project(LARGE, CODE, hidden("is_open", "is_used"))
    words = ', "more spills"' * (guard == "within")
    counting = f"{guard}(self.spills < 2{words})\n        self.spills += 1\n        self.level = 0"
    text = SPEC.replace("self.level = 0", counting).replace("require\n", "require, within\n")
    write(Path(), "tank.py", text.replace("    level: int", "    spills: int = 0\n    level: int"))
    ran = quorate("ci")
    assert (ran.status, '["spills"]' in ran.out) == (3 * is_doubt, is_doubt), ran.out


@pytest.mark.parametrize("kind", ["half_step", "library_state"])
def test_a_stored_entry_for_what_is_no_doubt_any_more_is_not_needed(quorate, project, kind):
    project(LARGE, edited(UNTAKEN, ("untaken_action", kind)))
    ran = quorate("ci", "--json", "-")
    assert ran.status == 0
    (unneeded,) = ran.json["unneeded_acceptances"]
    assert kind in unneeded.split()


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("untaken_action", "untaken_actions", "unknown doubt 'untaken_actions'"),
        ("untaken_action", "missing_guard", "cannot be accepted"),
        ("too small", " ", "'because' is empty"),
        ('because = "too small"', "", "'because' is missing"),
        ("because", "subjects = []\nbecause", "`subjects` is empty"),
        ("because", 'instances = ["tiny"]\nbecause', "unknown instance 'tiny'"),
        ("because", 'implementation = "pum"\nbecause', "unknown implementation 'pum'"),
    ],
)
def test_a_wrong_entry_is_refused_at_its_line(quorate, project, old, new, message):
    project(SMALL, edited(UNTAKEN, (old, new)))
    ran = quorate("ci")
    assert ran.status == 2
    assert re.search(rf"manifest.toml:\d+: accepted_doubts.*{message}", ran.out)
