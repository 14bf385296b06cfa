"""Implementations in `quorate ci`: right and wrong code, what its manifest knows, what is said."""

from __future__ import annotations

import json
from pathlib import Path
from xml.etree import ElementTree

import pytest

from quorate.api.catalog.manifest import ManifestError, load
from quorate.cli.testing import UnexpectedResult, conformed
from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import ADAPTER, LOCK, MANIFEST, write

pytestmark = pytest.mark.slow

PROJECT = '[tool.quorate]\nmanifests = ["specs"]\nworkers = 1\n'
CODE = '\n[[implementations]]\nname = "real"\nadapter = "real:Adapter"\n'
WITHOUT_SWITCH = ADAPTER.replace('"steal" in flaws', "False")
STEALS = ADAPTER.replace('"steal" in flaws', "True")
REFUSES = ADAPTER.replace("self.lock.holders.remove(client)", "self.lock.take(client)")
KEEPS = ADAPTER.replace("self.lock.holders.remove(client)", "None")
KNOWN = 'expected = "diverges"\nbecause = "it never lets go"\n'
WITHOUT_FLAW = MANIFEST[: MANIFEST.rindex("[[instances]]")]
KEPT_HOLDERS = '["release: holds"]'


@pytest.fixture(autouse=True)
def project(quorate: Quorate, monkeypatch: pytest.MonkeyPatch) -> None:
    """A model with an implementation, in the folder that the command runs in."""
    for name in ("GITHUB_ACTIONS", "GITHUB_STEP_SUMMARY"):
        monkeypatch.delenv(name, raising=False)
    write(Path(), "pyproject.toml", PROJECT)
    write(Path(), "specs/lock.py", LOCK)


def put(code: str, about: str = "", manifest: str = MANIFEST) -> None:
    """An implementation, and what its manifest says of it."""
    write(Path(), "specs/real.py", code)
    write(Path(), "specs/manifest.toml", manifest + CODE + about)


KEPT = LOCK.replace(
    "    holds: Map", '    keep: bool = flaw("nobody lets go")\n    holds: Map', 1
).replace("require(self.holds[client])", "require(self.holds[client] and not self.keep)")
STUCK = """
[[instances]]
name = "stuck"
parameters = { clients = 1 }
flaws = ["keep"]
properties = ["deadlock"]
expected = "violated"
violates = "deadlock"
"""
CLOSED = ADAPTER.replace("if self.holders and", "if self.closed or self.holders and")
FOLLOWS = "the code has this mistake: it follows the flawed design to where exclusive fails"
DIFFERS = "real differs from the spec at"


@pytest.mark.parametrize(
    ("code", "about", "status", "told"),
    [
        (ADAPTER, "", 0, ""),
        (WITHOUT_SWITCH, "", 0, ""),
        (STEALS, "", 1, FOLLOWS),
        (STEALS, 'mistakes = { stolen = "an old client" }', 0, ""),
        (ADAPTER, 'mistakes = { stolen = "an old client" }', 1, "no longer has this"),
        (KEEPS, "", 1, DIFFERS),
        (KEEPS, f"{KNOWN}divergences = {KEPT_HOLDERS}", 0, ""),
        (KEEPS, KNOWN, 1, f"divergences = {KEPT_HOLDERS}"),
        (REFUSES, f"{KNOWN}divergences = {KEPT_HOLDERS}", 1, '["release", "release: '),
        (ADAPTER, 'expected = "diverges"\nbecause = "it was new"', 1, "real conforms"),
        ("import nowhere\n", "", 2, "No module named 'nowhere'"),
        (ADAPTER.replace("def project", "def no_project"), "", 2, "has no project"),
    ],
)
def test_code_is_judged(quorate: Quorate, code: str, about: str, status: int, told: str) -> None:
    put(code, about)
    ran = quorate("ci", "--json", "out.json")
    assert ran.status == status, ran.out
    assert told in ran.out
    document = json.loads(Path("out.json").read_text())
    standings = [(one["instance"], one["standing"]) for one in document["instances"]]
    assert standings == [("three", "expected"), ("stolen", "expected")]
    engines = [(one["engine"], one["instance"]) for one in document["implementations"]]
    assert engines[0] == ("conform", "three")
    assert status == 2 or engines == [("conform", "three"), ("replay", "stolen")]
    if code in (ADAPTER, STEALS):  # The verdict is about the code, whatever its manifest says.
        verdict = document["implementations"][1]["result"]["verdict"]
        assert verdict == ("mistaken" if code == STEALS else "correct")


