"""A shallow run leaves out cases, never a test function, and what it runs can fail."""

import ast
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.tests import depth
from quorate.tests.depth import by_depth, cases_to_run, sample, shallow_cases, when_deep

TESTS = Path(__file__).parents[1]
CHOICES = {"by_depth", "sample", "shallow_cases", "when_deep"}
SKIPS = {"skip", "skipif", "xfail", "importorskip"}


def called(node):
    """The name of a function that is called by its bare name."""
    return node.func.id if isinstance(node, ast.Call) and isinstance(node.func, ast.Name) else ""


def is_further(node):
    return isinstance(node, ast.Starred) and called(node.value) == "when_deep"


def conditions(node):
    """The expressions that decide if something runs."""
    match node:
        case ast.If(test) | ast.IfExp(test) | ast.While(test):
            return [test]
        case ast.BoolOp(_, values):
            return values[:-1]
        case ast.Call(ast.Attribute(_, name)) if name in SKIPS:
            return [node]
    return []


def breaches(source):
    """The ways in which a file could keep a test, or an assertion, out of a shallow run."""
    nodes = [*ast.walk(ast.parse(source))]
    beside = {
        one.value
        for node in nodes
        if isinstance(node, ast.List | ast.Tuple) and not all(map(is_further, node.elts))
        for one in filter(is_further, node.elts)
    }
    for node in nodes:
        if called(node) == "when_deep" and node not in beside:
            yield f"{node.lineno}: when_deep has no case beside it"
        if any(called(one) in CHOICES for test in conditions(node) for one in ast.walk(test)):
            yield f"{node.lineno}: the depth decides if something runs"
        if isinstance(node, ast.Import | ast.ImportFrom):
            within = getattr(node, "module", None) or ""
            for name in (f".{within}.{one.asname or one.name}" for one in node.names):
                module, _, member = name.rpartition(".")
                if member == "depth" or (module.endswith(".depth") and member not in CHOICES):
                    yield f"{node.lineno}: asks for the depth"
        if isinstance(node, ast.Constant) and node.value == "--deep":
            yield f"{node.lineno}: asks for the depth"


def test_no_test_is_kept_for_deep_runs():
    setting_it = {TESTS / "conftest.py", TESTS / "depth.py", TESTS / "tiers/deep.py"}
    files = set(TESTS.rglob("*.py")) - setting_it - {Path(__file__)}
    sources = {file: file.read_text(encoding="utf-8") for file in sorted(files)}
    asking = {file: text for file, text in sources.items() if "depth" in text or "deep" in text}
    assert len(asking) > 50
    assert [f"{file}:{one}" for file, text in asking.items() for one in breaches(text)] == []


@pytest.mark.parametrize(
    ("source", "breach"),
    [
        ("for seed in when_deep(1, 2): assert seed", "no case beside it"),
        ("SEEDS = [*when_deep(1), *when_deep(2)]", "no case beside it"),
        ("if by_depth(1, 2) == 2: assert x", "decides"),
        ("assert by_depth(1, 2) == 1 or x", "decides"),
        ("mark = pytest.mark.skipif(by_depth(True, False), reason='')", "decides"),
        ("from quorate.tests import depth", "asks"),
        ("from quorate.tests.depth import _deep", "asks"),
        ("deep = config.getoption('--deep')", "asks"),
    ],
)
def test_a_breach_is_found(source, breach):
    assert breach in "\n".join(breaches(source))


def test_a_function_without_cases_stops_the_run_and_no_marker_selects_any(pytestconfig):
    assert pytestconfig.getini("empty_parameter_set_mark") == "fail_at_collect"
    assert "-m" not in pytestconfig.getini("addopts")


@pytest.mark.parametrize("deep", [False, True])
def test_a_shallow_form_that_runs_nothing_is_refused_at_either_depth(deep, monkeypatch):
    monkeypatch.setattr(depth, "_deep", deep)
    for nothing in (0, [], range(0), None):
        with pytest.raises(ValueError, match="cannot fail"):
            by_depth(nothing, 5)
    with pytest.raises(ValueError, match="cannot fail"):
        sample(range(5), 0)


@pytest.mark.parametrize(
    ("deep", "taken"),
    [(False, (1, (), [0, 3, 6], [0])), (True, (9, (7, 8), [*range(9)], [0]))],
)
def test_each_depth_takes_its_cases(deep, taken, monkeypatch):
    monkeypatch.setattr(depth, "_deep", deep)
    assert (by_depth(1, 9), when_deep(7, 8), sample(range(9), 3), sample([0], 3)) == taken


@pytest.mark.parametrize(("deep", "taken"), [(False, [1, 3]), (True, [1, 2, 3])])
def test_named_cases_are_the_shallow_ones_and_a_stale_name_is_refused(deep, taken, monkeypatch):
    monkeypatch.setattr(depth, "_deep", deep)
    cases = {"raft-2": 1, "raft-3": 2, "paxos-2": 3}.items()
    assert cases_to_run(shallow_cases("*-2")(lambda: None), cases) == taken
    assert cases_to_run(lambda: None, cases) == [1, 2, 3]
    with pytest.raises(ValueError, match="no case has the id 'raft'"):
        cases_to_run(shallow_cases("paxos-2", "raft")(lambda: None), cases)
    with pytest.raises(ValueError, match="cannot fail"):
        shallow_cases()


@shallow_cases("shallow")
@pytest.mark.parametrize("case", ["shallow", "further"])
def test_the_collection_leaves_further_cases_to_a_deep_run(case, pytestconfig):
    assert case == "shallow" or pytestconfig.getoption("--deep")


TWINS = """
import pytest
from conftest import EARLY
@pytest.mark.parametrize("second", ["b-c", "c"])
@pytest.mark.parametrize("first", ["a", "a-b"])
def test_it(first, second): pass
def test_depth(): assert EARLY == "deep"
"""


def test_no_case_is_lost_to_an_equal_id_or_an_early_import(tmp_path, monkeypatch):
    """pytest loads the `conftest.py` of a folder that it is given before it is configured."""
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    monkeypatch.delenv("PYTEST_ADDOPTS", raising=False)
    hooks = "pytest_addoption, pytest_configure, pytest_pycollect_makeitem"
    (tmp_path / "pytest.ini").touch()
    (tmp_path / "conftest.py").write_text(f"from quorate.tests.conftest import {hooks}")
    (tmp_path / "inner").mkdir()
    early = "from quorate.tests.depth import by_depth\nEARLY = by_depth('shallow', 'deep')"
    (tmp_path / "inner/conftest.py").write_text(early)
    (tmp_path / "inner/test_a.py").write_text(TWINS)
    command = [sys.executable, "-m", "pytest", "-q", "--deep", "inner"]
    ran = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert ran.stdout.splitlines()[-1].startswith("5 passed in "), ran.stdout
