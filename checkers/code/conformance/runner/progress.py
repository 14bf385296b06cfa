"""Lets time pass for background work that owes a fair step, and sees if it stays as it is.

After a crash, after an overlap or in a larger instance, a loop may lack the row or the signal that
it waits for.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterator
from typing import Protocol

from quorate.harness.adapter import waits_for_answer
from quorate.harness.event_loop.schedule import duration
from quorate.harness.event_loop.sessions import SessionDriver, differs
from quorate.harness.lockstep.steps import Firing
from quorate.harness.outside import note_omission
from quorate.language.values.labels import Label
from quorate.support.omissions import OmissionKind
from quorate.traces.differences import FieldDiff, state_differences
from quorate.traces.formatting import step_text
from quorate.traces.partial_states import Named

from ...judge import Judgement
from ...judge.timers import LEAPS_FOR_PROGRESS, ROUNDS_FOR_PROGRESS, OwedStep, TimeJudge
from .watching import CaseDriver

_LOOKS = 50  # that follow the first firings. Later, one in so many has a look.


def _firings() -> Iterator[tuple[float, bool]]:
    """Yield the seconds by which the clock leaps for each firing, and True if a look follows."""
    for fired in range(ROUNDS_FOR_PROGRESS):
        yield 0, fired < _LOOKS or not fired % _LOOKS
    for power in range(LEAPS_FOR_PROGRESS):
        yield 2**power, True


class TimedSession(Protocol):
    """A session whose timers fire on request."""

    def pass_time(self, leap_to: float, /) -> Firing:
        """See `SessionRun`."""

    def project(self) -> Named:
        """See `SessionRun`."""


def stays(session: TimedSession, shown: Named, owed: OwedStep) -> bool:
    """True if no timer changes the state that a session has `shown`. In doubt, that is noted."""
    last = Firing()
    for leap, is_watched in _firings():
        last = session.pass_time(last.now + leap)
        if not last.deadlines or (is_watched and differs(shown, session.project())):
            break
    if differs(shown, session.project()):
        return False
    if last.is_cut_short:
        subject = f"the code's timers may never take {owed[0].action}, which is fair"
        note_omission(OmissionKind.UNDECIDED_STEP.of(subject))
    return not last.is_cut_short


def too_slow(last: Firing) -> str:
    """The words for a wait that was cut short."""
    return f"in {duration(last.now)} of its clock; a fast timer has kept more from being simulated"


async def _stays_on_loop(driver: SessionDriver, shown: Named) -> bool:
    """The same within the run of a case."""
    for leap, is_watched in _firings():
        await driver.pass_time(driver.loop.scheduler.now + leap)
        if not driver.loop.deadlines() or (is_watched and differs(shown, await driver.shown())):
            break
    return not differs(shown, await driver.shown())


async def makes_progress(
    driver: CaseDriver,
    judge: TimeJudge,
    judgement: Judgement,
    shown: Named,
    let_run: Callable[[Label], Awaitable[Named | None]],
    fail: Callable[[str, tuple[FieldDiff, ...]], None],
) -> bool:
    """Demand the fair steps of background work, in a state that has been judged.

    `let_run` asks for such a step, and returns the next state if the spec explains it. The result
    is False if the run cannot go on.
    """
    if not judge.begin_in(*judgement.ends):
        return True
    if not (due := [label for label in judge.due if label.action in driver.background]):
        return True
    if (after := await let_run(due[0])) is None:
        return False
    if differs(shown, after):
        return True
    judge.expect_progress()
    owed = judge.owed(shown, has_timers=True, is_waiting=waits_for_answer(driver.session))
    if owed is None:
        return True
    if await _stays_on_loop(driver, shown):
        fail(never_taken(owed), state_differences(owed[1], shown))
    driver.monitor.is_real = False  # No step of the spec stands for that time.
    return False


def never_taken(owed: OwedStep) -> str:
    """The words for code that stays as it is."""
    return f"never takes {step_text(owed[0])}, which is fair and stays enabled"
