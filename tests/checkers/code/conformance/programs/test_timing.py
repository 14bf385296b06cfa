"""Mistakes of a program that show only at a certain time."""

import shutil
import sys
from pathlib import Path

import pytest

from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.harness.programs.driving import HERE as PROGRAMS

__all__ = ["own_imports", "quorate"]
pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform != "linux", reason="only Linux has seccomp"),
]

SPEC = r"""---- MODULE Pins ----
VARIABLE state
Init == state = "free"
Move(from, to) == state = from /\ state' = to
Take == Move("free", "held")
Pin == Move("held", "pinned")
Unpin == Move("pinned", "free")
Expire == Move("held", "free")
Next == Take \/ Pin \/ Unpin \/ Expire
Spec == Init /\ [][Next]_state /\ WF_state(Expire)
Known == state # "lost"
===="""
CODE = """
import sys, threading
from steps_library import Refusal, serve

MOVES = {"Take": ("free", "held"), "Pin": ("held", "pinned"), "Unpin": ("pinned", "free")}

class Glue:
    def __init__(self, folder, constants):
        self.lock = threading.Lock()
        self.state, self.age, self.has_timer, self.has_checked = "free", 0, True, False

    def apply(self, action):
        with self.lock:
            before, after = MOVES[action]
            if self.state != before:
                raise Refusal("not now")
            self.state, self.age = after, self.age if self.has_checked else 0

    def advance(self, seconds):
        with self.lock:
            self.age = round(self.age + seconds, 3)
            is_pinned = self.state == "pinned"
            if "stops_at_a_pin" in sys.argv and is_pinned and self.age > 10:
                self.has_timer = False
            if "daily" in sys.argv and is_pinned and self.age > 86_400:
                self.state = "lost"
            if self.has_checked and self.age >= 30:
                self.state, self.has_checked = "free", False
            elif self.state == "held" and self.has_timer and self.age >= 30:
                self.state = "free"
            elif self.state == "held" and self.age >= 28 and "acts_late" in sys.argv:
                self.has_checked = True

    def project(self):
        return {"state": self.state}

serve(Glue, 600, plain=True, concurrent=True, clock=True, background=["Expire"])
"""


@pytest.fixture
def conform(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0")
    Path("Pins.tla").write_text(SPEC)
    Path("Pins.cfg").write_text("SPECIFICATION Spec INVARIANT Known")
    Path("pins.py").write_text(CODE)
    shutil.copy(PROGRAMS / "steps_library.py", ".")

    def with_mistake(word):
        options = "--stages", "transitions,overlaps", "--fail-fast", "--json", "-"
        against = f"exec:{sys.executable} -S pins.py {word}"
        return quorate("conform", "Pins.tla", *options, "--against", against)

    return with_mistake


def test_right_code_passes(conform):
    ran = conform("")
    assert (ran.status, ran.json["doubts"]) == (0, []), ran


@pytest.mark.parametrize(
    ("mistake", "reason"),
    [
        ("stops_at_a_pin", "which is fair and stays enabled"),
        ("daily", "it breaks Known"),
        ("acts_late", "the timer is about to end its work"),
    ],
)
def test_a_mistake_of_timing_is_found(conform, mistake, reason):
    ran = conform(mistake)
    assert ran.status == 1, ran
    assert reason in ran.json["groups"][0]["reason"]
