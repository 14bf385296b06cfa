"""Each tier has the cases that the files say, and a week of nights has them all."""

import subprocess
import sys

import pytest

from quorate.tests import depth
from quorate.tests.depth import by_depth, sample, shallow_cases, when_deep

TIERS = """
import pytest
from quorate.tests.depth import quick_cases, shallow_cases
def test_plain(): pass
@pytest.mark.slow
def test_slow(): pass
@pytest.mark.nightly
def test_nightly(): pass
@quick_cases("raft-2")
@shallow_cases("*-2")
@pytest.mark.parametrize("case", ["raft-2", "raft-3", "paxos-2"])
def test_cases(case): pass
"""
FIRST = {"test_plain", "test_cases[raft-2]"}
SECOND = {*FIRST, "test_slow", "test_cases[paxos-2]"}
THIRD = {*SECOND, "test_nightly", "test_cases[raft-3]"}


@pytest.fixture
def pytest_in_folder(tmp_path, monkeypatch, pytestconfig):
    """Runs pytest in `tmp_path`, with our settings and hooks."""
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    monkeypatch.delenv("PYTEST_ADDOPTS", raising=False)
    hooks = "pytest_addoption, pytest_configure, pytest_pycollect_makeitem"
    (tmp_path / "pyproject.toml").write_bytes(pytestconfig.inipath.read_bytes())
    (tmp_path / "tests").mkdir()
    (tmp_path / "tests/conftest.py").write_text(f"from quorate.tests.conftest import {hooks}")

    def run(*options):
        command = [sys.executable, "-m", "pytest", "-q", *options]
        return subprocess.run(command, cwd=tmp_path, capture_output=True, text=True).stdout

    return run


def listed(output):
    return [line.partition("::")[2] for line in output.splitlines() if "::" in line]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "cases"),
    [((), FIRST), (("-m", "not nightly"), SECOND), (("--deep", "-m", ""), THIRD)],
    ids=["test", "test-all", "test-nightly"],
)
def test_a_tier_has_its_cases(options, cases, pytest_in_folder, tmp_path):
    (tmp_path / "tests/test_a.py").write_text(TIERS)
    assert set(listed(pytest_in_folder("--collect-only", *options))) == cases


@pytest.mark.slow
@pytest.mark.slow
def test_the_shares_hold_each_case_once(pytest_in_folder, tmp_path):
    (tmp_path / "tests/test_a.py").write_text(TIERS)
    options = "--collect-only", "--deep", "-m", ""
    shares = [listed(pytest_in_folder(*options, f"--share={number}/2")) for number in (1, 2)]
    assert all(shares)
    assert sorted(shares[0] + shares[1]) == sorted(THIRD)


@pytest.mark.slow
@pytest.mark.slow
@pytest.mark.parametrize("name", ['"raft-2")', '"*-2")'], ids=["quick", "shallow"])
def test_an_id_that_no_case_has_stops_the_run(name, pytest_in_folder, tmp_path):
    (tmp_path / "tests/test_a.py").write_text(TIERS.replace(name, '"raft")'))
    assert "no case has the id 'raft'" in pytest_in_folder()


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


@pytest.mark.slow
@pytest.mark.slow
def test_no_case_is_lost_to_an_equal_id_or_an_early_import(pytest_in_folder, tmp_path):
    """pytest loads the `conftest.py` of a folder that it is given before it is configured."""
    inner = tmp_path / "tests/inner"
    inner.mkdir()
    early = "from quorate.tests.depth import by_depth\nEARLY = by_depth('shallow', 'deep')"
    (inner / "conftest.py").write_text(early)
    (inner / "test_a.py").write_text(TWINS)
    output = pytest_in_folder("--import-mode=prepend", "--deep", "tests/inner")
    assert output.splitlines()[-1].startswith("5 passed in "), output
