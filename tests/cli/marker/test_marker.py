"""The marker `interleave` and `pytest --interleave`, on the suites in `suites/`."""

import os
import re
import shutil
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

import pytest

from quorate.cli import plugin
from quorate.cli.marker import hooks
from quorate.tests.depth import when_deep
from quorate.tests.harness.servers.fixtures import redis_server

pytestmark = pytest.mark.slow

__all__ = ["redis_server"]

SUITES = Path(__file__).parent / "suites"
ACCEPTED = """
[[tool.quorate.accepted_doubts]]
kind = "one_schedule"
because = "Some of these tests are about pytest, and have no race."
"""
LATE = """
import pytest

def pytest_collection_modifyitems(items):
    for item in items[1:]:
        item.add_marker(pytest.mark.interleave(schedules=40, workers=1, time_limit=600))
"""


def run_suite(name, folder, *words):
    """Require the outcomes that the names of the tests end with, and return pytest's output."""
    shutil.copy(SUITES / f"{name}.py", folder / "test_it.py")
    (folder / "pyproject.toml").write_text(ACCEPTED)
    command = [sys.executable, "-m", "pytest", "-rA", "-p", "quorate.cli.plugin", *words]
    told = {"PYTHONHASHSEED": "", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "COLUMNS": "200"}
    ran = subprocess.run(command, cwd=folder, env=os.environ | told, capture_output=True, text=True)
    listed = re.findall(
        r"^([A-Z]+) test_it.py::(?:\w+::)?(\w+)", ran.stdout.split("short test")[-1], re.MULTILINE
    )
    found = {test: outcome.lower().replace("xfail", "xfailed") for outcome, test in listed}
    tests = re.findall(r"def (test_\w+)", (folder / "test_it.py").read_text())
    wanted = {one: one.rpartition("_")[2] for one in tests if not one.endswith("_skipped")}
    assert found == wanted, ran.stdout + ran.stderr
    return ran.stdout


PLAIN = (
    "\nfailed: the teardown of test_race_in_teardown_error raised AssertionError",
    "\nthe failure needs only this\n",
    "\nnot scheduled: it starts a subprocess (test_it.py:",
    "_fails#1 raised KeyError",
    "the marker interleave takes only",
    "unknown library 'no_such_library'",
    "the file was not synced",
    "write kill=count_up",
    "note of Quorate: zeros at a file's end",
    "note of Quorate: threads that outlived the function",
)
RARE = "1 skipped", "typo was never started as a task", " is cancelled (", " is preempted ("


@pytest.mark.parametrize(("name", "texts"), [("plain", PLAIN), *when_deep(("rare", RARE))])
def test_each_run_is_the_whole_test(tmp_path, name, texts):
    out = run_suite(name, tmp_path)
    assert [one for one in texts if one not in out] == [], out
    assert not (tmp_path / "shared").exists()


def test_a_failure_names_the_key_that_a_delay_has_outlasted(tmp_path, redis_server):
    pytest.importorskip("redis")
    out = run_suite("with_redis", tmp_path)
    assert "assume short delays: a delay outlasts the expiry of the key printer" in out
    assert "give the marker a max_delay below " in out


def test_a_whole_suite_is_summed_up(tmp_path):
    out = run_suite("unmarked", tmp_path, "--interleave", "--interleave-time-limit=600")
    summary = out.partition("schedules of Quorate")[2].partition("runs in all")[0]
    assert re.findall(r"^\w.*|test_\w+(?= - )", summary, re.MULTILINE) == [
        *("races: 1", "test_racy_failed"),
        *("tests that assume short delays: 2", "test_hasty_failed", "test_leased_failed"),
        *("tests that could not be scheduled: 1", "test_escapes_passed"),
    ]


@pytest.mark.skipif(
    not (find_spec("pytest_asyncio") and find_spec("anyio")),
    reason="needs pytest-asyncio and anyio",
)
def test_async_plugins_drive_a_test_that_is_marked_late(tmp_path):
    (tmp_path / "conftest.py").write_text(LATE)
    plugins = "-p", "pytest_asyncio.plugin", "-p", "anyio.pytest_plugin"
    assert "\nthe failure needs only this\n" in run_suite("plugins", tmp_path, *plugins)


def test_the_hooks_that_every_suite_loads_need_no_recent_pytest():
    """pytest 7 may come with a pluggy that refuses `wrapper=`."""
    functions = [*vars(hooks).values(), *vars(plugin).values()]
    options = [one.pytest_impl for one in functions if hasattr(one, "pytest_impl")]
    assert {one["wrapper"] for one in options} == {False}
