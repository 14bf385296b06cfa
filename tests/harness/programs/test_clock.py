"""The strides in which a program's clock advances."""

from itertools import count
from types import SimpleNamespace

import pytest

from quorate.harness.programs import clock
from quorate.harness.programs.clock import IdleTime, ProgramTimers


def wait(timers, history, due):
    """The strides of one wait for a timer, and the span that it reports."""
    strides = []

    def advance(seconds):
        strides.append(seconds)
        return sum(strides) >= due

    return strides, timers.change(advance, history)


def test_a_wait_after_the_same_steps_takes_one_stride():
    timers = ProgramTimers()
    strides, span = wait(timers, 1, due=30)
    assert span.before < 30 <= span.after
    assert wait(timers, 1, due=30) == ([span.after], span)
    assert wait(timers, 2, due=30) == (strides, span)


def test_a_timer_that_comes_later_this_time_is_still_awaited():
    timers = ProgramTimers()
    wait(timers, 1, due=3)
    _, span = wait(timers, 1, due=30)
    assert span.before < 30 <= span.after


def test_a_wait_in_vain_is_repeated_in_one_stride():
    timers = ProgramTimers()
    wait(timers, 1, due=1e9)
    assert wait(timers, 1, due=1e9) == ([timers.round], None)


def test_a_wait_that_was_slow_is_not_repeated_in_one_stride(monkeypatch):
    monkeypatch.setattr(clock, "time", SimpleNamespace(monotonic=count(step=0.1).__next__))
    timers = ProgramTimers()
    assert wait(timers, 1, due=30) == wait(timers, 1, due=30)


def test_a_timer_that_works_only_in_some_runs_lengthens_no_round():
    timers = ProgramTimers()
    for due in (1e9, 1) * 5:
        wait(timers, 1, due)
    assert timers.round == ProgramTimers().round


@pytest.mark.parametrize("leaps", [False, True])
def test_a_pause_takes_few_ticks_at_once_unless_it_leaps(leaps):
    idle = IdleTime(ProgramTimers())
    ticks = []

    def advance(seconds):
        ticks.append(int(idle.passed + seconds) - int(idle.passed))
        return bool(ticks[-1])

    while idle.passed < 100:
        idle.go_on(advance, leaps=leaps)
    assert (max(ticks) > 2) is leaps


def test_work_is_awaited_for_years_until_each_action_was_seen():
    timers = ProgramTimers(longest=1, is_seen={"poll": True, "purge": False})
    assert timers.horizon > 365 * 86_400
    timers.is_seen["purge"] = True
    assert timers.horizon == 86_400
