"""The strides in which a program's clock advances."""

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


def test_a_pause_follows_a_busy_program_in_short_strides_and_proves_nothing():
    idle = IdleTime(ProgramTimers())
    ticks = []

    def advance(seconds):
        ticks.append(int(idle.passed + seconds) - int(idle.passed))
        return bool(ticks[-1])

    while not idle.is_over:
        idle.go_on(advance)
    assert (max(ticks), idle.is_cut_short) == (1, True)


def test_changes_do_not_shorten_a_pause():
    idle = IdleTime(ProgramTimers())
    for _ in range(13):
        idle.go_on(lambda seconds: any(idle.passed < x <= idle.passed + seconds for x in (1, 2, 9)))
    assert idle.passed >= 1800


def test_work_is_awaited_for_years_until_each_action_was_seen():
    timers = ProgramTimers(longest=1, is_seen={"poll": True, "purge": False})
    assert timers.horizon > 365 * 86_400
    timers.is_seen["purge"] = True
    assert timers.horizon == 86_400