def test_a_known_bug_does_not_hide_the_later_stages_in_silence(quorate, monkeypatch) -> None:
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,guard_steps=200")
    known = f"{KNOWN}divergences = {KEPT_HOLDERS}"
    put(KEEPS, known)
    ran = quorate("ci", "--json", "-")
    doubts = [(doubt["kind"], doubt["subject"]) for doubt in ran.json["doubts"]]
    assert (ran.status, doubts) == (3, [("unrun_stage", "guards")])
    for option in ("--quick", "--fail-fast"):  # These end at the failure that has just been saved.
        assert quorate("ci", option).status == 3
    put(
        KEEPS, f'{known}\n[[accepted_doubts]]\nkind = "unrun_stage"\nbecause = "it is being mended"'
    )
    assert quorate("ci").status == 0


def test_a_known_bug_does_not_hide_the_steps_behind_it_in_silence(quorate) -> None:
    """No lock is ever taken, so none is released."""
    never_takes = ADAPTER.replace("self.holders.add(client)", "pass")
    put(never_takes, f'{KNOWN}divergences = ["take: holds"]', WITHOUT_FLAW)
    ran = quorate("ci", "--json", "-")
    doubts = [(doubt["kind"], doubt["subject"]) for doubt in ran.json["doubts"]]
    assert (ran.status, doubts) == (3, [("unrun_stage", "transitions")])


@pytest.mark.parametrize(
    ("closed", "judged"),
    [
        ("True", [("three", "diverged")]),
        ('parameters["clients"] == 2', [("three", "conforms"), ("stolen", "differs")]),
    ],
)
def test_code_that_is_wrong_before_the_flaw_shows_is_wrong(
    quorate: Quorate, closed: str, judged: list[tuple[str, str]]
) -> None:
    """That is said once: of a counterexample only where driving the code shows nothing."""
    begun = f"self.clients, self.lock.closed = (), {closed}"
    put(CLOSED.replace("self.clients = ()", begun))
    ran = quorate("ci", "--json", "out.json")
    assert ran.status == 1, ran.out
    found = json.loads(Path("out.json").read_text())["implementations"]
    assert [(one["instance"], one["result"]["verdict"]) for one in found] == judged


def test_code_is_not_blamed_alone_where_the_spec_is_broken(quorate: Quorate) -> None:
    put(KEEPS)
    assert "repair that first" not in quorate("ci").out
    put(ADAPTER)
    write(Path(), "specs/lock.py", LOCK.replace("self.steal or", "True or"))
    assert "repair that first" in quorate("ci").out
    assert "repair that first" in quorate("report", "--trials", 0).out


def test_a_divergence_is_told_everywhere_with_its_run(quorate: Quorate) -> None:
    put(KEEPS)
    outputs = ("--junit", "out.xml", "--sarif", "out.sarif", "--markdown", "out.md")
    ran = quorate("ci", *outputs)
    assert ran.status == 1
    diff = "is True in the code, but False in the spec"
    (case,) = [
        one
        for one in ElementTree.parse("out.xml").iter("testcase")
        if one.find("failure") is not None
    ]
    assert (case.get("classname"), case.get("name")) == ("lock.three", "real (conform)")
    assert diff in (case.findtext("failure") or "")
    (result,) = json.loads(Path("out.sarif").read_text())["runs"][0]["results"]
    place = result["locations"][0]["physicalLocation"]
    assert place["artifactLocation"]["uri"].endswith("specs/real.py")
    steps = [step for flow in result["codeFlows"][0]["threadFlows"] for step in flow["locations"]]
    assert [step["location"]["message"]["text"] for step in steps if not step["nestingLevel"]] == [
        "take(client1)",
        "release(client1)",
    ]
    summary = Path("out.md").read_text()
    assert diff in summary
    assert "| real differs from the spec |" in summary
    assert "release(client1)" in summary.partition("```mermaid")[2]
    again = summary.partition("```sh\nquorate ")[2].partition("\n")[0]
    assert quorate(*again.split()).status == 1


