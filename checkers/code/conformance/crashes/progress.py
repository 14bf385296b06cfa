"""Tests that background work goes on after a crash inside a step.

Half a step may look like a whole one, and leave a row that the loop never picks up.
"""

from __future__ import annotations

from itertools import chain, repeat

from quorate.harness.adapter import waits_for_answer
from quorate.harness.event_loop.sessions import differs
from quorate.traces.partial_states import Named

from ...judge.timers import LEAPS_FOR_PROGRESS, OwedStep, TimeJudge
from ..runner.watching import CaseDriver

_FIRINGS = 1000  # before the clock leaps
_LOOKS = 50  # that follow the first firings. Later, one in so many has a look.


async def stalled_step(driver: CaseDriver, judge: TimeJudge, shown: Named) -> OwedStep | None:
    """Let time pass. Return a fair step that the code owes, if its state stays as `shown`."""
    loop = driver.loop
    leaps = (2.0**power for power in range(LEAPS_FOR_PROGRESS))
    for fired, leap in enumerate(chain(repeat(0.0, _FIRINGS), leaps)):
        await driver.pass_time(loop.scheduler.now + leap)
        is_last = not loop.deadlines()
        is_watched = is_last or leap or fired < _LOOKS or not fired % _LOOKS
        if is_watched and differs(shown, await driver.shown()):
            return None
        if is_last:
            break
    is_waiting = waits_for_answer(driver.session)
    return judge.owed(shown, has_timers=bool(loop.deadlines()), is_waiting=is_waiting)
