"""A sweeper polls every 12 s, and a hold lasts 30 s. Only the step `lapse` is meant to end it."""

from pathlib import Path
from textwrap import indent
from types import SimpleNamespace

import pytest

from quorate import api
from quorate.checkers.code.conformance.clock import _takes_fewer
from quorate.checkers.code.result_parts import TransitionCoverage
from quorate.checkers.code.stages import CampaignStage
from quorate.tests.checkers.code.interleaving.conftest import intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import write

__all__ = ["intercepted_once", "own_imports", "quorate"]

SPEC = """
from quorate.language import *

class Hold(Spec):
    held: bool = False
    expired: bool = False
    polls: int = 0

    @request
    def take(self) -> None:
        require(not self.held)
        self.held = True

    @timeout
    def lapse(self) -> None:
        self.expired = self.held

    @timeout
    def sweep(self) -> None:
        self.polls = (self.polls + 1) % 5
        if self.expired:
            self.held = self.expired = False

    @invariant
    def only_holds_expire(self) -> bool:
        return self.held or not self.expired
"""
CODE = """
import asyncio, queue, threading, time

class Seat:
    def __init__(self):
        self.until = None
        self.polls = 0
        self.start()

    def start(self):
        self.task = asyncio.create_task(self.sweep())

    async def sweep(self):
        while True:
            await asyncio.sleep(12)
            self.poll()

    def take(self):
        self.until = time.monotonic() + 30

    def poll(self):
        self.polls += 1
        if self.until is not None and self.until <= time.monotonic():
            self.until = None
"""
IN_THREAD = """
    def start(self):
        threading.Thread(target=self.sweep, daemon=True).start()

    def sweep(self):
        while True:
            try:
                {wait}
            except queue.Empty:
                pass
            self.poll()
"""
ADAPTER = """
import time
from seat import Seat
from quorate.harness.system import System, host

class Adapter(System):
    plays = ("lapse",)
    threaded = {threaded}

    @host
    def seat(self):
        return Seat()

    def take(self):
        self.seat.take()

    async def lapse(self):
        await self.advance(31)

    def sweep(self):
        self.fire(self.seat.sweep)

    def project(self):
        until = self.seat.until
        is_over = until is not None and until <= time.monotonic()
        return dict(held=until is not None, expired=is_over, polls=self.seat.polls % 5)
"""
AGAINST = "--against", "adapter.py:Adapter"
MOVED = "the timer of Seat.sweep has moved the clock by"


@pytest.fixture
def conform(quorate):
    def run(code, *, threaded=False, spec=SPEC, adapter=ADAPTER):
        write(Path(), "seat.py", code)
        write(Path(), "adapter.py", adapter.format(threaded=threaded))
        words = "--stages", "transitions", "--workers", 1, "--json", "-"
        return quorate("conform", write(Path(), "hold.py", spec), *AGAINST, *words)

    return run


def test_polls_end_no_lease(conform):
    ran = conform(CODE)
    assert ran.status == 0, ran
    assert MOVED in str(ran.json["limits"])


@pytest.mark.slow
@pytest.mark.parametrize(
    "wait", ["time.sleep(12)", "threading.Event().wait(12)", "queue.Queue().get(timeout=12)"]
)
def test_a_thread_can_wake_early_too(conform, wait):
    ran = conform(CODE + IN_THREAD.format(wait=wait), threaded=True)
    assert ran.status == 0, ran
    assert MOVED in str(ran.json["limits"])


@pytest.mark.slow
def test_a_clock_that_the_adapter_keeps_is_left_out_as_time_passes(conform):
    spec = SPEC.replace("self.expired = self.held", "self.expired = True")
    spec = spec.replace("self.held = self.expired = False", "self.held = False")
    spec = spec.replace("self.held = True", "self.held = True\n        self.expired = False")
    spec = spec.replace("self.held or not self.expired", "self.polls < 5")
    adapter = ADAPTER.replace("expired=is_over", "expired=self.is_over")
    adapter = adapter.replace("advance(31)", "advance(31)\n        self.is_over = True")
    adapter = adapter.replace("seat.take()", "seat.take()\n        self.is_over = False")
    adapter = adapter.replace("    @host", "    is_over = False\n\n    @host")
    ran = conform(CODE, spec=spec, adapter=adapter)
    assert ran.status == 0, ran
    assert "expired once time has passed" in str(ran.json["limits"])


def test_a_mistake_beside_the_clock_is_found(conform):
    ran = conform(CODE.replace("self.until <= time.monotonic()", "self.polls % 5 == 4"))
    assert ran.status == 1, ran


def test_a_failed_step_is_known_to_leave_the_timers_untested(conform):
    """No hold ever ends, but that keeps the code from no state of the spec."""
    conform(CODE.replace("            self.until = None", "            pass"))
    report = api.conform("hold.py", against=AGAINST[1], stages=["transitions"], workers=1)
    assert report.evidence.result.ruled_out == (CampaignStage.TRANSITIONS,)