def test_what_time_does_not_suffice_for_is_an_error_and_never_green(quorate: Quorate) -> None:
    slow = ADAPTER.replace("def take(self, client):", "def take(self, client):\n        sleep(0.4)")
    put(f"from time import sleep\n{slow}")
    write(Path(), "pyproject.toml", f"{PROJECT}code_time = 1\n")
    ran = quorate("ci", "--junit", "out.xml")
    assert ran.status == 3, ran.out
    cases = {one.get("name"): one for one in ElementTree.parse("out.xml").iter("testcase")}
    error = cases["real (conform)"].find("error")
    assert error is not None
    assert "steps were tried" in (error.get("message") or "")
    assert "a smaller `instance`" in ran.out


def test_code_that_leaves_a_step_open_is_not_told_to_take_fewer(quorate: Quorate) -> None:
    unsure = """if label.action != "take":
            raise NondeterministicStep("who knows")
        client ="""
    code = ADAPTER.replace("client =", unsure, 1)
    put(code.replace("StepRefused", "NondeterministicStep, StepRefused", 1))
    ran = quorate("ci", "--json", "-")
    assert ran.status == 3, ran.out
    assert ran.divergence == ("inconclusive", "release", 3)
    assert ran.job("conform")["result"]["reason"].endswith("who knows")  # No advice follows.


def test_code_that_did_not_change_is_not_judged_again(quorate: Quorate, tmp_path: Path) -> None:
    def judged_again(code: str, about: str = "") -> list[bool]:
        put(f"{code}\n# {tmp_path}\n", about)  # other tests have judged the same code
        quorate("ci", "--json", "out.json")
        found = json.loads(Path("out.json").read_text())["implementations"]
        return [not one["cached"] for one in found]

    assert judged_again(ADAPTER) == [True, True]
    assert judged_again(ADAPTER) == [False, False]
    assert judged_again(STEALS) == [True, True]
    assert judged_again(STEALS) == [False, True]  # a surprise is looked at again
    known = 'mistakes = { stolen = "an old client" }'
    assert judged_again(STEALS, known) == [False, True]
    assert judged_again(STEALS, known) == [False, False]
    write(Path(), "specs/lock.py", LOCK.replace("self.holds[client] = False", "pass"))
    assert judged_again(ADAPTER) == [True, True]


def test_code_is_tried_on_the_counterexamples_of_its_own_spec(quorate: Quorate) -> None:
    """Two specs may be called alike, in files that are called alike."""
    put(ADAPTER)
    for file in ("lock.py", "real.py", "manifest.toml"):
        text = Path("specs", file).read_text(encoding="utf-8")
        write(Path("newer"), file, text.replace('name = "lock"', 'name = "newer lock"'))
    write(Path(), "pyproject.toml", PROJECT.replace('"specs"', '"specs", "newer"'))
    for _ in range(2):  # the second time, from the cache
        ran = quorate("ci", "--json", "out.json")
        assert ran.status == 0, ran.out
        document = json.loads(Path("out.json").read_text())
        found = [one for one in document["implementations"] if one["engine"] == "replay"]
        models = [one["result"]["with_flaws"]["model"] for one in found]
        assert models == ["specs/lock.py:Lock", "newer/lock.py:Lock"]


CACHES = """
from copy import copy
from dataclasses import dataclass
from functools import cached_property

@dataclass
class Names:
    @cached_property
    def steal(self):
        return "steal"

names = Names()
"""


def test_code_that_copies_and_caches_is_remembered(quorate: Quorate, tmp_path: Path) -> None:
    """A class of which something was copied, and an object with a cached property, have an
    attribute more afterwards.
    """
    copies = ADAPTER.replace('RealLock("steal" in flaws)', "copy(RealLock(names.steal in flaws))")
    assert copies != ADAPTER
    put(f"{CACHES}{copies}# {tmp_path}\n")
    quorate("ci")
    quorate("ci", "--json", "out.json")
    found = json.loads(Path("out.json").read_text())["implementations"]
    assert [one["cached"] for one in found] == [True, True]


