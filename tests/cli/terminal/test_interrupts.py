"""Interrupts, at any time after Python itself has started: exit status 3, and the JSON object."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Mapping
from pathlib import Path

import pytest

from quorate.checkers.specs.explorer.bfs.search import BreadthFirstSearch
from quorate.tests.cli.commands.test_check import COUNTER, KEYS
from quorate.tests.cli.specs import write
from quorate.tests.depth import when_deep

pytestmark = pytest.mark.slow

PROGRAM = Path(sys.executable).parent / "quorate"
SAID = "interrupted: inconclusive\n"

# A module of another name is loaded first, and takes its time.
SLOW_TYPER = """
import os, sys, time
open({ready!r}, "w").close()
while not os.path.exists("signalled"):
    time.sleep(0.01)
sys.path.remove({folder!r})
del sys.modules["typer"]
import typer
sys.modules["typer"] = typer
"""
SLOW_SPEC = "open('ready', 'w').close()\nimport time\ntime.sleep(60)\n"


# An interrupt comes while an object goes: Python drops what is raised there.
GOES = """
import os, signal, time
from quorate.cli.terminal import interrupts

class Goes:
    def __del__(self):
        signal.raise_signal(signal.{name})

interrupts.hold()
try:
    interrupts.release()
    Goes()
    time.sleep(10)
except KeyboardInterrupt:
    print("heard")
"""


def interrupted(
    folder: Path,
    *words: object,
    when: Callable[[], bool] | None = None,
    number: int = signal.SIGINT,
    **environment: str,
) -> tuple[int, str, str]:
    """Status, stdout and stderr of the command, interrupted as soon as a file `ready` is there."""
    when = when or (folder / "ready").exists
    environ: Mapping[str, str] = {**os.environ, **environment}
    pipe = subprocess.PIPE
    (folder / "signalled").unlink(missing_ok=True)
    with subprocess.Popen(
        [str(PROGRAM), *map(str, words)],
        cwd=folder,
        env=environ,
        stdout=pipe,
        stderr=pipe,
        text=True,
    ) as ran:
        deadline = time.monotonic() + 60
        while not when() and ran.poll() is None and time.monotonic() < deadline:
            time.sleep(0.02)
        ran.send_signal(number)
        (folder / "signalled").touch()
        try:
            out, err = ran.communicate(timeout=60)
        finally:
            ran.kill()  # a search that missed the signal would take all memory
    return ran.returncode, out, re.sub(r"(?m)^.* \(\d+ s\)\n", "", err)  # what was being done


def inconclusive(text: str) -> None:
    """The object of a check that came to nothing."""
    found = json.loads(text)
    assert found.keys() >= KEYS
    assert (found["verdict"], found["reason"]) == ("inconclusive", "interrupted")
    assert found["distinct_states"] == 0


@pytest.mark.parametrize("number", [signal.SIGTERM, *when_deep(signal.SIGINT)])
def test_while_modules_load(tmp_path: Path, number: int) -> None:
    folder = tmp_path / "modules"
    folder.mkdir()
    text = SLOW_TYPER.format(ready=str(tmp_path / "ready"), folder=str(folder))
    write(folder, "typer.py", text)
    path = os.pathsep.join([str(folder), *filter(None, [os.environ.get("PYTHONPATH")])])
    words = ["check", "two-phase-commit", "--json", "-"]
    status, out, err = interrupted(tmp_path, *words, number=number, PYTHONPATH=path)
    assert (status, err) == (3, SAID)
    inconclusive(out)
    (tmp_path / "ready").unlink()
    words = ["replay", "some.itf.json", "--json", "-"]
    status, out, err = interrupted(tmp_path, *words, number=number, PYTHONPATH=path)
    assert (status, err) == (3, SAID)
    (trace,) = json.loads(out)["traces"]
    assert trace == {"trace": "some.itf.json", "outcome": "inconclusive", "reason": "interrupted"}


def test_while_the_spec_loads(tmp_path: Path) -> None:
    write(tmp_path, "slow.py", SLOW_SPEC)
    assert interrupted(tmp_path, "check", "slow.py:Slow") == (3, "", SAID)
    (tmp_path / "ready").unlink()
    status, out, err = interrupted(tmp_path, "check", "slow.py:Slow", "--json", "out.json")
    assert (status, out, err) == (3, "", SAID)
    inconclusive((tmp_path / "out.json").read_text())


def write_long_search(tmp_path: Path, method: Callable[..., object]) -> None:
    """Write `counter.py`, which makes the file `ready` once an engine calls a method."""
    owner = method.__qualname__.partition(".")[0]
    hook = f"""
from {method.__module__} import {owner}

def ready(*args, work={method.__qualname__}, **options):
    open("ready", "w").close()
    return work(*args, **options)

{method.__qualname__} = ready
"""
    write(tmp_path, "counter.py", COUNTER + hook)


def test_while_it_searches(tmp_path: Path) -> None:
    write_long_search(tmp_path, BreadthFirstSearch._advance)
    words = ["check", "counter.py:Many", "--set", "nodes=12", "--json", "-"]
    status, out, _ = interrupted(tmp_path, *words)
    assert status == 3
    found = json.loads(out)
    assert (found["verdict"], found["reason"]) == ("inconclusive", "interrupted")
    assert found["distinct_states"] > 0


def test_after_the_answer(tmp_path: Path) -> None:
    """An interrupt after the JSON object was written does not change the result."""
    write(tmp_path, "counter.py", COUNTER)
    there = (tmp_path / "out.json").exists
    words = ["check", "counter.py:Counter", "--json", "out.json"]
    status, _, err = interrupted(tmp_path, *words, when=there)
    assert (status, err) == (1, "")


@pytest.mark.parametrize("name", ["SIGINT", "SIGTERM"])
def test_an_interrupt_that_python_drops_comes_again(name: str) -> None:
    words = [sys.executable, "-c", GOES.format(name=name)]
    ran = subprocess.run(words, capture_output=True, text=True, timeout=60, check=False)
    assert (ran.returncode, ran.stdout, ran.stderr) == (0, "heard\n", "")
