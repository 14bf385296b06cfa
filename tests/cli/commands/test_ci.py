"""`quorate ci`: what is configured, what is said, and how it ends."""

from __future__ import annotations

import json
import re
from pathlib import Path
from xml.etree import ElementTree

import pytest

from quorate.api.judging import parallel
from quorate.support.omissions import OmissionKind
from quorate.support.omissions.kinds import BY_NAME
from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import LOCK, MANIFEST, write

pytestmark = pytest.mark.slow

PROJECT = '[tool.quorate]\nmanifests = ["specs"]\nworkers = 1\n'


@pytest.fixture(autouse=True)
def project(quorate: Quorate, monkeypatch: pytest.MonkeyPatch) -> None:
    """A project with one model in the current folder, outside any CI environment."""
    for name in ("GITHUB_ACTIONS", "GITHUB_STEP_SUMMARY"):
        monkeypatch.delenv(name, raising=False)
    write(Path(), "pyproject.toml", PROJECT)
    write(Path(), "specs/lock/lock.py", LOCK)
    write(Path(), "specs/lock/manifest.toml", MANIFEST)
    write(Path(), "specs/other/manifest.toml", "[somebody]\nelse = true\n")


def test_all_as_expected(quorate: Quorate) -> None:
    ran = quorate("ci", "--no-cache", "--junit", "out.xml", "--json", "out.json")
    assert ran.status == 0
    assert ran.out.startswith("passed: 2 instances, ")
    assert len(list(ElementTree.parse("out.xml").iter("testcase"))) == 3
    document = json.loads(Path("out.json").read_text())
    assert document["status"] == 0
    assert [one["instance"] for one in document["instances"]] == ["three", "stolen"]
    assert document["instances"][1]["result"]["violations"][0]["length"] == 3


def test_a_flaw_that_is_not_found_is_a_failure(quorate: Quorate) -> None:
    write(Path(), "specs/lock/manifest.toml", MANIFEST.replace('flaws = ["steal"]', ""))
    ran = quorate("ci", "--no-cache", "--json", "-")
    assert ran.status == 1
    (job,) = [one for one in ran.json["instances"] if one["standing"] == "surprising"]
    assert job["instance"] == "stolen"
    assert (job["expected"], job["violates"]) == ("violated", "exclusive")
    assert job["result"]["properties"] == {"exclusive": "holds"}
    again = "quorate check specs/lock/lock.py:Lock --instance stolen"
    assert job["result"]["command"].startswith(again)


def test_a_counterexample_is_shown_and_told_to_github(
    quorate: Quorate, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("GITHUB_ACTIONS", "true")
    monkeypatch.setenv("GITHUB_STEP_SUMMARY", "summary.md")
    write(Path(), "summary.md", "what others said\n")
    surprise = MANIFEST.replace('expected = "violated"\nviolates = "exclusive"\nlength = 3', "")
    write(Path(), "specs/lock/manifest.toml", surprise)
    ran = quorate("ci", "--no-cache", "-v")
    assert ran.status == 1
    assert "holds  {client1: False, client2: False}" in ran.out
    assert "::error file=specs/lock/lock.py,line=41,title=lock/stolen%3A exclusive::" in ran.out
    summary = Path("summary.md").read_text()
    assert summary.startswith("what others said\n## Quorate: 1 instance passed, 1 instance failed")
    assert "```mermaid" in summary
    assert quorate(*summary.partition("```sh\nquorate ")[2].partition("\n")[0].split()).status == 1


@pytest.mark.parametrize(
    ("change", "said"),
    [
        (("specs/lock/lock.py", "def x(:\n"), "lock/three\n  cannot be judged: error[Q101]"),
        (("specs/lock/manifest.toml", "[model]\nname = 1\n"), "name: must be a string"),
    ],
)
def test_a_broken_file_is_an_error(quorate: Quorate, change: tuple[str, str], said: str) -> None:
    write(Path(), *change)
    ran = quorate("ci", "--no-cache")
    assert ran.status == 2
    assert said in ran.out


def test_a_limit_of_states_is_inconclusive(quorate: Quorate) -> None:
    write(Path(), "pyproject.toml", PROJECT + "max_states = 1\n")
    ran = quorate("ci", "--no-cache", "--json", "-")
    job = ran.json["instances"][0]
    assert (ran.status, job["standing"], job["result"]["distinct_states"]) == (3, "inconclusive", 1)
    assert "1 state" in job["result"]["reason"]


def test_a_total_time_of_zero_stops_nothing(quorate: Quorate) -> None:
    write(Path(), "pyproject.toml", PROJECT + "total_time = 0\n")
    ran = quorate("ci", "--no-cache", "--json", "-")
    assert (ran.status, [job["standing"] for job in ran.json["instances"]]) == (0, ["expected"] * 2)


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("[tool.other]\n", "there is no [tool.quorate]"),
        ("[tool.quorate]\nmanifest = []\n", "did you mean 'manifests'?"),
        ("[tool.quorate]\n", "'manifests' is missing"),
        ("[tool.quorate]\nmanifests = []\n", "`manifests` is empty"),
        ('[tool.quorate]\nmanifests = ["nowhere/*"]\n', "'nowhere/*' matches no manifest"),
        (PROJECT.replace("1", "0"), "workers = 0 (allowed: 1 to 64)"),
        (PROJECT + 'slow = "yes"\n', "slow: must be true or false"),
        (PROJECT + 'trace_dir = "pyproject.toml/x"\n', "trace_dir = 'pyproject.toml/x'"),
        ("[tool.quorate\n", "not TOML"),
    ],
)
def test_a_configuration_that_cannot_be_meant(quorate: Quorate, text: str, said: str) -> None:
    write(Path(), "pyproject.toml", text)
    ran = quorate("ci", "--json", "out.json")
    assert (ran.status, ran.out) == (2, "")
    assert said in ran.err
    assert not Path("out.json").exists()


