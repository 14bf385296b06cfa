"""Output for pipelines: JUnit XML, SARIF, Markdown and annotations."""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest

from quorate.api.catalog.manifest import load
from quorate.api.judging.specs import cases_of, judge
from quorate.api.running.engines import CheckLimits
from quorate.reports.annotations import workflow_commands
from quorate.reports.findings import findings
from quorate.reports.judged import CiVerdict, JobResult, PropertySource
from quorate.reports.junit import junit
from quorate.reports.markdown import markdown
from quorate.reports.sarif import sarif
from quorate.support.omissions import SourceLine
from quorate.tests.cli.specs import LOCK, MANIFEST, write

MORE = """
[[instances]]
name = "unexpected"
parameters = { clients = 2 }
flaws = ["steal"]

[[instances]]
name = "not-found"
parameters = { clients = 2 }
properties = ["exclusive"]
expected = "violated"
violates = "exclusive"
"""


@pytest.fixture(scope="module")
def judged(tmp_path_factory: pytest.TempPathFactory) -> dict[str, JobResult]:
    """Instances of all standings: two as expected, a flaw too many, one too few, two without."""
    folder = tmp_path_factory.mktemp("judged")
    write(folder, "lock.py", LOCK)
    cases = {
        c.entry.name: c for c in cases_of([load(write(folder, "manifest.toml", MANIFEST + MORE))])
    }
    found = {n: judge(c, CheckLimits(), folder / "traces", cache=False) for n, c in cases.items()}
    found["open"] = judge(cases["three"], CheckLimits(max_states=1), folder / "traces", cache=False)
    found["broken"] = cases["three"].failed(
        "no <module>, 100%:\n  at lock.py:3", SourceLine("lock.py", 3)
    )
    return found


def test_the_instances_stand_as_they_should(judged: dict[str, JobResult]) -> None:
    assert {name: one.ci_verdict.value for name, one in judged.items()} == {
        "three": "expected",
        "stolen": "expected",
        "unexpected": "surprising",
        "not-found": "surprising",
        "open": "inconclusive",
        "broken": "failed",
    }


def test_a_finding_says_what_to_do(judged: dict[str, JobResult]) -> None:
    assert not list(findings([judged["three"], judged["stolen"]]))
    (violated,) = findings([judged["unexpected"]])
    assert violated.title == "lock/unexpected: exclusive"
    assert violated.text.startswith("exclusive is violated after 2 steps\n")
    assert violated.text.splitlines()[1] == "false for client1, client2 because"
    assert violated.command.endswith("lock.py:Lock --instance unexpected")
    trace = violated.trace()
    assert trace is not None
    assert [label.action for label in trace.labels] == ["take", "take"]
    (missed,) = findings([judged["not-found"]])
    assert (missed.title, missed.open) == ("lock/not-found: exclusive", False)
    assert "expected violated, got holds" in missed.text
    assert missed.place is not None
    assert missed.place.file.endswith("lock.py")
    (limited,) = findings([judged["open"]])
    assert limited.open


# JUnit


def test_junit_has_a_test_case_for_each_property(judged: dict[str, JobResult]) -> None:
    root = ElementTree.fromstring(junit(list(judged.values())).partition("\n")[2])
    cases = [
        (case.get("classname"), case.get("name"), [x.tag for x in case if x.tag != "system-out"])
        for case in root.iter("testcase")
    ]
    assert cases == [
        ("lock.three", "exclusive (explore)", []),
        ("lock.three", "held (explore)", []),
        ("lock.stolen", "exclusive (explore)", []),
        ("lock.unexpected", "exclusive (explore)", ["failure"]),
        ("lock.unexpected", "held (explore)", []),
        ("lock.not-found", "exclusive (explore)", ["failure"]),
        ("lock.three", "instance (explore)", ["error"]),
        ("lock.three", "exclusive (explore)", ["error"]),
        ("lock.three", "held (explore)", ["error"]),
        ("lock.three", "instance (explore)", ["error"]),
    ]


def test_junit_is_as_its_readers_want_it(judged: dict[str, JobResult]) -> None:
    """The structure of the schema of Jenkins' xUnit plugin: what may stand where, with what."""
    text = junit([*judged.values(), judged["broken"]])
    root = ElementTree.fromstring(text.partition("\n")[2])
    counts = {"name", "tests", "failures", "errors", "skipped", "time"}
    allowed = {
        "testsuites": (counts, {"testsuite"}),
        "testsuite": (counts, {"testcase"}),
        "testcase": ({"classname", "name", "time"}, {"failure", "error", "skipped", "system-out"}),
        "system-out": (set(), set()),
        "failure": ({"message", "type"}, set()),
        "error": ({"message", "type"}, set()),
        "skipped": ({"message"}, set()),
    }
    assert root.tag == "testsuites"
    for element in root.iter():
        attributes, children = allowed[element.tag]
        assert set(element.keys()) == attributes
        assert {child.tag for child in element} <= children
        for name in attributes & {"tests", "failures", "errors", "skipped"}:
            tag = {"tests": "testcase", "failures": "failure", "errors": "error"}.get(name, name)
            assert int(element.get(name, "")) == len(list(element.iter(tag)))


