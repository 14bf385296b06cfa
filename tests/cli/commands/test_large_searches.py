"""`quorate check` with --max-memory, --checkpoint and --resume."""

import json
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from quorate.tests.depth import when_deep

pytestmark = pytest.mark.slow

WORDS = ["check", "two-phase-commit", "--property", "AC1", "--no-symmetry", "--set"]
COUNTS = ("verdict", "distinct_states", "generated_states", "levels", "coverage")
TALLY = """
from quorate.language import Spec, action, invariant, require

class Tally(Spec):
    most: int = 9
    count: int = 0

    @action
    def up(self) -> None:
        require(self.count < self.most)
        self.count += 1

    @invariant
    def small(self) -> bool:
        return self.count < 20
"""


def told(ran):
    return {key: json.loads(ran.out)[key] for key in COUNTS}


def test_a_limit_says_how_to_go_on(quorate):
    stopped = quorate(*WORDS, "rms=5", "--checkpoint", "my folder", "--max-depth", 6)
    assert (stopped.status, "--resume 'my folder'" in stopped.out) == (3, True)
    other = quorate(*WORDS, "rms=4", "--resume", "my folder")
    assert (other.status, "(rms=5), not (rms=4)" in " ".join(other.err.split())) == (2, True)
    again = quorate(*WORDS, "rms=5", "--resume", "my folder", "--max-depth", 8)
    assert "going on from depth 6, as saved in my folder" in again.err
    assert "to go on, run this check with --resume 'my folder'" in again.out
    resumed = quorate(*WORDS, "rms=5", "--resume", "my folder", "--json", "-")
    assert "going on" not in other.err + resumed.err
    assert told(resumed) == told(quorate(*WORDS, "rms=5", "--json", "-"))


def test_a_spec_of_ones_own_may_move_but_not_change(quorate):
    Path("tally.py").write_text(TALLY)
    Path("moved.py").write_text(f"# A comment.\n{TALLY}")
    Path("changed.py").write_text(TALLY.replace("+= 1", "+= 2"))
    Path("slow.py").write_text(TALLY.replace("+= 1", "+= eval('1')"))
    assert quorate("check", "tally.py", "--checkpoint", "saved", "--max-depth", 3).status == 3
    for words, said in [
        (["changed.py"], "its code has changed"),
        (["tally.py", "--set", "most=4"], "with parameters (defaults), not (most=4)"),
        (["slow.py"], "--resume needs a compiled spec"),
    ]:
        ran = quorate("check", *words, "--resume", "saved")
        assert (ran.status, said in ran.err, "CPython runs" in ran.err) == (2, True, False), ran.err
    assert quorate("check", "moved.py", "--resume", "saved", "--json", "-").json["depth"] == 10


@pytest.mark.parametrize("number", [signal.SIGKILL, *when_deep(signal.SIGTERM, signal.SIGINT)])
def test_a_process_that_is_ended_is_resumed(quorate, number):
    words = [*WORDS, "rms=9", "--checkpoint", "saved", "--checkpoint-every", "0.001"]
    summary = Path("saved/checkpoint.json")
    with subprocess.Popen(
        [Path(sys.executable).with_name("quorate"), *words], stdout=subprocess.PIPE
    ) as run:
        while run.poll() is None:
            if summary.exists() and json.loads(summary.read_text())["levels"] >= 5:
                run.send_signal(signal.SIGSTOP)
                assert (
                    "another search is using" in quorate(*WORDS, "rms=9", "--resume", "saved").err
                )
                run.send_signal(number)
                run.send_signal(signal.SIGCONT)
                break
        assert run.wait() == (-9 if number == signal.SIGKILL else 3)
    resumed = json.loads(quorate(*WORDS, "rms=9", "--resume", "saved", "--json", "-").out)
    assert (resumed["distinct_states"], resumed["generated_states"]) == (10_340_352, 123_558_402)


def test_little_memory_is_made_up_for_by_the_disk(quorate):
    ran = quorate(*WORDS, "rms=7", "--max-memory", "1M", "--workers", 1)
    assert (ran.status, "296,448 distinct" in ran.out, "went to disk" in ran.out) == (0, True, True)


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (["--engine", "bmc", "--checkpoint", "x"], "--engine bmc has no --checkpoint"),
        (["--checkpoint", "x", "--resume", "y"], "leave out --checkpoint"),
        (["--checkpoint-every", "3"], "needs --checkpoint"),
        (["--actors", "2"], "needs --cluster"),
        (["--resume", "nowhere"], "nowhere holds no checkpoint"),
        (["--checkpoint", "/dev/null/x"], "no checkpoint can be saved in"),
        (["--max-memory", "lots"], "not a size"),
    ],
)
def test_wrong_options(quorate, words, said):
    ran = quorate("check", "two-phase-commit", *words)
    assert (ran.status, said in " ".join(ran.err.split())) == (2, True), ran.err
    assert not list(Path().iterdir())
