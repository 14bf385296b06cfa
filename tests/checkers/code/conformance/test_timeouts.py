"""A call hangs only if it has had a chance to return."""

from contextlib import closing

import pytest

from quorate.checkers.code.conformance.runner.timeouts import CallTimer
from quorate.harness.lockstep.session_run import InlineExecutor


@pytest.mark.parametrize("goes_on", [True, False])
def test_a_pause_of_the_whole_process_is_no_hang(manual_clock, goes_on):
    with closing(InlineExecutor()) as calls, closing(CallTimer(calls, 10, 10)) as timer:
        assert not timer.is_over()
        manual_clock.advance(60)
        assert not timer.is_over()
        if goes_on:
            calls("project", dict)
        assert timer.is_over() != goes_on
