"""Doubts in a strict project, and the manifest's table that accepts them."""

from __future__ import annotations

import json
import re
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree

import pytest

from quorate import api
from quorate.api.judging import implementations
from quorate.support.omissions import OmissionKind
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
    def make(*tables, strict=True):
        write(Path(), "tank.py", SPEC)
        write(Path(), "pump.py", ADAPTER)
        write(Path(), "manifest.toml", "\n".join([MODEL, *tables]))
        settings = f'manifests = ["."]\nworkers = 1\nstrict = {json.dumps(strict)}\n'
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
def test_a_new_doubt_stops_only_a_project_that_names_its_version(quorate, project, with_doubt):
    with_doubt(replace(OmissionKind.HIDDEN_STATE.of("valve"), since="0.4"))
    for strict, status in [(True, 0), ("0.4", 3)]:
        project(LARGE, CODE, hidden("is_open", "is_used"), strict=strict)
        ran = quorate("ci", "--json", "-")
        assert ran.status == status
        doubts = json.loads(ran.out)["doubts"]
        assert [doubt["subject"] for doubt in doubts if doubt.get("since") == "0.4"] == ["valve"]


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


@pytest.mark.slow
def test_a_doubt_stops_only_a_strict_project(quorate, project):
    project(LARGE, CODE, strict=False)
    lenient = quorate("ci")
    assert lenient.status == 0
    assert "doubt: pump against tank: variables that were not compared" in lenient.out
    project(LARGE, CODE)
    strict = quorate("ci")
    assert strict.status == 3
    assert strict.out.startswith("inconclusive: tank/large: pump: the project is strict")


@pytest.mark.slow
def test_every_output_is_inconclusive(quorate, project, monkeypatch):
    project(LARGE, CODE)
    monkeypatch.setenv("GITHUB_ACTIONS", "true")
    ran = quorate("ci", "--json", "j", "--junit", "u", "--sarif", "s", "--markdown", "m")
    assert re.search("::warning .*::inconclusive: the project is strict", ran.out)
    document = json.loads(Path("j").read_text())
    assert document["status"] == 3
    assert document["implementations"][0]["standing"] == "inconclusive"
    assert "project is strict" in ElementTree.parse("u").find(".//skipped").get("message")
    (invocation,) = json.loads(Path("s").read_text())["runs"][0]["invocations"]
    assert "project is strict" in invocation["toolExecutionNotifications"][0]["message"]["text"]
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
    accepted = quorate("ci")
    assert accepted.status == 0
    assert "no longer needed" not in accepted.out


def test_an_accepted_doubt_stays_visible_with_its_reason(quorate, project):
    project(LARGE, CODE, hidden("is_open", "is_used"))
    ran = quorate("ci", "--json", "j", "--junit", "u", "--sarif", "s", "--markdown", "m")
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
    assert "the acceptance of hidden_state for level is no longer needed" in ran.out
    assert "the acceptance of untaken_action is no longer needed" in ran.out
    assert len(json.loads(Path("j").read_text())["unneeded_acceptances"]) == 2
    quorate("report", "--trials", 0)
    assert "is no longer needed" in Path("quorate-report.html").read_text()


@pytest.mark.slow
def test_a_partial_run_names_no_acceptance(quorate, project):
    project(LARGE, SMALL, CODE, hidden(), UNTAKEN)
    assert "no longer needed" in quorate("ci").out
    for options in (("--stages", "transitions"), ("--part", "1/2")):
        assert "no longer needed" not in quorate("ci", *options).out
    project(SMALL, LARGE + "fast = false", UNTAKEN)
    for options in ((), ("--slow",)):
        ran = quorate("ci", *options)
        assert ran.status == 0
        assert "no longer needed" not in ran.out


@pytest.mark.slow
def test_a_doubt_about_time_stops_nothing(quorate, project, with_doubt):
    with_doubt(OmissionKind.CUT_SHORT.of("overlapping steps"))
    project(LARGE, CODE, hidden(), UNTAKEN)
    ran = quorate("ci", "--no-cache")
    assert ran.status == 0
    assert "doubt: pump against tank: cut short" in ran.out
    assert "no longer needed" not in ran.out


