"""The watchdog's scopes, with each source of ticks."""

import re
import signal
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress

import pytest

from quorate.harness.nodes.hangs import Watchdog
from quorate.language.cpython.failures import watching
from quorate.support import limits, watchdog
from quorate.support.processes import ProcessPool
from quorate.support.watchdog import ending_stuck_calls, watched

WINDOWS = """
import os, signal
del os.fork, os.register_at_fork
for name in dir(signal):
    is_kept = name in ("SIGINT", "SIGTERM", "SIGABRT", "SIG_DFL", "SIG_IGN")
    if name.startswith(("SIG", "ITIMER", "pthread")) and not is_kept or name.endswith("itimer"):
        delattr(signal, name)
from quorate.support import limits
try:
    with limits.limited_overall(1, spent=60):
        while True:
            pass
except limits.LimitReached as limit:
    print(limit)
"""


class Ended(BaseException):
    pass


def end(_):
    raise Ended


def spin():
    while True:
        pass


def source_of_ticks():
    return signal.getsignal(signal.SIGALRM), signal.getitimer(signal.ITIMER_REAL)[1]


@pytest.fixture
def taken_timer():
    """The calling program has an alarm of its own, as under pytest-timeout."""
    signal.alarm(86_400)
    yield
    assert signal.alarm(0)


@pytest.fixture(params=["timer", "taken timer", "windows", "thread"])
def run(request, monkeypatch):
    """Calls a function where it gets one kind of ticks."""
    monkeypatch.setattr(watchdog, "TICK", 0.005)
    if request.param == "taken timer":
        request.getfixturevalue("taken_timer")
    if request.param == "windows":
        monkeypatch.setattr(watchdog, "_IS_POSIX", False)
    with ThreadPoolExecutor() as pool:
        yield lambda work: pool.submit(work).result() if request.param == "thread" else work()


@pytest.mark.slow
def test_an_outer_scope_ends_the_work_of_an_inner_one(run):
    inner_ticks = []

    def work():
        with watched(lambda frame: inner_ticks and end(frame)), watched(inner_ticks.append):
            spin()

    before = source_of_ticks()
    with pytest.raises(Ended):
        run(work)
    assert source_of_ticks() == before


def test_an_outer_scope_outlasts_an_inner_one(run):
    def work():
        has_left = False
        with watched(lambda frame: has_left and end(frame)):
            with suppress(Ended), watched(end):
                spin()
            has_left = True
            spin()

    with pytest.raises(Ended):
        run(work)


@pytest.mark.slow
@pytest.mark.parametrize("is_cpu", [True, False])
def test_a_stuck_call_that_swallows_its_error_gets_another(run, is_cpu):
    def work():
        with ending_stuck_calls(lambda: 1, 0.05, Ended, is_cpu=is_cpu):
            with suppress(Ended):
                spin()
            spin()

    with pytest.raises(Ended):
        run(work)


@pytest.mark.parametrize(
    "scope",
    [
        lambda: closing(Watchdog()),
        lambda: watching(lambda: 1),
        lambda: limits.interrupting_after(600),
    ],
    ids=["nodes", "steps", "modules"],
)
def test_scopes_around_the_code_of_users_leave_them_the_alarm(scope, monkeypatch):
    monkeypatch.setattr(limits, "_interruptible_files", {__file__})
    before = source_of_ticks()
    with scope():
        assert source_of_ticks() == before
        signal.alarm(86_400)
    assert signal.alarm(0)


@pytest.mark.slow
@pytest.mark.parametrize("is_cpu", [True, False])
def test_a_stuck_call_that_has_cancelled_its_alarm_is_ended(is_cpu):
    with ending_stuck_calls(lambda: 1, 0.05, Ended, is_cpu=is_cpu), suppress(Ended):
        signal.alarm(0)
        spin()


@pytest.mark.slow
def test_ticks_do_not_go_through_a_mock_of_sleep(monkeypatch):
    pauses = []
    monkeypatch.setattr("time.sleep", pauses.append)
    with pytest.raises(Ended), watched(end, clock=watchdog.Clock.TICKER):
        spin()
    assert not pauses


@pytest.mark.slow
def test_calls_that_return_are_not_stuck(run):
    calls = [None, None, 1, 2, None, 2, 3]

    def work():
        with ending_stuck_calls(lambda: calls.pop() if calls else None, 0, Ended, is_cpu=False):
            while calls:
                pass

    run(work)


def test_scopes_may_end_in_any_order():
    before = source_of_ticks()
    with ExitStack() as first, suppress(Ended):
        first.enter_context(watched(lambda _: None, delay=1e300))
        with watched(end):
            first.close()
            spin()
    assert source_of_ticks() == before


def test_a_wait_is_ended_beside_the_timer_of_the_caller(taken_timer):
    with pytest.raises(Ended), watched(end):
        threading.Event().wait()


def test_native_code_that_keeps_the_lock_is_ended():
    with pytest.raises(Ended), watched(end):
        re.fullmatch("(a+)+", "a" * 100 + "b")


@pytest.mark.slow
def test_a_fork_has_only_its_own_scopes():
    outer_ticks = []

    def work(_):
        outer_ticks.clear()
        with suppress(Ended), watched(end):
            spin()
        return len(outer_ticks)

    with watched(outer_ticks.append):
        assert [ended.result() for ended in ProcessPool().run(work, [0])] == [0]


@pytest.mark.slow
def test_a_time_limit_needs_nothing_that_windows_lacks():
    ran = subprocess.run([sys.executable, "-c", WINDOWS], capture_output=True, text=True)
    assert (ran.stdout, ran.stderr) == ("the limit of 1 second was reached\n", "")