def test_junit_takes_any_text(judged: dict[str, JobResult]) -> None:
    odd = dataclasses.replace(judged["broken"], problem="\x1b[31m<&]]>\0\ud800")
    (error,) = ElementTree.fromstring(junit([odd]).partition("\n")[2]).iter("error")
    assert error.get("message") == "cannot be judged: ?[31m<&]]>??"


# SARIF

TEXT = {"text": str}
MESSAGE = {"text": str}
ARTIFACT = {"uri": str, "uriBaseId?": str}
PHYSICAL = {"artifactLocation": ARTIFACT, "region": {"startLine": int}}
LOCATION = {"physicalLocation": PHYSICAL, "message?": MESSAGE}
STEP = {
    "location": LOCATION,
    "executionOrder": int,
    "nestingLevel": int,
    "importance?": str,
    "state?": {"*": TEXT},
}
FLOW = {"threadFlows": [{"id": str, "message": MESSAGE, "locations": [STEP]}]}
RESULT = {
    "ruleId": str,
    "ruleIndex": int,
    "level": str,
    "message": MESSAGE,
    "locations": [LOCATION],
    "partialFingerprints": {"*": str},
    "codeFlows?": [FLOW],
}
RULE = {"id": str, "name": str, "shortDescription": TEXT, "fullDescription": TEXT, "help": TEXT}
NOTIFICATION = {"level": str, "message": MESSAGE, "locations?": [LOCATION]}
RUN = {
    "tool": {"driver": {"name": str, "version": str, "rules": [RULE]}},
    "invocations": [{"executionSuccessful": bool, "toolExecutionNotifications": [NOTIFICATION]}],
    "results": [RESULT],
    "columnKind": str,
}
LOG = {"$schema": str, "version": str, "runs": [RUN]}
"""The part of the SARIF 2.1.0 schema that we use (`?`: optional), with GitHub's additional rule
that every location has a file.
"""


def fits(value: Any, shape: Any, where: str = "") -> None:
    """Fail unless a document has a shape, and nothing besides."""
    if isinstance(shape, list):
        assert isinstance(value, list), where
        for number, item in enumerate(value):
            fits(item, shape[0], f"{where}[{number}]")
    elif isinstance(shape, Mapping):
        assert isinstance(value, dict), where
        every = shape.get("*")
        known = {name.rstrip("?"): inner for name, inner in shape.items()}
        assert every or {name for name in shape if not name.endswith("?")} <= set(value), where
        assert every or set(value) <= set(known), where
        for name, item in value.items():
            fits(item, every or known[name], f"{where}.{name}")
    else:
        assert type(value) is shape, where


def test_sarif_has_the_shape_of_its_schema(judged: dict[str, JobResult]) -> None:
    document = json.loads(sarif(list(judged.values())))
    fits(document, LOG)
    (run,) = document["runs"]
    for result in run["results"]:
        assert len(result["locations"]) == 1
        assert run["tool"]["driver"]["rules"][result["ruleIndex"]]["id"] == result["ruleId"]
    levels = [one["level"] for one in run["invocations"][0]["toolExecutionNotifications"]]
    assert (levels[:2], set(levels[2:])) == (["warning", "error"], {"note"})


def test_sarif_runs_through_the_lines_of_a_counterexample(judged: dict[str, JobResult]) -> None:
    one = judged["unexpected"]
    line = SourceLine("server.py", 7)
    one = dataclasses.replace(one, code={"exclusive": ((line,), ())})
    (run,) = json.loads(sarif([one]))["runs"]
    (result,) = run["results"]
    flows = result["codeFlows"][0]["threadFlows"]
    steps = sorted((s["executionOrder"], s["nestingLevel"]) for f in flows for s in f["locations"])
    assert steps == [(1, 0), (1, 1), (2, 0)]
    regions = {
        (place["artifactLocation"]["uri"].rpartition("/")[2], place["region"]["startLine"])
        for flow in flows
        for step in flow["locations"]
        for place in [step["location"]["physicalLocation"]]
    }
    assert regions == {("lock.py", one.actions["take"].line), ("server.py", 7)}


def test_sarif_has_a_location_for_what_has_no_line(judged: dict[str, JobResult]) -> None:
    """As a deadlock that is expected and not found: the manifest has it."""
    missed = dataclasses.replace(judged["not-found"], claims=(), violates="deadlock")
    (run,) = json.loads(sarif([missed]))["runs"]
    (location,) = run["results"][0]["locations"]
    place = location["physicalLocation"]
    assert place["artifactLocation"]["uri"].endswith("/manifest.toml")
    assert (
        place["region"]["startLine"]
        == (MANIFEST + MORE).splitlines().index('name = "not-found"') + 1
    )