def test_an_answer_on_code_is_of_the_limits_and_the_place_of_today(quorate: Quorate) -> None:
    def driven(*words: str) -> tuple[int, str, str]:
        ran = quorate("ci", "--json", "-", *words)
        (one,) = (o for o in ran.json["implementations"] if o["engine"] == "conform")
        return ran.status, one["result"]["verdict"], one["result"]["command"]

    put(ADAPTER)
    assert driven()[:2] == (0, "conforms")
    write(Path(), "pyproject.toml", f"{PROJECT}max_states = 3\n")
    found = driven()
    assert found[:2] == (3, "inconclusive")
    assert found == driven("--no-cache")
    write(Path(), "pyproject.toml", PROJECT)
    Path("specs").rename("designs")
    write(Path(), "pyproject.toml", PROJECT.replace("specs", "designs"))
    assert driven() == driven("--no-cache")


def test_code_that_goes_on_has_no_deadlock(quorate: Quorate) -> None:
    """All steps to it agree: only the next one tells the flawed design from the code."""
    put(ADAPTER, STUCK)
    write(Path(), "specs/lock.py", KEPT)
    ran = quorate("ci", "--json", "out.json")
    assert ran.status == 0, ran.out
    found = json.loads(Path("out.json").read_text())["implementations"]
    (told, *_) = next(one["readings"] for one in found if one["instance"] == "stuck")
    assert told.startswith("the code does not have this mistake: all steps agree, but")
    assert told.endswith("goes on: release(client1)")


PROGRESS = """
    releases = weak_fairness(release)

    @always_eventually
    def free(self) -> bool:
        return not any(self.holds[c] for c in self.clients)

    @invariant"""


UNDECIDED = 'implementation = "real"\nreplay = "inconclusive"\n'
OUTDATED = "warning: lock/stuck: the replay is no longer inconclusive"


def put_unfair(code: str, expectation: str) -> None:
    """An implementation of a spec whose flaw stops a fair step."""
    put(code, STUCK.replace("deadlock", "free") + expectation)
    spec = KEPT.replace("require, witness", "require, witness, always_eventually, weak_fairness")
    spec = spec.replace(" and not self.keep", "").replace("] = False", "] = self.keep")
    write(Path(), "specs/lock.py", spec.replace("\n    @invariant", PROGRESS, 1))


def test_code_without_a_switch_is_cleared_of_a_flaw_that_stops_a_fair_step(
    quorate: Quorate,
) -> None:
    put_unfair(ADAPTER, "")
    ran = quorate("ci")
    assert ran.status == 0, ran.out
    assert OUTDATED not in ran.err


def test_cleared_code_passes_with_a_warning_if_no_answer_was_expected(quorate: Quorate) -> None:
    put_unfair(ADAPTER, UNDECIDED)
    for _ in ("fresh", "cached"):
        ran = quorate("ci")
        assert ran.status == 0, ran.out
        assert OUTDATED in ran.err


@pytest.mark.parametrize(("code", "said"), [(KEEPS, "inconclusive"), (ADAPTER, "reproduced")])
def test_any_other_unexpected_outcome_fails(quorate: Quorate, code: str, said: str) -> None:
    put_unfair(code, UNDECIDED.replace("inconclusive", said))
    ran = quorate("ci")
    assert ran.status == 1, ran.out
    assert f"expected {said} with the flaw" in ran.out
    assert OUTDATED not in ran.err


def test_code_that_refuses_the_way_out_still_has_its_known_mistake(quorate: Quorate) -> None:
    put(REFUSES, 'expected = "diverges"\nbecause = "x"\nmistakes = { stuck = "x" }\n' + STUCK)
    write(Path(), "specs/lock.py", KEPT)
    ran = quorate("ci", "--json", "-")
    stuck = next(one for one in ran.json["implementations"] if one["instance"] == "stuck")
    assert stuck["result"]["verdict"] == "mistaken"
    assert stuck["standing"] == "expected"


def test_slow_implementations_are_judged_when_asked_for(quorate: Quorate) -> None:
    put(STEALS, "fast = false")
    found = quorate("ci", "--json", "-").json
    assert (found["status"], found["implementations"]) == (0, [])
    assert quorate("ci", "--slow").status == 1