def test_a_timer_that_needs_its_time_keeps_it_and_is_named(conform, quorate):
    by_the_clock = CODE.replace(
        "self.polls += 1",
        "self.polls += time.monotonic() > self.last + 11; self.last = time.monotonic()",
    ).replace("self.polls = 0", "self.polls = 0; self.last = time.monotonic()")
    ran = conform(by_the_clock)
    assert ran.status == 1, ran
    assert MOVED in ran.json["groups"][0]["reason"]
    again = quorate("replay", "quorate-traces", *AGAINST)
    assert (again.status, "has moved the clock" in " ".join(again.out.split())) == (1, True), again

    write(Path(), "seat.py", CODE)
    assert quorate("replay", "quorate-traces", *AGAINST).status == 0


RELEASES = """
from quorate.language import *
class Hold(Spec):
    held: bool = False
    stock: int = 1
    gave_up: bool = False
    @request
    def take(self) -> None:
        require(not self.held and self.stock == 1)
        self.held = True
        self.stock = 0
    @request
    def give_up(self) -> None:
        require(self.held)
        self.gave_up = True
    @action
    def release(self) -> None:
        require(self.held)
        self.held = self.gave_up = False
        self.stock = 1
    @crash
    def reboot(self) -> None:
        pass
    @invariant
    def nothing_lost(self) -> bool:
        return self.held or self.stock == 1
"""
SWEEPS = """
import asyncio, time
class Seat:
    def __init__(self, disk):
        self.disk = disk
        self.task = asyncio.create_task(self.sweep())
    async def sweep(self):
        disk = self.disk
        while True:
            await asyncio.sleep(40)
            if disk["gave_up"]:
                disk.update(until=None, stock=1, gave_up=False)
            elif disk["until"] is not None and disk["until"] <= time.time():
                disk["until"] = None
                await asyncio.sleep(0.001)
                disk["stock"] = 1
    def take(self):
        if self.disk["stock"]:
            self.disk.update(until=time.time() + 30, stock=0)
    def give_up(self):
        if self.disk["until"] is not None:
            self.disk["gave_up"] = True
"""
SWEEPER = """
from seat import Seat
from quorate.harness.system import System, background, host
class Adapter(System):
    concurrent = True
    def setup(self):
        self.disk = dict(until=None, stock=1, gave_up=False)
    @host
    def seat(self):
        return Seat(self.disk)
    def take(self):
        self.seat.take()
    def give_up(self):
        self.seat.give_up()
    @background("release")
    def sweep(self):
        self.fire(self.seat.sweep)
    def project(self):
        d = self.disk
        return dict(held=d["until"] is not None, stock=d["stock"], gave_up=d["gave_up"])
"""
TWO_WRITES = """                disk["until"] = None
                await asyncio.sleep(0.001)
                disk["stock"] = 1
"""
UNDER_LOCK = "                async with self.lock:\n" + indent(TWO_WRITES, "    ")
ONE_WRITE = "                disk.update(until=None, stock=1)\n"


@pytest.mark.slow
@pytest.mark.parametrize(("expiry", "status"), [(TWO_WRITES, 1), (UNDER_LOCK, 1), (ONE_WRITE, 0)])
def test_an_expiry_that_the_spec_allows_is_not_excused(quorate, expiry, status):
    code = SWEEPS.replace("self.disk = disk", "self.disk = disk; self.lock = asyncio.Lock()")
    write(Path(), "seat.py", code.replace(TWO_WRITES, expiry))
    write(Path(), "adapter.py", SWEEPER)
    words = "--stages", "transitions,crashes", "--workers", 1
    ran = quorate("conform", write(Path(), "hold.py", RELEASES), *AGAINST, *words)
    assert ran.status == status, ran


@pytest.mark.slow
def test_polls_in_the_background_break_no_guard(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "guard_steps=200")
    spec = RELEASES.replace(
        "require(self.held)\n        self.held =", "require(self.gave_up)\n        self.held ="
    )
    code = SWEEPS.replace(TWO_WRITES, ONE_WRITE).replace("sleep(40)", "sleep(12)")
    write(Path(), "seat.py", code)
    adapter = SWEEPER.replace("    def give_up", "    async def give_up")
    adapter = adapter.replace("self.seat.give_up()", "await self.advance(31)")
    is_over = 'time.time() >= (d["until"] or math.inf)'
    write(Path(), "adapter.py", "import math, time" + adapter.replace('d["gave_up"]', is_over))
    words = "--stages", "transitions,guards"
    ran = quorate("conform", write(Path(), "hold.py", spec), *AGAINST, *words, "--json", "-")
    assert ran.omissions("missing_guard") == ran.omissions("forbidden_change") == [], ran
    assert "missing" not in [guard["verdict"] for guard in ran.json["guards"]]
    assert not any(group["beyond"] for group in ran.json["groups"])
    assert MOVED in ran.out


@pytest.mark.parametrize(
    ("is_own_sample", "sweeps", "needs_time"), [(False, 4, True), (True, 4, False), (True, 0, True)]
)
def test_two_samples_are_compared_only_by_their_actions(is_own_sample, sweeps, needs_time):
    def result(driven):
        actions = {"sweep": (driven, 9)}
        taken = TransitionCoverage(driven=driven, actions=actions, is_own_sample=is_own_sample)
        return SimpleNamespace(groups=(), transitions=taken)

    assert _takes_fewer(result(sweeps), result(5)) is needs_time
