"""A call hangs only if it has had a chance to return."""

from contextlib import closing

import pytest

from quorate.harness.lockstep.calls import InlineExecutor
from quorate.harness.lockstep.timeouts import CallTimer


@pytest.mark.parametrize("goes_on", [True, False])
def test_a_pause_of_the_whole_process_is_no_hang(manual_clock, goes_on):
    with closing(InlineExecutor()) as calls, closing(CallTimer(calls, 10, 10)) as timer:
        assert not timer.is_over()
        manual_clock.advance(60)
        assert not timer.is_over()
        if goes_on:
            calls("project", dict)
        assert timer.is_over() != goes_on
