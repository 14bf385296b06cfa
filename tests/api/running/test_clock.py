"""A sweeper polls every 12 s, and a hold lasts 30 s. Only the step `lapse` is meant to end it."""

from pathlib import Path

import pytest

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
    def run(code, *, threaded=False):
        write(Path(), "seat.py", code)
        write(Path(), "adapter.py", ADAPTER.format(threaded=threaded))
        words = "--stages", "transitions", "--workers", 1, "--json", "-"
        return quorate("conform", write(Path(), "hold.py", SPEC), *AGAINST, *words)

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


def test_a_mistake_beside_the_clock_is_found(conform):
    ran = conform(CODE.replace("self.until <= time.monotonic()", "self.polls % 5 == 4"))
    assert ran.status == 1, ran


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