def test_paths_are_from_the_root_of_the_repository(
    judged: dict[str, JobResult], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The working folder does not matter; installed packages count as outside."""
    (tmp_path / ".git").mkdir()
    (tmp_path / "part" / "specs").mkdir(parents=True)
    monkeypatch.chdir(tmp_path / "part")
    claims = (PropertySource("exclusive", "always", "", "specs/lock.py", 7),)
    one = dataclasses.replace(judged["unexpected"], claims=claims)
    assert "::error file=part/specs/lock.py,line=7," in workflow_commands([one])
    (run,) = json.loads(sarif([one]))["runs"]
    place = run["results"][0]["locations"][0]["physicalLocation"]["artifactLocation"]
    assert place == {"uri": "part/specs/lock.py", "uriBaseId": "%SRCROOT%"}
    outside = (PropertySource("exclusive", "always", "", pytest.__file__, 7),)
    described = SourceLine("specs/manifest.toml", 3)
    one = dataclasses.replace(one, claims=outside, described=described)
    assert "::error file=part/specs/manifest.toml,line=3," in workflow_commands([one])


def test_a_counterexample_is_one_result(judged: dict[str, JobResult]) -> None:
    one = judged["unexpected"]
    (run,) = json.loads(sarif([one, dataclasses.replace(one, instance="again")]))["runs"]
    (result,) = run["results"]
    assert result["message"]["text"].endswith("\nthe same in lock/again: exclusive")
    prints = result["partialFingerprints"]
    assert prints.keys() == {"primaryLocationLineHash", "quorate/v1"}


@pytest.mark.parametrize(
    ("line", "expected"),
    [(1, "96f11726f07bbeef:1"), (4, "ce93db9bf14334ac:2"), (32, "d9ebd24fce30bc54:1")],
)
def test_a_line_has_the_hash_of_the_upload_action(judged, tmp_path, monkeypatch, line, expected):
    """The values are those that github/codeql-action has computed for this file."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "spec.py").write_bytes('a = "😀"\r\n\tb\n'.encode() + b"pass\n" * 30)
    claims = (PropertySource("exclusive", "always", "", "spec.py", line),)
    (run,) = json.loads(sarif([dataclasses.replace(judged["unexpected"], claims=claims)]))["runs"]
    assert run["results"][0]["partialFingerprints"]["primaryLocationLineHash"] == expected


def test_a_finding_is_known_again_wherever_its_lines_are(judged: dict[str, JobResult]) -> None:
    one = judged["unexpected"]
    moved = dataclasses.replace(
        one,
        instance="renamed",
        claims=tuple(dataclasses.replace(claim, line=claim.line + 9) for claim in one.claims),
        actions={name: SourceLine("other.py", 1) for name in one.actions},
    )
    other = dataclasses.replace(one, model="another")
    prints = [
        json.loads(sarif([each]))["runs"][0]["results"][0]["partialFingerprints"]["quorate/v1"]
        for each in (one, moved, other)
    ]
    assert prints[0] == prints[1] != prints[2]


# Markdown and annotations


def test_markdown_draws_the_first_counterexample(judged: dict[str, JobResult]) -> None:
    text = markdown([*judged.values(), judged["unexpected"]])
    assert text.startswith("## Quorate: 2 instances passed, 3 instances failed, 1 instance could")
    assert text.count("```mermaid\nsequenceDiagram") == 1
    assert text.count("Counterexample: `") == 1
    assert "| lock | 7 | 2 |" in text


def test_markdown_cannot_be_broken_by_what_it_shows(judged: dict[str, JobResult]) -> None:
    odd = dataclasses.replace(judged["broken"], model="a|b<c>", problem="```\n# no heading\n```")
    text = markdown([odd])
    assert "a\\|b\\<c\\>" in text
    assert "````\ncannot be judged: ```\n# no heading\n```\n````" in text


def test_annotations_stand_at_the_lines(judged: dict[str, JobResult]) -> None:
    lines = workflow_commands(judged.values()).splitlines()
    assert len(lines) == 5
    assert lines[4].startswith("::notice title=Not checked::")
    assert lines[0].startswith("::error file=")
    assert ",title=lock/unexpected%3A exclusive::exclusive is violated" in lines[0]
    assert lines[2].startswith("::warning file=")
    assert lines[3] == (
        "::error file=lock.py,line=3,title=lock/three"
        "::cannot be judged: no <module>, 100%25:%0A  at lock.py:3"
    )
    assert judged["broken"].ci_verdict is CiVerdict.FAILED
