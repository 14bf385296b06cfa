"""A call that waits outside the scheduler ends its run, and a doubt names its line."""

import os
import shutil
import subprocess
import sys
import threading
from functools import partial

import pytest

from quorate.checkers.code.conformance import ConformanceVerdict, conform
from quorate.checkers.code.interleaving import alarm, interleave, running, search
from quorate.checkers.code.interleaving.alarm import Alarm
from quorate.language import instantiate
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.checkers.code.outside import waits
from quorate.tests.checkers.code.outside.waits import line_of
from quorate.tests.depth import when_deep

pytestmark = pytest.mark.slow

__all__ = ["intercepted_once"]

IMPATIENT = """
from quorate.harness.lockstep import timeouts
from quorate.api.running import conform
conform.STEP_LIMIT, timeouts.OVERTIME = 2, 2
"""
MANIFEST = """
[model]
name = "count"
spec = "waits:Count"
title = "A counter"

[[instances]]
name = "only"
parameters = {}

[[implementations]]
name = "waiting"
adapter = "waits:Waiting"
"""


@pytest.fixture(autouse=True)
def little_patience(monkeypatch):
    monkeypatch.setattr(alarm, "_BRIEFLY", 0.15)
    monkeypatch.setattr(search, "BLOCKING", 0.15)
    monkeypatch.setattr(running, "Alarm", lambda *given: Alarm(*given[:4], blocking=0.15))


def blocked(omissions):
    return [one.subject for one in omissions if one.kind is OmissionKind.BLOCKED_CALL]


def in_a_thread(wait):
    thread = threading.Thread(target=wait)
    thread.start()
    thread.join()


@pytest.mark.parametrize(
    ("program", "mark"),
    [
        (waits.on_a_real_lock, "on_a_real_lock"),
        (waits.in_an_executor, "deaf_to_signals"),
        (waits.with_the_interpreters_lock, "deaf_to_signals"),
        *when_deep(
            (waits.deaf_to_signals, "deaf_to_signals"),
            (partial(in_a_thread, waits.on_a_real_lock), "on_a_real_lock"),
            (partial(in_a_thread, waits.with_the_interpreters_lock), "deaf_to_signals"),
        ),
    ],
)
def test_a_program_that_blocks_at_once_is_not_scheduled(program, mark):
    found = interleave(program, time_limit=1, workers=1)
    assert (found.verdict, blocked(found.omissions)) == ("not scheduled", [line_of(mark)])
    assert line_of(mark) in found.reason


@pytest.mark.parametrize("workers", [1, *when_deep(2)])
def test_a_thread_that_waits_for_a_preempted_one_is_no_failure(tmp_path, workers):
    def program():
        path = tmp_path / str(os.getpid())
        path.touch()
        waits.two_writers(path)

    found = interleave(program, schedules=60, time_limit=600, workers=workers, lines=True)
    assert (found.verdict, blocked(found.omissions)) == ("nothing found", [line_of("row")])
    assert found.hindrances
    assert not (found.coverage and found.coverage.preemptions)


def test_a_call_that_returns_after_a_while_is_waited_for():
    def wait():
        lock = waits._thread.allocate_lock()
        lock.acquire()
        lock.acquire(timeout=0.4)

    found = interleave(partial(in_a_thread, wait), schedules=1, time_limit=600, workers=1)
    assert (found.verdict, found.hindrances) == ("nothing found", ())


def test_overlaps_that_block_leave_right_code_undecided(row):
    found = conform(instantiate(waits.Count), waits.Adapter(row, threaded=True), schedules=20)
    assert (found.agreement, found.divergences) == (ConformanceVerdict.INCONCLUSIVE, ())
    assert blocked(found.omissions(beyond=False)) == [line_of("row")]


def test_a_race_is_found_though_other_overlaps_block(row):
    adapter = waits.Adapter(row, threaded=True, locks_first=False)
    found = conform(instantiate(waits.Count), adapter, schedules=20)
    assert found.agreement is ConformanceVerdict.DIVERGED


def ran(folder, wait, script):
    """The status and the output of a program, which has to exit."""
    shutil.copy(waits.__file__, folder)
    (folder / "manifest.toml").write_text(MANIFEST)
    (folder / "pyproject.toml").write_text('[tool.quorate]\nmanifests = ["manifest.toml"]\n')
    told = {"WAIT": wait, "PYTHONHASHSEED": "0", "COLUMNS": "1000"}
    command = [sys.executable, "-c", IMPATIENT + script]
    done = subprocess.run(
        command, cwd=folder, env=os.environ | told, capture_output=True, text=True, timeout=600
    )
    return done.returncode, done.stdout + done.stderr


@pytest.mark.parametrize(
    ("command", "wait"),
    [
        ("conform waits.py:Count --against waits.py:Waiting", "in_an_executor"),
        ("conform waits.py:Count --against waits.py:Waiting", "with_the_interpreters_lock"),
        ("ci", "with_the_interpreters_lock"),
        *when_deep(("ci", "in_an_executor")),
    ],
)
def test_a_command_exits_and_names_the_line(tmp_path, command, wait):
    script = f"import sys; sys.argv[1:] = {command.split()}\nimport quorate.cli.main as m; m.main()"
    status, output = ran(tmp_path, wait, script)
    doubts = [line for line in output.splitlines() if "doubt: " in line]
    assert (status, len(doubts)) == (3, 1), output
    assert line_of("deaf_to_signals") in doubts[0]


def test_pytest_exits_and_names_the_lines(tmp_path):
    (tmp_path / "test_it.py").write_text(
        "import pytest, waits\n"
        "@pytest.mark.interleave(time_limit=1)\n"
        "def test_marked(): waits.on_a_real_lock()\n"
        "def test_it(check_code): check_code('waits.py:Count', against='waits.py:Waiting')\n"
    )
    script = "import pytest; raise SystemExit(pytest.main(['test_it.py']))"
    status, output = ran(tmp_path, "in_an_executor", script)
    assert status == 1, output
    assert line_of("on_a_real_lock") in output
    assert line_of("deaf_to_signals") in output
