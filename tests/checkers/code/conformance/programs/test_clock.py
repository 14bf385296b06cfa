"""A program that makes choices, and whose timers fire when Quorate lets time pass."""

import shutil
import sys
from pathlib import Path

import pytest

from quorate.harness.programs import clock
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.harness.programs.driving import HERE as PROGRAMS

__all__ = ["own_imports", "quorate"]
pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform != "linux", reason="only Linux has seccomp"),
]

SPEC = """
from quorate.language import *

class Outbox(Spec):
    orders: Nodes = parameter(2)
    pending: set[Node] = set()
    sent: set[Node] = set()

    @request
    def place(self) -> None:
        self.pending.add(choose(set(self.orders) - self.pending - self.sent))

    @action
    def send(self, order: Node) -> None:
        require(order in self.pending)
        self.pending.remove(order)
        self.sent.add(order)

    @crash
    def reboot(self) -> None:
        pass

    sends = weak_fairness(send)

    @invariant
    def is_in_one_place(self) -> bool:
        return not self.pending & self.sent
"""
CODE = """
import os, sys, threading, time
from steps_library import Refusal, serve

WORDS = sys.argv[1:]
PERIOD = 86_400 if "daily" in WORDS else 5

class Glue:
    def __init__(self, folder, constants):
        self.folder = folder + "/data"
        os.mkdir(self.folder)
        self.orders = constants["orders"]
        self.lock = threading.Lock()
        self.now, self.due = 0, PERIOD

    def apply(self, action, order=None):
        if action == "reboot" and "catches_up" in WORDS and self.now:
            self.due = self.now
            return self.advance(0)
        if action == "reboot":
            self.due = float("inf") if "stops_at_restart" in WORDS else self.now + PERIOD
            if "trusts_its_index" in WORDS and not os.path.exists(self.folder + "/index"):
                self.due = float("inf") if self.project()["pending"] else self.due
            return
        with self.lock:
            if action == "send":
                return self.send(order)
            known = {name.partition(".")[0] for name in os.listdir(self.folder)}
            free = [order for order in self.orders if order not in known]
            if not free:
                raise Refusal("none is free")
            open(f"{self.folder}/{max(free)}.pending", "w").close()
            os.sync()
            if "trusts_its_index" in WORDS:
                open(self.folder + "/index", "w").close()
                os.sync()

    def send(self, order):
        path = f"{self.folder}/{order}"
        if not os.path.exists(f"{path}.pending"):
            raise Refusal("it is not pending")
        if "flaky" in WORDS and os.listdir(self.folder)[1:] and not os.path.exists("once"):
            os.mkdir("once")
            raise Refusal("a timer of its own was quicker")
        if "two_writes" in WORDS:
            os.remove(f"{path}.pending")
            open(f"{path}.sent", "w").close()
        else:
            os.rename(f"{path}.pending", f"{path}.sent")
        os.sync()

    def advance(self, seconds):
        time.sleep(seconds / 1e5 if "fast_ticker" in WORDS else 0)
        with self.lock:
            self.now += seconds
            if self.now >= self.due:
                self.due = self.now + PERIOD
                for order in self.project()["pending"][: 1 if "one_by_one" in WORDS else None]:
                    self.send(order)

    def project(self):
        names = [name.split(".") for name in sorted(os.listdir(self.folder)) if "." in name]
        return {x: [order for order, end in names if end == x] for x in ("pending", "sent")}

TIMERS = {} if "no_clock" in WORDS else {"clock": True, "background": ["send"]}
serve(Glue, 600, plain=True, concurrent=True, **TIMERS)
"""