def test_the_configuration_may_be_elsewhere(
    quorate: Quorate, monkeypatch: pytest.MonkeyPatch
) -> None:
    write(Path(), "ci/nightly.toml", 'manifests = ["../specs/lock/manifest.toml"]\nslow = true\n')
    assert quorate("ci", "--config", "ci/nightly.toml").status == 0
    monkeypatch.chdir("specs")
    assert len(quorate("ci", "--json", "-").json["instances"]) == 2
    ran = quorate("ci", "--config", "nowhere.toml")
    assert (ran.status, "nowhere.toml: No such file" in ran.err) == (2, True)


def test_a_name_belongs_to_one_manifest(quorate: Quorate) -> None:
    write(Path(), "specs/second/manifest.toml", MANIFEST)
    ran = quorate("ci", "--json", "-")
    assert ran.status == 2
    jobs = ran.json["instances"]
    assert sorted(job["standing"] for job in jobs) == ["expected", "expected", "failed"]
    (problem,) = filter(None, (job["problem"] for job in jobs))
    assert "specs/lock/manifest.toml has the same name, 'lock'" in problem


def test_nothing_to_judge_is_no_success(quorate: Quorate) -> None:
    write(Path(), "specs/lock/manifest.toml", MANIFEST.partition("[[instances]]")[0])
    ran = quorate("ci")
    assert (ran.status, ran.out) == (2, "")
    assert "there is no instance to judge" in ran.err


UNLISTED = """
from quorate.harness import Control
from quorate.language import Spec, action


class Switch(Spec):
    on: bool = False

    @action
    def press(self) -> None:
        self.on = True


class Stuck:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return self

    def apply(self, label, before, after):
        pass

    def project(self):
        return {"on": False}

    def close(self):
        pass
"""


def unlisted(declaration="", given=""):
    model = '[model]\nname = "switch"\nspec = "switch:Switch"\ntitle = "A switch"\n'
    code = '[[implementations]]\nname = "stuck"\nadapter = "switch:Stuck"\n'
    spec = UNLISTED.replace("    on: bool", f"{declaration}\n    on: bool")
    write(Path(), "specs/switch/switch.py", spec.replace("Spec, action", "Nodes, Spec, action"))
    write(Path(), "specs/switch/manifest.toml", model + code + given)


@pytest.mark.parametrize("parameter", [(), ("    lamps: Nodes", "parameters = { lamps = 2 }")])
def test_code_is_tested_although_its_manifest_lists_no_instance(quorate, parameter):
    unlisted(*parameter)
    ran = quorate("ci", "--json", "-")
    assert ran.status == 1
    assert ran.job("conform")["implementation"] == "stuck"
    assert ran.divergence == ("state_mismatch", "press", 2)


def test_code_without_values_for_its_parameters_has_a_doubt_and_is_not_said_to_pass(quorate):
    unlisted("    lamps: Nodes")
    ran = quorate("ci", "--junit", "out.xml", "--json", "-")
    untested = ["stuck against switch", "switch"]
    assert (ran.status, ran.omissions("missing_instance", "scope")) == (3, untested)
    assert "lamps" in ran.doubts["missing_instance"][0]
    assert 'errors="2" skipped="0"' in Path("out.xml").read_text()
    entry = '[[accepted_doubts]]\nkind = "missing_instance"\nbecause = "It is a draft."\n'
    unlisted("    lamps: Nodes", entry)
    ran = quorate("ci", "--junit", "out.xml", "-v", "--json", "out.json")
    assert (ran.status, ran.omissions("missing_instance", "scope")) == (0, untested)
    assert ran.json["implementations"] == []
    assert "implementation" not in ran.out
    assert "conforms" not in ran.out
    assert '<skipped message="no instance gives a value to lamps"' in Path("out.xml").read_text()


