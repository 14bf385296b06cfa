"""The strides in which a program's clock advances."""

from quorate.harness.programs.clock import ProgramTimers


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
