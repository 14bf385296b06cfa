"""`quorate tlc` gives what TLC gives. With `QUORATE_TLC=tla2tools.jar`, TLC runs beside it."""

from __future__ import annotations

import json
import os
import re
import subprocess
from pathlib import Path

import pytest

from quorate.benchmarks.tlc import HOW_RECENT, has_recent_jar, java_options
from quorate.tests.cli.tlc.cases import CASES, SPEC, Case
from quorate.tests.depth import quick_cases

JAR = os.environ.get("QUORATE_TLC", "")
with_tlc = pytest.mark.skipif(not has_recent_jar(), reason=HOW_RECENT)

_TITLE = re.compile(r"(State )?\d+: |Back to state|<<\"at|\"s\"|\"never|Error: (Inv|Act|Dead|Prop)")
_TOTALS = re.compile(r"\d+ states generated|The depth of|<[A-Z]\w+ line .*: \d+:\d+")


def tlc(words: list[str]) -> subprocess.CompletedProcess[str]:
    java = ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", JAR, "tlc2.TLC"]
    environment = os.environ | {"JAVA_TOOL_OPTIONS": java_options(Path.cwd())}
    return subprocess.run([*java, *words], env=environment, capture_output=True, text=True)


def states_in(text: str) -> list[list[str]]:
    """The variables of each state, whatever their order and their line breaks are."""
    blocks = re.findall(r"^(?:/\\ .*\n(?: +.*\n)*)+", text, re.MULTILINE)
    return [sorted("".join(block.split()).split("/\\")) for block in blocks]


def warnings_in(text: str) -> list[str]:
    """Without TLC's advice on Java, and on the fairness that would rule out a counterexample."""
    lines = (line for line in text.splitlines() if line.startswith("Warning:"))
    return [line for line in lines if not re.search("garbage collector|stuttering counter", line)]


def matching(pattern: re.Pattern[str], text: str) -> list[str]:
    text = re.sub(r"__DebuggerExpr__\d+|CommandLine\w+", "ADDED", text)
    return [line for line in text.splitlines() if pattern.match(line)]


@quick_cases("added postcondition")
@pytest.mark.parametrize("name", CASES)
def test_the_status_and_the_line_are_tlcs(name, quorate):
    case = CASES[name]
    ran = quorate("tlc", *case.write())
    assert (ran.status, ran.err) == (case.status, ""), ran.out
    assert case.line in ran.out.splitlines()
    assert "Error:" not in ran.out or case.status or "-continue" in case.flags
    assert '"never"' not in ran.out
    assert sorted(os.listdir()) == ["M.tla", "Other.tla", "Own.cfg"]


@pytest.mark.slow
@with_tlc
@pytest.mark.parametrize("name", CASES)
def test_tlc_agrees(name, quorate):
    case = CASES[name]
    ours = quorate("tlc", *case.write()).out
    theirs = tlc(case.write())
    assert theirs.returncode == case.status, theirs.stdout
    assert case.line in theirs.stdout.splitlines()
    assert warnings_in(ours) or not warnings_in(theirs.stdout)
    if case.is_exact:
        assert states_in(ours) == states_in(theirs.stdout)
        assert matching(_TITLE, ours) == matching(_TITLE, theirs.stdout)
    if case.status == 0 and "-simulate" not in case.flags:
        assert matching(_TOTALS, ours) == matching(_TOTALS, theirs.stdout)


@pytest.mark.slow
@with_tlc
@pytest.mark.parametrize(
    "name", [name for name, case in CASES.items() if case.status < 14 and not case.flags]
)
def test_tlc_agrees_when_the_search_goes_on(name, quorate):
    words = CASES[name]._replace(flags="-continue").write()
    assert quorate("tlc", *words).status == tlc(words).returncode


@pytest.mark.parametrize(
    ("statements", "is_named"),
    [
        ("_POSSIBLE Zero CONSTRAINT Talks", True),
        ("_POSSIBLE Zero CONSTRAINT Small", False),
        ("CONSTRAINT Talks", False),
    ],
)
def test_a_constraint_to_which_no_witness_is_held_is_named(statements, is_named, quorate):
    ran = quorate("tlc", *Case(f"{SPEC} {statements}", 0, "").write())
    assert (ran.status, "may lie outside the constraint" in ran.out) == (0, is_named)


def graph_in(text: str) -> set[tuple[object, ...]]:
    labels = dict(re.findall(r'^(-?\d+) \[label="(.*?)",(?:style|tooltip)', text, re.MULTILINE))
    states = {node: frozenset(label.split("\\n")) for node, label in labels.items()}
    edges = re.findall(r"^(-?\d+) -> (-?\d+) (.*)", text, re.MULTILINE)
    return {(states[source], states[target], style) for source, target, style in edges}


def trace_in(text: str) -> object:
    return json.loads(text)


def dump_in(text: str) -> object:
    return states_in(text)


FILES = {
    "states": (Case(SPEC, 0, "", "-dump out"), "out.dump", dump_in),
    "graph": (Case(SPEC, 0, "", "-dump dot,actionlabels,colorize out"), "out.dot", graph_in),
    "plain graph": (Case(SPEC, 0, "", "-dump dot out.dot"), "out.dot", graph_in),
    "trace": (Case(f"{SPEC} INVARIANT Small", 12, "", "-dumpTrace json out"), "out", trace_in),
    "lasso": (CASES["lasso"]._replace(flags="-dumptrace JSON out"), "out", trace_in),
    "run": (
        Case(SPEC, 0, "", "-simulate num=1,file=out -depth 3", members="a"),
        "out_0_0",
        dump_in,
    ),
}


@pytest.mark.slow
@with_tlc
@pytest.mark.parametrize("name", FILES)
def test_tlc_writes_the_same_file(name, quorate):
    case, file, read = FILES[name]
    assert quorate("tlc", *case.write()).status == case.status
    ours = read(Path(file).read_text())
    Path(file).unlink()
    assert tlc(case.write()).returncode == case.status
    assert ours == read(Path(file).read_text())


def test_the_files_have_the_states_and_the_steps(quorate):
    found = {}
    for name, (case, file, read) in FILES.items():
        quorate("tlc", *case.write())
        found[name] = read(Path(file).read_text())
    assert [len(found[name]) for name in ("states", "graph", "run")] == [7, 11, 4]
    trace = found["trace"]["counterexample"]
    assert trace["state"][1] == [2, {"x": 1, "f": {"a": {"n": []}, "b": {"n": ["a", [True]]}}}]
    assert trace["action"][0][1]["context"] == {"p": "a"}
    assert found["lasso"]["counterexample"]["action"][-1][2][0] == 2