def test_a_report_has_the_doubt_about_untested_code(quorate):
    unlisted("    lamps: Nodes")
    ran = quorate("report", "--out", "out.html", "--trials", 0)
    for text in (" ".join(ran.out.split()), Path("out.html").read_text(encoding="utf-8")):
        assert "the code was not tested, as no instance gives" in text


def test_parts_are_all_together(quorate: Quorate) -> None:
    judged = []
    for part in ("1/3", "2/3", "3/3"):
        assert quorate("ci", "--part", part, "--json", "out.json").status == 0
        document = json.loads(Path("out.json").read_text())
        judged.append([one["instance"] for one in document["instances"]])
    assert judged == [["three"], ["stolen"], []]
    for wrong in ("0/3", "4/3", "2", "1/x"):
        ran = quorate("ci", "--part", wrong)
        assert (ran.status, "the K-th of N parts" in ran.err) == (2, True)


def test_only_one_result_goes_to_stdout(quorate: Quorate) -> None:
    assert quorate("ci", "--json", "-", "--junit", "-").status == 2
    ran = quorate("ci", "--json", "out", "--junit", "./out")
    assert (ran.status, "two of the results cannot go to" in ran.err) == (2, True)
    ran = quorate("ci", "--no-cache", "--markdown", "-")
    assert ran.out.startswith("## Quorate: 2 instances passed")


def test_an_interrupt_leaves_what_was_judged(
    quorate: Quorate, monkeypatch: pytest.MonkeyPatch
) -> None:
    def interrupted(cases: object, **options: object) -> object:
        for one in parallel.judge_all(cases, **options):  # type: ignore[arg-type]
            yield one
            raise KeyboardInterrupt

    monkeypatch.setattr("quorate.api.judging.project.judge_all", interrupted)
    ran = quorate("ci", "--no-cache", "--json", "-")
    assert ran.status == 3
    standings = {one["instance"]: one["standing"] for one in ran.json["instances"]}
    assert standings == {"three": "expected", "stolen": "inconclusive"}


ROUTED = """
from dataclasses import dataclass
from quorate.language import *
from quorate.models.environment import UnorderedNetwork

@dataclass(frozen=True)
class Put:
    file: Node

    def route(self):
        return None, None

class Lock(UnorderedNetwork[Put]):
    files: Nodes
    stored: set[tuple[Node, int]] = set()

    @request
    def upload(self, file: Node) -> None:
        "The catalog sends a file."
        self.send(Put(file))

    @deliver
    def put(self, message: Put) -> None:
        "The store keeps it."
        self.stored.add((message.file, 1))

    @invariant
    def bare(self) -> bool:
        "Nothing is stored."
        return not self.stored
"""


def test_a_counterexample_is_drawn_as_check_draws_it(quorate: Quorate) -> None:
    head = MANIFEST.partition("[[instances]]")[0]
    instance = '[[instances]]\nname = "one"\nparameters = { files = 1 }\n'
    write(Path(), "specs/lock/manifest.toml", head + instance)
    write(Path(), "specs/lock/lock.py", ROUTED)
    out = quorate("ci").out
    place = r"\(specs/lock/lock.py:\d+\)"
    assert re.search(rf"lock/one: bare  {place}\n  Nothing is stored.\n  false", out)
    assert "expected holds" not in out
    drawn = "".join(out.partition("\n      ")[1:]).partition("  check again")[0]
    assert "put(Put(file=file1))" in drawn
    assert "stored gains (file1, 1)" in drawn
    assert drawn in quorate("check", "lock", "--instance", "one").out


def test_a_doubt_names_the_command_of_an_option_that_ci_lacks(quorate: Quorate) -> None:
    kinds = list(OmissionKind)
    options = re.findall(r"--[a-z-]+", quorate("ci", "--help").out)
    of_specs_and_code = kinds[: kinds.index(OmissionKind.LARGER_SPEC_FAILS) + 1]
    doubts = (one for one in BY_NAME.values() if one.kind in of_specs_and_code and one.is_doubt)
    for remedy in (one.remedy for one in doubts):
        assert "`quorate " in remedy or {*re.findall(r"--[a-z-]+", remedy)} <= {*options}, remedy