@pytest.mark.slow
def test_a_strict_pass_says_why_a_doubt_has_not_stopped_it(quorate, project, with_doubt):
    note = "a lack of time does not stop a strict pass"
    with_doubt(OmissionKind.CUT_SHORT.of("overlapping steps"))
    with_doubt(OmissionKind.CUT_SHORT.of("guards"))
    with_doubt(OmissionKind.UNTESTED_WORK.of("crashes inside steps"))
    project(LARGE, CODE, hidden())
    told = " ".join(quorate("ci", "--no-cache").out.split())
    assert told.count(note) == 1
    assert "overlapping steps, guards" in told
    project(LARGE, CODE, strict=False)
    assert note not in " ".join(quorate("ci", "--no-cache").out.split())
    project(LARGE, CODE)
    assert note not in " ".join(quorate("ci", "--no-cache").out.split())


@pytest.mark.slow
@pytest.mark.parametrize("kind", [OmissionKind.UNCRASHED_HOST, OmissionKind.UNINTERRUPTED])
def test_a_lack_of_time_excuses_only_what_more_runs_might_reach(quorate, project, with_doubt, kind):
    project(LARGE, CODE, hidden())
    with_doubt(kind.of("spill"))
    assert quorate("ci", "--no-cache").status == 3
    with_doubt(OmissionKind.CUT_SHORT.of("crashes inside steps"))
    assert quorate("ci", "--no-cache").status == 0
    project(LARGE, CODE)
    assert quorate("ci", "--no-cache").status == 3


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "bug"),
    [
        (OmissionKind.MISSING_GUARD, "breaks a claim"),
        (OmissionKind.REPEATED_MISTAKE, "breaks a claim"),
        (OmissionKind.WRONG_RESULT, "returns a wrong result"),
    ],
)
def test_a_doubt_that_shows_a_bug_leads_every_output(quorate, project, with_doubt, kind, bug):
    with_doubt(kind.of("of spill"))
    project(LARGE, CODE, strict=False)
    ran = quorate("ci", "--no-cache", "--markdown", "m", "--junit", "j")
    lines = ran.out.splitlines()
    assert ran.status == 0
    assert lines[0].startswith(f"warning: the code {bug}")
    assert "passed" not in lines[0] + Path("m").read_text().splitlines()[0]
    assert "of spill" in lines[1]
    result = api.ci()
    assert (result.outcome, str(result).split()[0]) == ("passed", "warning:")
    assert lines[-1].startswith(f"The code {bug}")
    assert "conforms" not in ran.out + Path("j").read_text()
    assert Path("m").read_text().startswith(f"## Quorate: the code {bug}")
    assert quorate("report", "--no-cache", "--trials", 0).out.startswith(f"The code {bug}")
    page = Path("quorate-report.html").read_text()
    assert f'<b class="bad">✗ The code {bug}</b>' in page
    assert "nothing wrong was found" not in page.lower()
    assert "code does what the design says" not in page


@pytest.mark.slow
def test_a_part_passes_exactly_if_the_whole_does(quorate, project):
    project(SMALL, LARGE)
    assert quorate("ci", "--part", "1/2").status == 0
    project(SMALL, edited(SMALL, ("small", "second")))
    assert quorate("ci", "--part", "1/2").status == 3


@pytest.mark.slow
def test_code_without_an_instance_stops_a_strict_project(quorate, project):
    project(CODE)
    write(Path(), "tank.py", edited(SPEC, ("parameter(2, ", "parameter(")))
    write(Path(), "other/tank2.py", SPEC)
    write(Path(), "other/manifest.toml", edited(MODEL, ("tank", "tank2")) + LARGE)
    ran = quorate("ci")
    assert ran.status == 3
    assert "1 implementation inconclusive" in ran.out


@pytest.mark.slow
def test_a_configuration_can_be_strict(quorate, project):
    project(SMALL, strict=False)
    write(Path(), "strict.toml", 'manifests = ["."]\nstrict = true')
    assert quorate("ci", "--config", "strict.toml").status == 3
    assert api.ci(api.CiConfiguration(("manifest.toml",), strict=True)).status == 3
    assert api.ci().status == 0


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("untaken_action", "untaken_actions", "unknown doubt 'untaken_actions'"),
        ("untaken_action", "missing_guard", "cannot be accepted"),
        ("untaken_action", "liveness", "is not a doubt"),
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
