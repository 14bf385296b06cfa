"""coverage.py counts exactly the lines and branches that Quorate has run."""

import json
import os
import subprocess
import sys
from types import SimpleNamespace

import pytest

from quorate.support.coverage_py import forks
from quorate.support.processes import ProcessPool
from quorate.tests.cli.specs import write
from quorate.tests.cli.terminal.project import FILES
from quorate.tests.depth import when_deep

pytestmark = pytest.mark.slow

TILL = """\
class Till:
    total = 0

    def add(self):
        for coin in self.coins():
            if self.total > 5:
                self.total = 0
            self.total += coin

    def coins(self):
        yield 1

    def add_late(self):
        seen = self.total
        self.total = seen + 1
"""
TESTS = """\
from threading import Thread

import pytest
from till import Till


@pytest.mark.interleave(schedules=5, time_limit=600, workers=1)
def test_threads():
    thread = Thread(target=Till().add)
    thread.start()
    thread.join()


@pytest.mark.interleave(schedules=200, time_limit=600, workers=1)
def test_race():
    till = Till()
    thread = Thread(target=till.add_late)
    thread.start()
    seen = till.total
    till.total = seen + 1
    thread.join()
    assert till.total == 2


def test_code(check_code):
    check_code("manifest.toml", stages=["transitions"])
"""
PYTEST = "pytest", "-p", "quorate.cli.plugin"
COMMAND = "-m", "quorate.cli.main"
MISSED_IN_SERVER = [10, 22, 23, 24]


@pytest.fixture
def run(tmp_path):
    for name, text in (FILES | {"till.py": TILL, "test_it.py": TESTS}).items():
        write(tmp_path, name, text)
    entry = '[[tool.quorate.accepted_doubts]]\nkind = "{}"\nbecause = "Only lines count."\n'
    entries = entry.format("one_schedule") + entry.format("hidden_state")
    write(tmp_path, "pyproject.toml", FILES["pyproject.toml"] + entries)
    write(tmp_path, ".coveragerc", "[run]\ninclude = till.py, server.py\nbranch = true\n")

    def run(*words, **variables):
        env = os.environ | {"PYTHONHASHSEED": "0", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
        command = [sys.executable, "-m", *words]
        return subprocess.run(
            command, cwd=tmp_path, env=env | variables, stdout=subprocess.PIPE, text=True
        ).stdout

    return run


def measured(run):
    return json.loads(run("coverage", "json", "-o", "-"))["files"]


@pytest.mark.parametrize("core", ["ctrace", *when_deep("pytrace", "")])
def test_pytest_counts_campaigns_and_preempted_threads(run, core):
    output = run(*PYTEST, "-p", "pytest_cov.plugin", "--cov", COVERAGE_CORE=core)
    assert "1 failed, 2 passed" in output, output
    assert "test_code - 8 of 12 lines of the code ran; never ran: server.py:10, 22-24" in output
    assert "FAILED test_it.py::test_race" in output
    files = measured(run)
    assert files["till.py"]["missing_lines"] == [7]
    assert files["till.py"]["missing_branches"] == [[6, 7]]
    assert files["server.py"]["missing_lines"] == MISSED_IN_SERVER
    assert files["server.py"]["missing_branches"] == [[9, 10], [17, -15]]


@pytest.mark.parametrize(
    "words", [("ci",), *when_deep(("conform", "lease"), ("conform", "lease", "--workers", "2"))]
)
def test_a_command_adds_to_the_data_even_if_its_verdict_is_cached(run, words, tmp_path):
    write(tmp_path, "server.py", FILES["server.py"].replace("import asyncio", ""))  # cacheable
    run("quorate.cli.main", *words, "--stages", "transitions")
    run("coverage", "run", "till.py")
    run("coverage", "run", "--append", *COMMAND, *words, "--stages", "transitions")
    files = measured(run)
    assert files["till.py"]["executed_lines"]
    assert set(files["server.py"]["missing_lines"]) | {10} == set(MISSED_IN_SERVER)


@pytest.mark.parametrize("fields", [{}, {"branch": False, "data": {"till.py": {1: None}}}])
def test_the_collector_of_another_version_breaks_no_run(monkeypatch, fields):
    running = SimpleNamespace(_collector=SimpleNamespace(**fields))
    monkeypatch.setattr("coverage.Coverage.current", lambda: running)
    assert forks.is_measuring()
    forks.inherit_data_file()
    forks.add_measurements(forks.Measurements(False, {"till.py": {2}}, {}))
    assert [ended.result() for ended in ProcessPool().run(abs, [-1])] == [1]
