"""An interrupt of `ci` keeps the failure that a campaign has found, and nothing else of it."""

import os
import signal
import time
from contextlib import suppress
from pathlib import Path

import pytest

from quorate.checkers.code.conformance.campaign import _Campaign
from quorate.harness.lockstep.runner import Runner
from quorate.support import processes
from quorate.support.processes import PoolInterrupted, ProcessPool, announce_finding

from .test_played_steps import write


def interrupt_parent():
    time.sleep(0.25)  # It has to be waiting.
    os.kill(os.getppid(), signal.SIGINT)
    time.sleep(60)


def once(call):
    """A stand-in for the method that a campaign calls before its last stage."""
    calls = [call]
    return lambda _: calls and calls.pop()()


def test_a_failure_is_reported_with_its_trace(quorate, monkeypatch):
    write({"redeem": "self.till.redeem(); self.disk['paid'] = 0"})
    monkeypatch.setattr(_Campaign, "_can_run_again_alone", once(interrupt_parent))
    monkeypatch.setattr(processes, "_GRACE", 0)
    ran = quorate("ci")
    assert (ran.status, "interrupted after a failure" in ran.err) == (1, True), ran
    assert list(Path("quorate-traces").glob("*.conform.*"))


@pytest.mark.slow
def test_a_pass_is_neither_reported_nor_cached(quorate, monkeypatch):
    def swallow():
        with suppress(KeyboardInterrupt):
            interrupt_parent()

    write({})
    monkeypatch.setattr(_Campaign, "_can_run_again_alone", once(swallow))
    monkeypatch.setattr(processes, "_GRACE", 60)
    assert [quorate("ci").status, quorate("ci").status] == [3, 3]


@pytest.mark.slow
@pytest.mark.parametrize("has_finding", [False, True])
def test_the_wait_ends_without_a_finding_or_at_a_second_interrupt(monkeypatch, has_finding):
    def work(_):
        if has_finding:
            announce_finding("it differs")
        with suppress(KeyboardInterrupt):
            interrupt_parent()
        if has_finding:
            time.sleep(0.25)
            os.kill(os.getppid(), signal.SIGINT)
        time.sleep(10)
        return "late"

    monkeypatch.setattr(processes, "_GRACE", 0)
    with pytest.raises(PoolInterrupted) as raised:
        list(ProcessPool(is_interruptible=lambda _: True).run(work, [0]))
    assert not raised.value.values
    assert raised.value.unanswered == ([(0, "it differs")] if has_finding else [])


@pytest.fixture
def interrupted_as_it_fails(monkeypatch):
    """The interrupt comes while the first session that has failed is being closed."""
    failures = []

    def close(runner, session, real=Runner._close):
        if session.project()["used"] and not failures:
            failures.append(session)
            os.kill(os.getppid(), signal.SIGINT)
            while not runner.given_up:
                time.sleep(0.01)
        return real(runner, session)

    write({"redeem": "self.till.redeem(); self.disk['paid'] = 0"})
    manifest = Path("manifest.toml")  # Without the flaw, nothing is replayed.
    manifest.write_text(manifest.read_text().rpartition("[[instances]]")[0])
    monkeypatch.setattr(Runner, "_close", close)
    monkeypatch.setattr(processes, "_GRACE", 0)


@pytest.mark.slow
@pytest.mark.parametrize("stage", ["transitions", "larger"])
def test_a_failure_is_kept_before_its_turn_has_ended(
    quorate, interrupted_as_it_fails, monkeypatch, stage
):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=20")
    ran = quorate("ci", "--stages", stage)
    assert (ran.status, "interrupted after a failure" in ran.err) == (1, True), ran


@pytest.mark.slow
def test_a_failure_is_named_if_its_campaign_does_not_answer(
    quorate, interrupted_as_it_fails, monkeypatch
):
    monkeypatch.setattr(processes, "_GRACE_WITH_FINDING", 0)
    ran = quorate("ci")
    assert (ran.status, "the states differ in paid" in " ".join(ran.err.split())) == (3, True), ran
