"""No clock decides a campaign. A time limit only ends it, and is blamed for what it has cut."""

from __future__ import annotations

import multiprocessing
import re
from pathlib import Path

import pytest

from quorate import api
from quorate.checkers.code.conformance import tasks
from quorate.checkers.code.conformance.crashes.search import CrashTester
from quorate.checkers.code.conformance.overlaps import search as running
from quorate.checkers.code.conformance.plan.cases import CasePlanner
from quorate.checkers.code.conformance.plan.states import GraphStates
from quorate.checkers.code.conformance.runner import scheduled
from quorate.checkers.code.stages import progress_line
from quorate.harness.lockstep.runner import Runner
from quorate.harness.lockstep.timeouts import StopReason
from quorate.support.limits import Deadline
from quorate.tests.api.running.test_campaign import (
    CASHIER,
    RACING,
    conform,
    intercepted_once,
    put_till,
    said,
)
from quorate.tests.cli.specs import write
from quorate.tests.meta.repository import imports_of

pytestmark = pytest.mark.slow

__all__ = ["intercepted_once"]

STAGES = ["transitions", "crashes", "overlaps", "larger", "guards"]
RIGHT = CASHIER.replace("            await asyncio.sleep(0.001)\n", "").replace(
    "        if", "        await asyncio.sleep(0.001)\n        if"
)
FORGETS = RIGHT.replace('self.disk["till"].append(coin)', 'self.disk["till"] = [coin]')
KEEPS_ITS_LOCK = """
import asyncio, threading

LOCK = threading.Lock()

class Cashier:
    def __init__(self, disk):
        self.disk = disk

    async def pay(self, coin):
        await asyncio.sleep(0.001)
        assert LOCK.acquire(blocking=False)
        self.disk["purse"].remove(coin)
        self.disk["till"].append(coin)
        LOCK.release()
"""
AMPLE = "--workers", 1, "--time-limit", 100_000
FORGETS_AT_SECOND_BOOT = RIGHT.replace(
    "self.disk = disk",
    "self.disk = disk\n        if len(BOOTS.setdefault(id(disk), [disk])) > 2: disk['till'] = []"
    "\n        BOOTS[id(disk)].append(disk)",
).replace("import asyncio", "import asyncio\nBOOTS = {}")
COUNTED = """
        from quorate.support import limits
        limits.time.advance(1)
        limits.time.sessions.value += 1
        return Session()"""


@pytest.fixture
def till(quorate, monkeypatch, manual_clock):
    """Write a project in which each session takes a second, and a claim needs a guard."""
    manual_clock.sessions = multiprocessing.RawValue("q")
    monkeypatch.setattr(tasks, "GRACE_PERIOD", 1e9)  # The watchdog's ticks come in real time.

    def put(store):
        put_till(monkeypatch, store, 1)
        monkeypatch.setenv("QUORATE_COUNTS", "runs=7,crashes=24,schedules=24,guard_steps=100")
        adapter = Path("adapter.py").read_text().replace("\n        return Session()", COUNTED)
        write(Path(), "adapter.py", adapter)
        claim = "return len(self.purse) + len(self.till) == 2"
        spec = Path("shelf.py").read_text().replace(claim, f"{claim} and self.paid <= 2")
        spec = spec.replace("    crashes: int = 0\n", "    crashes: int = 0\n    paid: int = 0\n")
        spec = spec.replace("purse.remove(coin)", "purse.discard(coin)\n        self.paid += 1")
        write(Path(), "shelf.py", spec)

    return put


def outcome(found):
    keys = "verdict", "stage", "covered", "larger", "guards", "crash_points", "doubts"
    failures = [(group["step"], group["reason"], group["length"]) for group in found["groups"]]
    if failures:
        return found["stage"], failures
    return {key: found[key] for key in (*keys, "tried", "stages")}