@pytest.fixture
def run(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=6,crashes=40,schedules=20,guard_steps=50")
    Path("outbox.py").write_text(SPEC)
    Path("relay.py").write_text(CODE)
    shutil.copy(PROGRAMS / "steps_library.py", ".")

    def against(words, *command):
        command = command or ("conform", "outbox.py", "--workers", 1, "--fail-fast", "--json", "-")
        return quorate(*command, "--against", f"exec:{sys.executable} -S relay.py {words}")

    return against


@pytest.mark.parametrize("words", ["", "one_by_one", "daily", "catches_up", "no_clock"])
def test_right_code_chooses_in_every_stage(run, words):
    ran = run(words)
    assert (ran.status, ran.json["doubts"]) == (0, []), ran
    assert ran.json["crash_points"]["write"]
    assert ran.json["overlaps"]["cases"]
    subjects = [one["subject"] for one in ran.json["limits"]]
    assert any("own timers" in one for one in subjects) is (words == "no_clock")


@pytest.mark.parametrize(
    ("mistake", "reason"),
    [
        ("stops_at_restart", "which is fair and stays enabled"),
        ("trusts_its_index", "and the code then never takes send"),
        ("two_writes", "comes in the middle of send"),
    ],
)
def test_a_mistake_in_the_work_of_a_timer_is_found_and_replayed(run, mistake, reason):
    ran = run(mistake)
    assert ran.status == 1, ran
    group = ran.json["groups"][0]
    assert reason in group["reason"]
    assert run(mistake, "replay", group["trace"]).status == 1
    assert run("", "replay", group["trace"]).status == 0


def test_a_wait_that_real_time_ends_is_a_doubt(run, monkeypatch):
    monkeypatch.setattr(clock, "_PATIENCE", 0.02)
    monkeypatch.setattr(clock, "_SLOW", 0.02)
    options = "--workers", 1, "--stages", "transitions", "--json", "-"
    ran = run("stops_at_restart fast_ticker", "conform", "outbox.py", *options)
    assert (ran.status, ran.json["groups"]) == (3, []), ran
    assert any("a fast timer" in one["text"] for one in ran.json["doubts"]), ran


SWEEP = """---- MODULE Sweep ----
VARIABLE items
Init == items = {"a", "b"}
Sweep == items # {} /\\ items' = {}
Next == Sweep
===="""
SHUFFLING = """
from steps_library import serve

class Glue:
    def __init__(self, folder, constants):
        self.now, self.items = 0, ["a", "b"]

    def advance(self, seconds):
        self.now += seconds

    def project(self):
        self.items.reverse()
        return {"items": self.items if self.now < 30 else []}

serve(Glue, 600, plain=True, clock=True, background=["Sweep"])
"""


def test_a_set_in_another_order_does_not_end_the_wait_for_a_timer(run):
    Path("Sweep.tla").write_text(SWEEP)
    Path("Sweep.cfg").write_text("INIT Init NEXT Next CHECK_DEADLOCK FALSE")
    Path("relay.py").write_text(SHUFFLING)
    ran = run("", "conform", "Sweep.tla", "--stages", "transitions", "--json", "-")
    assert (ran.status, ran.json["doubts"]) == (0, []), ran


BEAT = """---- MODULE Beat ----
EXTENDS Naturals
VARIABLES beat, is_sound
Init == beat = 0 /\\ is_sound = TRUE
Beat == beat' = (beat + 1) % 7 /\\ UNCHANGED is_sound
Next == Beat
Sound == is_sound
===="""
BEATING = """
from steps_library import serve

class Glue:
    def __init__(self, folder, constants):
        self.now = 0

    def advance(self, seconds):
        self.now += seconds

    def project(self):
        return {"beat": int(self.now) % 7, "is_sound": self.now < 300}

serve(Glue, 600, plain=True, clock=True, background=["Beat"])
"""


def test_a_heartbeat_does_not_hide_a_slow_timer(run):
    Path("Beat.tla").write_text(BEAT)
    Path("Beat.cfg").write_text("INIT Init NEXT Next INVARIANT Sound")
    Path("relay.py").write_text(BEATING)
    ran = run("", "conform", "Beat.tla", "--stages", "transitions")
    assert (ran.status, "breaks Sound" in ran.out) == (1, True), ran


NAPPING = """---- MODULE Nap ----
VARIABLES up, asleep
Init == up = TRUE /\\ asleep = FALSE
Nap == up /\\ ~asleep /\\ asleep' = TRUE /\\ UNCHANGED up
Wake == up /\\ asleep' = FALSE /\\ UNCHANGED up
Ping == WHEN /\\ UNCHANGED <<up, asleep>>
Crash == up /\\ up' = FALSE /\\ UNCHANGED asleep
Restart == ~up /\\ up' = TRUE /\\ UNCHANGED asleep
Next == Nap \\/ Wake \\/ Ping \\/ Crash \\/ Restart
Spec == Init /\\ [][Next]_<<up, asleep>> /\\ WF_asleep(Nap)
===="""
NAP_MANIFEST = """
model = { name = "nap", spec = "Nap.tla", title = "Nap" }
kinds = { Crash = "crash", Restart = "restart" }
instances = [{ name = "nap", cfg = "Nap.cfg" }]
"""
HIDING = """
import sys
from steps_library import serve

class Glue:
    def __init__(self, folder, constants):
        self.up, self.asleep, self.has_timer = True, False, True

    def apply(self, action):
        self.up = {"Crash": False, "Restart": True}.get(action, self.up)
        self.asleep &= action != "Wake"
        self.has_timer &= action not in sys.argv

    def advance(self, seconds):
        self.asleep |= self.up and self.has_timer

    def project(self):
        return {"up": True, "asleep": self.asleep} if self.up else {"up": False}

serve(Glue, 600, plain=True, clock=True, background=["Nap"])
"""


@pytest.fixture
def nap(run):
    def with_ping(when, words=""):
        Path("Nap.tla").write_text(NAPPING.replace("WHEN", when))
        Path("Nap.cfg").write_text("SPECIFICATION Spec")
        Path("Nap.manifest.toml").write_text(NAP_MANIFEST)
        Path("relay.py").write_text(HIDING)
        return run(words, "conform", "Nap.tla", "--stages", "transitions", "--json", "-")

    return with_ping


@pytest.mark.parametrize(("when", "doubts"), [("up", []), ("TRUE", ["hidden_state"])])
def test_a_state_that_is_hidden_while_down_is_a_doubt_only_if_steps_begin_there(nap, when, doubts):
    ran = nap(when)
    assert (ran.status, [doubt["kind"] for doubt in ran.json["doubts"]]) == (0, doubts), ran


def test_time_passes_after_a_crash_and_its_restart(nap):
    ran = nap("up", "Restart")
    assert ran.status == 1, ran
    assert "fair and stays enabled" in ran.json["groups"][0]["reason"]


def test_a_failure_that_does_not_come_again_is_a_doubt(run):
    ran = run("flaky no_clock")
    assert (ran.status, ran.json["groups"]) == (3, []), ran
    assert any("0 of 3 runs" in text for text in ran.omissions("undecided_step", "text"))