@pytest.mark.parametrize(
    ("about", "problem"),
    [
        ('expected = "fails"', "allowed: conforms, diverges"),
        ('expected = "diverges"', "must be given together"),
        ('mistakes = { stolen = "" }', "'stolen' needs a reason"),
        ('mistakes = { stollen = "x" }', "did you mean 'stolen'?"),
        ('mistakes = { three = "x" }', "'three' is expected to hold"),
        ('instance = "stolen"', "it has flaws"),
        ('other_instances = ["three"]', "needs an `instance`"),
        ('instance = "three"\nother_instances = ["stolen"]', "'stolen' has flaws"),
        ('instance = "three"\nother_instances = ["four"]', "unknown instance 'four'"),
        ('instance = "four"', "unknown instance 'four' of lock"),
    ],
)
def test_what_a_manifest_cannot_mean_of_code(about: str, problem: str) -> None:
    put(ADAPTER, about)
    with pytest.raises(ManifestError) as error:
        load(Path("specs/manifest.toml"))
    assert problem in str(error.value)


def test_other_instances_replace_those_that_resemble_the_named_one(quorate: Quorate) -> None:
    about = 'instance = "three"\nother_instances = ["greedy"]\n'
    about += '[[instances]]\nname = "two"\nparameters = { clients = 2 }\n'
    about += '[[instances]]\nname = "greedy"\nparameters = { clients = 2, mode = "greedy" }\n'
    put(ADAPTER, about)
    quorate("conform", "lock", "--stages", "transitions", "--json", "out.json")
    tested = json.loads(Path("out.json").read_text())["instances"]
    assert {instance["name"] for instance in tested} == {"three", "greedy"}


def test_the_largest_small_instance_is_driven(quorate: Quorate) -> None:
    put(ADAPTER)
    manifest = load(Path("specs/manifest.toml"))
    assert manifest.driven_on(manifest.implementations[0]).name == "three"
    more = "\n".join(
        f'[[instances]]\nname = "{name}"\nparameters = {{}}\ndistinct = {size}\nprovenance = "x"\n'
        for name, size in (("small", 999), ("large", 1001))
    )
    write(Path(), "specs/manifest.toml", MANIFEST + CODE + more)
    manifest = load(Path("specs/manifest.toml"))
    assert manifest.driven_on(manifest.implementations[0]).name == "small"


@pytest.mark.parametrize(("code", "status"), [(ADAPTER, 0), (STEALS, 1), (KEEPS, 1)])
def test_code_is_judged_where_no_counterexample_can_be_saved(
    quorate: Quorate, code: str, status: int
) -> None:
    put(code)
    Path("quorate-traces").write_text("no folder")
    ran = quorate("ci", "--json", "out.json")
    assert ran.status == status, ran.out
    found = json.loads(Path("out.json").read_text())["implementations"]
    assert [one["engine"] for one in found] == ["conform", "replay"]
    assert ("●" in ran.out) is bool(status)
    assert "quorate replay" not in ran.out


def test_a_report_shows_counterexamples_that_cannot_be_saved(quorate: Quorate) -> None:
    put(STEALS)
    Path("quorate-traces").write_text("no folder")
    assert quorate("report", "--out", "out.html", "--trials", 0).status == 1
    assert '<article class="trace"' in Path("out.html").read_text()


def test_code_is_judged_without_room_for_temporary_files(
    quorate: Quorate, monkeypatch: pytest.MonkeyPatch
) -> None:
    put(STEALS)
    with monkeypatch.context() as patch:
        patch.setattr("tempfile.tempdir", "nowhere")
        ran = quorate("ci", "--json", "out.json")  # The terminal draws the run, too.
    assert ran.status == 1, ran.err
    job = ran.job("replay")
    assert (job["standing"], job["result"]["verdict"]) == ("surprising", "mistaken")
    correct = job["result"]["without_flaws"]
    assert (correct["outcome"], correct["property"]) == ("reproduced", "exclusive")


def test_ci_and_the_fixture_name_hidden_variables(quorate, tmp_path):
    more = LOCK.replace("    holds: Map", "    spare: bool = False\n    holds: Map", 1)
    write(Path(), "specs/lock.py", more)
    put(ADAPTER)
    ran = quorate("ci", "--json", "-")
    assert ran.doubts == {"hidden_state": ["spare"]}
    assert ran.omissions("hidden_state", "scope") == ["real against lock"]
    options = {"parameters": {}, "flaws": (), "time_limit": None, "trace_dir": tmp_path}
    with pytest.raises(UnexpectedResult, match="variables that were not compared: spare"):
        conformed("lock", against="real", instance="three", **options)
