"""Lets time pass for background work that owes a fair step, and sees if it stays as it is.

After half a step, or in a larger instance, a loop may lack the row or the signal that it waits for.
"""

from __future__ import annotations

from collections.abc import Iterator

from quorate.harness.event_loop.sessions import SessionDriver, differs
from quorate.harness.lockstep.session_run import SessionRun
from quorate.traces.formatting import step_text
from quorate.traces.partial_states import Named

from ...judge.timers import LEAPS_FOR_PROGRESS, ROUNDS_FOR_PROGRESS, OwedStep

_LOOKS = 50  # that follow the first firings. Later, one in so many has a look.


def _firings() -> Iterator[tuple[float, bool]]:
    """Yield the seconds by which the clock leaps for each firing, and True if a look follows."""
    for fired in range(ROUNDS_FOR_PROGRESS):
        yield 0, fired < _LOOKS or not fired % _LOOKS
    for power in range(LEAPS_FOR_PROGRESS):
        yield 2**power, True


def stays(session: SessionRun, shown: Named) -> bool:
    """True if no timer changes the state that a session has `shown`."""
    now = 0.0
    for leap, is_watched in _firings():
        now, deadlines, _ = session.pass_time(now + leap)
        if not deadlines or (is_watched and differs(shown, session.project())):
            break
    return not differs(shown, session.project())


async def stays_on_loop(driver: SessionDriver, shown: Named) -> bool:
    """The same within the run of a case."""
    for leap, is_watched in _firings():
        await driver.pass_time(driver.loop.scheduler.now + leap)
        if not driver.loop.deadlines() or (is_watched and differs(shown, await driver.shown())):
            break
    return not differs(shown, await driver.shown())


def never_taken(owed: OwedStep) -> str:
    """The words for code that stays as it is."""
    return f"never takes {step_text(owed[0])}, which is fair and stays enabled"
