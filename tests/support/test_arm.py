"""Machine code for ARM gives the same results.

Emulation does not test the order of memory accesses.
`make test-nightly` sets QUORATE_ARM to the Python that `make test-programs` has made.
"""

import json
import os
import subprocess
import sys
from random import Random

import pytest

from quorate.tests.checkers.code.histories.generated import history, mutated

ARM = os.environ.get("QUORATE_ARM", "")
MAIN = "from quorate.cli.main import main; main()"

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(not os.path.exists(ARM), reason="QUORATE_ARM names no Python"),
]


@pytest.fixture
def on_both(tmp_path):
    """Runs a command here and on ARM, and gives the two documents."""

    def run(python, *words):
        environment = os.environ | {"QUORATE_CACHE": str(tmp_path / "cache")}
        command = [python, "-c", MAIN, *words, "--json", "-"]
        done = subprocess.run(
            command, capture_output=True, cwd=tmp_path, env=environment, check=False
        )
        assert done.returncode in (0, 1), done.stderr
        return json.loads(done.stdout)

    return lambda *words: (run(sys.executable, *words), run(ARM, *words))


def test_the_python_is_one_for_arm():
    script = "import platform; print(platform.machine())"
    assert subprocess.check_output([ARM, "-c", script], text=True) == "aarch64\n"


@pytest.mark.parametrize(
    ("words", "verdict"),
    [
        (["two-phase-commit", "--set", "rms=6"], "holds"),
        (["raft", "--flaw", "vote_not_persisted"], "violated"),
    ],
)
def test_a_check_with_two_workers(on_both, words, verdict):
    here, there = on_both("check", *words, "--workers", "2", "--confirm", "none")
    assert (there["verdict"], there["engine"]) == (verdict, "explore")
    assert there["levels"] == here["levels"]


def test_the_search_for_a_linearization(on_both, tmp_path):
    events = history(Random(1), "cas-register", 300, 5, values=3)
    for name, each in {"right": events, "wrong": mutated(Random(3), events)}.items():
        (tmp_path / name).write_text("".join(f"{json.dumps(event)}\n" for event in each))
    here, there = on_both("histories", "right", "wrong", "--model", "cas-register")
    assert [one["verdict"] for one in there["histories"]] == ["linearizable", "not linearizable"]
    assert all(one["configurations"] for one in there["histories"])
    assert there["histories"][1]["conflict"] == here["histories"][1]["conflict"]