@pytest.mark.parametrize("store", [CASHIER, RACING], ids=["half", "racing"])
def test_fail_fast_ends_a_search_within_steps(quorate, till, manual_clock, store):
    till(store)
    words = "--workers", 1, "--time-limit", 100_000
    whole = conform(quorate, *words)
    sessions = manual_clock.sessions.value
    found = conform(quorate, *words, "--fail-fast")
    assert (found["verdict"], found["stage"]) == ("diverged", whole["stage"])
    assert manual_clock.sessions.value < 2 * sessions


@pytest.mark.parametrize(
    ("store", "stage"),
    [(FORGETS_AT_SECOND_BOOT, "larger"), (CASHIER, "crashes"), (RACING, "overlaps")],
    ids=["larger", "crashes", "overlaps"],
)
def test_an_interrupt_keeps_the_failure_that_is_being_shrunk(
    quorate, till, monkeypatch, store, stage
):
    interrupts = [KeyboardInterrupt]

    def tell(_, detail=""):
        if "shrinking" in detail and interrupts:
            raise interrupts.pop()

    till(store)
    monkeypatch.setattr(GraphStates, "is_shortest", lambda *_: False)
    monkeypatch.setattr(tasks.Tasks, "tell", tell)
    found = conform(quorate, *AMPLE, "--stages", stage)
    assert (found["verdict"], found["stage"]) == ("diverged", stage)
    assert found["reasons"] == ["interrupted"]


def test_no_stage_imports_another():
    folder = Path(tasks.__file__).parent
    for stage in STAGES:
        others = tuple(f"{tasks.__package__}.{other}." for other in STAGES if other != stage)
        files = list((folder / stage).rglob("*.py"))
        targets = {found.target for file in files for found in imports_of(folder.parents[2], file)}
        assert f"{tasks.__package__}.campaign_work" in targets
        assert not [target for target in targets if f"{target}.".startswith(others)]


def late(found):
    return said(found, "cut_short"), said(found, "untested_work")


@pytest.fixture
def then_late(monkeypatch, manual_clock):
    """Let the time run out while a function returns."""

    def patch(owner, name, change=lambda result: result):
        work = getattr(owner, name)

        def slowly(*given, **options):
            result = work(*given, **options)
            manual_clock.advance(1_000_000)
            return change(result)

        monkeypatch.setattr(owner, name, slowly)

    return patch


HOLDS_A_FILE = """
import pathlib
from quorate.support import limits

OPEN = pathlib.Path("open").absolute()

class Session(Session):
    def __init__(self):
        OPEN.touch(exist_ok=False)
        limits.time.linger()
        super().__init__()

    def close(self): OPEN.unlink()
"""


def test_a_search_that_overruns_still_closes_its_session(quorate, till, monkeypatch, manual_clock):
    polls = multiprocessing.RawValue("q")  # of the campaign, since a session began to linger
    stages = []
    tell = tasks.Tasks.tell

    def linger():
        if "crashes" in stages and not polls.value:
            polls.value = 1
            while polls.value < 4:
                pass

    def polled(self, detail=""):
        stages.append(self.all[-1].part.work.stage.value)
        if polls.value == 1:
            manual_clock.advance(1_000_000)
        if polls.value:
            polls.value += 1
        tell(self, detail)

    till(RIGHT)
    write(Path(), "adapter.py", Path("adapter.py").read_text() + HOLDS_A_FILE)
    manual_clock.linger = linger
    monkeypatch.setattr(scheduled, "_RUN", 1e9)  # The session is slow, but not stuck.
    monkeypatch.setattr(tasks, "GRACE_PERIOD", 0)
    monkeypatch.setattr(tasks.Tasks, "tell", polled)
    found = conform(quorate, *AMPLE)
    assert polls.value >= 4
    assert (found["verdict"], found["groups"]) == ("inconclusive", [])
    assert not Path("open").exists()


