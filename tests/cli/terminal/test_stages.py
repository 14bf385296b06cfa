"""Silence is broken by a line that says what is being done."""

from __future__ import annotations

import io
import logging
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from types import SimpleNamespace

import pytest

from quorate.checkers.result import SymmetryObstacle
from quorate.checkers.specs.explorer.bfs.search import SearchProgress as Figures
from quorate.cli.terminal import stages
from quorate.cli.terminal.progress import ProgressDisplay
from quorate.support import lifeline
from quorate.tests.cli.specs import write

PROGRAM = Path(sys.executable).parent / "quorate"
SLOW = """
import time
from quorate.language import Spec, action, invariant

time.sleep(2.5)

class Slow(Spec):
    on: bool = False

    @action
    def turn(self) -> None:
        self.on = not self.on

    @invariant
    def fine(self) -> bool:
        return True
"""


@pytest.fixture
def said(monkeypatch: pytest.MonkeyPatch) -> Iterator[list[str]]:
    lines: list[str] = []
    monkeypatch.setattr(stages, "_write", lambda text: lines.append(re.sub(r" \(.*", "", text)))
    monkeypatch.setattr(stages, "_SILENCE", 0.02)
    monkeypatch.setattr(stages, "_POLL_SECONDS", 0.01)
    yield lines
    stages.end()


def until(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


def test_each_stage_is_said_once(said: list[str]) -> None:
    stages.begin("checking")
    until(lambda: said == ["checking"])
    with stages.doing("compiling"):
        until(lambda: said == ["checking", "compiling"])
    time.sleep(0.1)
    stages.end()
    with stages.doing("printing"):
        time.sleep(0.1)
    assert said == ["checking", "compiling"]


def test_a_stage_has_no_time_but_that_of_the_command(said: list[str]) -> None:
    stages.begin("checking")
    stages.shown("proving, 20 s", read=False)
    until(lambda: any(line.startswith("proving") for line in said))
    assert said[-1] == "proving"


@pytest.mark.slow
def test_a_fork_waits_until_the_thread_sleeps(
    said: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    def write_slowly(_: str) -> None:
        said.append("begun")
        time.sleep(0.1)
        said.append("ended")

    monkeypatch.setattr(stages, "_write", write_slowly)
    stages.begin("checking")
    until(lambda: "begun" in said)
    (child := lifeline.start(lambda: sys.exit(said[-1] != "ended"))).join()
    assert child.exitcode == 0


def test_the_silence_begins_with_the_command_not_when_it_is_loaded(
    said: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(stages, "_SILENCE", 3600.0)
    stages.begin("checking", time.perf_counter() - 3601.0)
    until(lambda: said == ["checking"])


def test_short_stages_are_not_said_one_after_the_other(
    said: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    now = 0.0
    clock = SimpleNamespace(perf_counter=lambda: now, sleep=time.sleep)
    monkeypatch.setattr(stages, "time", clock)
    stages.begin("replaying")
    now = 1.0
    until(lambda: said == ["replaying"])
    for _ in range(5):
        now += 1.0
        with stages.doing("translating"):
            time.sleep(0.05)
    assert said == ["replaying"]


def test_a_log_has_the_figures_of_a_search(
    said: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sys, "stderr", io.StringIO())
    stages.begin("checking")
    with ProgressDisplay() as progress:
        progress.say("7 states")
        until(lambda: said == ["7 states"])


@pytest.mark.slow
@pytest.mark.parametrize(("output", "wanted"), [("out.json", True), ("-", False)])
def test_a_command_says_it_but_never_beside_a_result(
    output: str, wanted: bool, tmp_path: Path
) -> None:
    write(tmp_path, "slow.py", SLOW)
    words = [str(PROGRAM), "check", "slow.py:Slow", "--json", output]
    ran = subprocess.run(words, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert ran.returncode == 0, ran.stderr
    assert bool(re.search(r"(?m)^checking the model \(\d+ s\)$", ran.stderr)) is wanted
    assert wanted or ran.stderr == ""


def test_symmetry_that_is_not_used_is_said_once_and_early(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    log = io.StringIO()
    monkeypatch.setattr(sys, "stderr", log)
    obstacle = SymmetryObstacle("why", "elect.py", 17)
    with ProgressDisplay() as progress:
        for states in (7, 8):
            progress.show(Figures(states, 9, 1, 1, 1.0, 1, 0.2, (obstacle,)))
    assert log.getvalue() == "symmetry not used: elect.py:17: why\n"


def test_a_warning_is_not_written_behind_the_figures(monkeypatch: pytest.MonkeyPatch) -> None:
    screen = io.StringIO()
    log = logging.getLogger("quorate")
    monkeypatch.setattr(screen, "isatty", lambda: True)
    monkeypatch.setattr(sys, "stderr", screen)
    monkeypatch.setattr(log, "handlers", [logging.StreamHandler(screen)])
    with ProgressDisplay() as progress:
        progress.say("12 states")
        log.warning("full")
    assert screen.getvalue() == "\r12 states\r         \rfull\n"
    assert (log.filters, log.level) == ([], logging.NOTSET)
