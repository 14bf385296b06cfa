"""An exception of a session means the same in each kind of run, and an interrupt loses no work."""

import asyncio
import threading
import time

import pytest

from quorate.checkers.code.interleaving.running import run
from quorate.harness import Control, NondeterministicStep, StepRefused
from quorate.harness.event_loop.intercepting import intercepting
from quorate.harness.event_loop.schedule import Schedule
from quorate.harness.event_loop.scheduler import AbortKind, DelayChooser
from quorate.harness.event_loop.sessions import ADAPTER, SessionDriver
from quorate.harness.lockstep.runner import Runner
from quorate.harness.lockstep.setup import SessionSetup
from quorate.harness.lockstep.steps import AllowedStep
from quorate.harness.lockstep.timeouts import CallTimer, StopReason
from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label
from quorate.traces.trace import Outcome

STATE = {"count": 0}


class Service:
    def crash(self):
        raise KeyError

    def ask_for_loop(self):
        asyncio.get_running_loop()


class Session:
    control = Control.SCHEDULED

    def start(self, parameters, flaws):
        return self

    async def apply(self, label, before, after):
        if label.action == "crash":
            Service().crash()
        if label.action == "ask_for_loop":
            await asyncio.to_thread(Service().ask_for_loop)
        raise {"refuse": StepRefused, "escape": NondeterministicStep}[label.action]

    def project(self):
        return STATE

    def close(self): ...


SETUP = SessionSetup(Session(), 60, ("count",), frozenset(), (), None, None, is_passive=True)


@pytest.fixture(autouse=True, scope="module")
def intercepted_once():
    with intercepting():
        yield


def outcome_on_loop(runner, step):
    async def program():
        driver = SessionDriver(asyncio.get_running_loop())
        await runner.take_on_loop(driver, STATE, [step], driver.settle, has_fault=False)

    ending = run(program, DelayChooser(Schedule()), patience=1000, limit=60).ending
    if ending.kind is AbortKind.ESCAPED:
        return Outcome.INCONCLUSIVE
    if ending.raised_by == ADAPTER:
        return Outcome.ADAPTER_ERROR
    return Outcome.STEP_REFUSED if ending.exception == "StepRefused" else Outcome.RAISED


@pytest.mark.slow
@pytest.mark.parametrize(
    ("action", "expected"),
    [
        ("refuse", Outcome.STEP_REFUSED),
        ("escape", Outcome.INCONCLUSIVE),
        ("unknown", Outcome.ADAPTER_ERROR),
        ("crash", Outcome.RAISED),
        ("ask_for_loop", Outcome.RAISED),
    ],
)
def test_an_exception_has_one_meaning(action, expected):
    step = Label(action, Kind.REQUEST, ()), STATE, STATE
    runner = Runner(SETUP, {}, ())
    assert outcome_on_loop(runner, step) is expected
    assert runner.take(STATE, [AllowedStep(*step)])[0].stopped.outcome is expected
    with Runner.threaded(SETUP, {}, ()) as replaying:
        assert replaying.take(STATE, [AllowedStep(*step)])[0].stopped.outcome is expected


def watched(runner, work):
    try:
        return runner.watch(work)
    except KeyboardInterrupt:  # It would end pytest.
        return "escaped"


@pytest.mark.slow
@pytest.mark.parametrize(("owner", "method"), [(threading.Thread, "start"), (CallTimer, "is_over")])
def test_an_interrupt_outside_the_wait_lets_the_work_end(monkeypatch, owner, method):
    runner = Runner(SETUP, {}, ())
    has_begun = threading.Event()
    has_ended = threading.Event()
    real = getattr(owner, method)

    def interrupted(self):
        monkeypatch.setattr(owner, method, real)
        real(self)
        has_begun.wait()
        raise KeyboardInterrupt

    def work():
        has_begun.set()
        while not runner.given_up:
            time.sleep(0.01)
        has_ended.set()

    monkeypatch.setattr(owner, method, interrupted)
    assert (watched(runner, work), has_ended.is_set()) == (StopReason.INTERRUPTED, True)


def test_work_does_not_begin_after_an_interrupt(monkeypatch):
    threads = []

    def interrupted(thread):
        threads.append(thread)
        raise KeyboardInterrupt

    done = []
    monkeypatch.setattr(threading.Thread, "start", interrupted)
    assert watched(Runner(SETUP, {}, ()), lambda: done.append(True)) is StopReason.INTERRUPTED
    threads[0].run()
    assert not done