@pytest.mark.parametrize(
    ("store", "stage"),
    [(RIGHT, None), (FORGETS, "transitions"), (CASHIER, "crashes"), (RACING, "overlaps")],
    ids=["right", "forgets", "half", "racing"],
)
def test_a_slow_machine_and_the_workers_change_nothing(quorate, till, store, stage):
    till(store)
    slow = conform(quorate, "--workers", 1)  # Each session takes a second.
    adapter = Path("adapter.py").read_text().replace("advance(1)", "advance(0)")
    write(Path(), "adapter.py", adapter)
    assert slow["stage"] == stage
    assert outcome(conform(quorate, "--workers", 2)) == outcome(slow)


def test_no_stage_meets_a_lock_that_a_forbidden_step_has_kept(quorate, till):
    till(KEEPS_ITS_LOCK)
    found = conform(quorate, "--workers", 1, "--soak")
    assert (found["verdict"], found["groups"]) == ("inconclusive", [])
    assert "undecided_step" in [doubt["kind"] for doubt in found["doubts"]]
    assert "guards" in found["stages"]


def test_transitions_are_not_late_if_none_is_left(quorate, till, then_late):
    till(RIGHT)
    then_late(Runner, "watch", lambda _: StopReason.LATE)
    found = conform(quorate, *AMPLE, "--stages", "transitions")
    assert (found["verdict"], late(found)) == ("conforms", ([], []))


def test_a_limit_that_cuts_work_gives_status_3_and_an_estimate(quorate, till, then_late):
    till(RIGHT)
    then_late(CrashTester, "searched")
    ran = quorate("conform", "shelf", *AMPLE, "--json", "-")
    untested = ["overlapping steps", "runs in larger instances", "guards"]
    assert (ran.status, ran.json["verdict"]) == (3, "inconclusive")
    assert set(untested) <= set(late(ran.json)[1])
    (remedy,) = {x["remedy"] for x in ran.json["doubts"] if x["kind"] == "unfinished_work"}
    needed = re.search(r"needs about ([\d,]+) seconds", remedy)[1]
    assert int(needed.replace(",", "")) > 1_000_000


def test_a_limit_cuts_a_search_between_two_cases(quorate, till, then_late):
    till(RIGHT)
    then_late(running.OverlapTester, "_take")
    found = conform(quorate, *AMPLE, "--stages", "transitions,overlaps")
    assert (found["verdict"], late(found)) == ("inconclusive", (["overlapping steps"], []))


def test_work_that_looks_at_no_deadline_is_cancelled(quorate, till, monkeypatch, manual_clock):
    def for_ever(*_):
        manual_clock.advance(1_000_000)
        while True:
            pass

    till(RIGHT)
    monkeypatch.setattr(tasks, "GRACE_PERIOD", 0)
    monkeypatch.setattr(CasePlanner, "_crashes", for_ever)
    found = conform(quorate, *AMPLE, "--stages", "transitions,crashes")
    assert (found["verdict"], late(found)) == ("inconclusive", ([], ["crashes inside steps"]))


def test_a_failure_is_shrunk_and_reported_although_time_is_up(
    quorate, till, monkeypatch, then_late
):
    till(RACING)
    monkeypatch.setattr(tasks, "GRACE_PERIOD", 0)
    then_late(running.OverlapTester, "_take")
    found = conform(quorate, *AMPLE, "--stages", "overlaps")
    assert (found["verdict"], found["stage"]) == ("diverged", "overlaps")


def test_a_stage_that_is_not_selected_is_no_part_of_the_progress(till):
    till(RIGHT)
    heard = []
    api.conform("shelf", workers=1, stages=["overlaps"], progress=heard.append)
    assert {str(line).partition(":")[0] for line in heard}.intersection(STAGES) == {"overlaps"}


def test_progress_does_not_promise_an_end_at_the_time_limit(manual_clock):
    deadline = Deadline(10)
    assert progress_line("crashes", "2 of 5", Deadline()) == "crashes: 2 of 5"
    assert progress_line("crashes", "2 of 5", deadline) == "crashes: 2 of 5; 10 s to the time limit"
    manual_clock.advance(11)
    assert progress_line("crashes", "2 of 5", deadline) == "crashes: 2 of 5; past the time limit"
