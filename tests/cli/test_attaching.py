"""The example of implementations/README.md and a server in a process, run as a user would."""

from __future__ import annotations

import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import write
from quorate.tests.docs.long_examples import project_files

pytestmark = pytest.mark.slow

PAGE = (Path(__file__).parents[2] / "implementations/README.md").read_text()
MIRROR = ("mirror.py:Mirror", "--set", "servers=2")
TURNS = ("turns.py:Turns", "--set", "clients=3", "--against", "turns_adapter.py:Adapter")


@pytest.fixture(autouse=True)
def files(quorate: Quorate) -> None:
    """The files of the page, in the folder that the test is in."""
    found = re.findall(r"<!-- file: (\S+) -->\n```python\n(.*?)```", PAGE, re.DOTALL)
    assert len(found) == 5
    for name, text in (*found, *project_files("turns")):
        write(Path(), name, text)


def test_the_example_is_found_reproduced_and_parted_from(quorate: Quorate) -> None:
    assert quorate("check", *MIRROR).status == 0
    assert quorate("check", *MIRROR, "--flaw", "hasty").status == 1
    replay = "replay", "quorate-traces", "--json", "-", "--against"
    flawed = quorate(*replay, "mirror_adapter.py:adapter")
    assert (flawed.status, flawed.err) == (0, "")
    assert flawed.ending[:2] == ("reproduced", "implementation")
    correct = quorate(*replay, "mirror_adapter.py:adapter/correct")
    assert correct.status == 1
    assert correct.ending[:2] == ("state_mismatch", "implementation")


def test_without_once_the_client_of_the_example_takes_a_forbidden_step(quorate: Quorate) -> None:
    adapter = Path("mirror_adapter.py")
    adapter.write_text(adapter.read_text().replace('once=("write",),', ""))
    against = "--against", "mirror_adapter.py:adapter"
    beyond = quorate("conform", *MIRROR, *against, "--beyond", "--json", "-")
    assert beyond.status == 1
    assert beyond.divergence == ("unexpected_effect", "write", 3)
    assert beyond.json["groups"][0]["beyond"]


def test_a_server_in_a_process_of_its_own_is_waited_for(quorate: Quorate) -> None:
    ran = quorate("conform", *TURNS)
    assert ran.status == 0, ran.out
    assert "30 of 30" in ran.out


def test_without_quiet_it_is_asked_too_early(quorate: Quorate) -> None:
    adapter = Path("turns_adapter.py")
    server = Path("turns_server.py")
    adapter.write_text(adapter.read_text().replace("def quiet", "def unasked"))
    slowly = "import time\n" + server.read_text().replace(
        "        if what", "        time.sleep(0.2)\n        if what"
    )
    server.write_text(slowly)
    assert quorate("conform", *TURNS).status == 1


def test_a_server_that_is_never_quiet_is_inconclusive(
    quorate: Quorate, monkeypatch: pytest.MonkeyPatch
) -> None:
    server = Path("turns_server.py")
    server.write_text(server.read_text().replace("requests.task_done()", "pass"))
    monkeypatch.setattr("quorate.api.running.conform.STEP_LIMIT", 0.5)
    ran = quorate("conform", *TURNS, "--cover", "actions", "--json", "-")
    assert ran.status == 3
    assert ran.divergence == ("inconclusive", "ask", 2)
    assert "not quiet within 0.5 seconds" in ran.json["groups"][0]["reason"]


def test_the_example_is_simulated(quorate: Quorate) -> None:
    [(name, content)] = project_files("soak")
    write(Path(), name, content)
    shown = re.search(r"<!-- commands -->\n```\n(.*?)```", PAGE, re.DOTALL)
    assert shown is not None
    correct, flawed = (shlex.split(line)[2:] for line in shown[1].splitlines())
    assert quorate(*correct, "--max-depth", "50").status == 3  # nothing found
    found = quorate(*flawed, "--json", "-")
    assert found.status == 1
    assert found.violations == {"safe_is_on_disk": 4}
    done = subprocess.run([sys.executable, name], capture_output=True, text=True, check=True)
    assert "write()" in done.stdout


def test_work_that_stays_open_after_faults_is_a_violation(quorate, monkeypatch) -> None:
    monkeypatch.setattr("quorate.harness.simulation.simulator.FAULT_FREE", 5000)
    core = Path("mirror_core.py")
    core.write_text(
        core.read_text().replace("sorted(self.waiting))", "self.waiting - {'server2'})")
    )
    options = "--engine", "simulate", "--against", "mirror_adapter.py:adapter"
    ran = quorate("check", *MIRROR, *options, "--json", "-")
    assert (ran.status, list(ran.violations)) == (1, ["settles-after-faults"])
    assert "a write is not safe" in ran.json["violations"][0]["message"]
