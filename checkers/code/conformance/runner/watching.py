"""Shows the judge those states of a case's session that are in no history."""

from __future__ import annotations

import mmap
from collections.abc import Collection

from quorate.harness.event_loop.loop import SimulatedLoop
from quorate.harness.event_loop.sessions import SessionDriver, differs
from quorate.harness.outside import note_broken
from quorate.traces.partial_states import Named

from ...judge import Judge
from .cases import OverlappingStep

_WAYS = 1 << 16  # that are remembered


def way_table() -> memoryview:
    """An empty table for the hashes of the ways on which code has agreed. Workers share it."""
    return memoryview(mmap.mmap(-1, 8 * _WAYS)).cast("q")


class CaseDriver(SessionDriver):
    """The driver of a case. A look at the state can move later events if it `has_taken_time`.

    So a run whose schedule may be saved has no table of `agreed` ways, and looks at no way.
    """

    def __init__(self, loop: SimulatedLoop, judge: Judge, agreed: memoryview | None) -> None:
        super().__init__(loop)
        self.has_taken_time = False
        self._judge = judge
        self._agreed = agreed
        self._way = 0
        self._has_differed = False

    async def follow(self, step: OverlappingStep) -> None:
        """Look after one more step of the session's way, unless that way has agreed before."""
        if self._agreed is None:
            return
        self._way = way = hash((self._way, step.label, *step.after.values()))
        if self._agreed[way % _WAYS] != way:
            await self.look(step)
            if not self._has_differed:
                self._agreed[way % _WAYS] = way

    async def look(
        self,
        step: OverlappingStep,
        *,
        is_alone: bool = True,
        lagging: Collection[str] = (),
        is_refused: bool = False,
    ) -> None:
        """Have the claims judged after a step. Those about steps count only if it `is_alone`."""
        began = self.loop.scheduler.now
        self._has_differed |= not is_alone
        try:
            shown = dict(await self.shown())
        except Exception:  # noqa: BLE001 - the adapter need not expect a look here
            shown = {}
        self.has_taken_time |= self.loop.scheduler.now > began
        shown = {name: value for name, value in shown.items() if name not in lagging}
        if not is_refused or differs(step.before, shown):
            self.judge(step, shown)

    def judge(self, step: OverlappingStep, shown: Named) -> None:
        """Note the claims that are false in the state which is shown after a step."""
        if differs(step.after, shown):
            expected = [step.after] if self._has_differed else [step.before, step.after]
            note_broken(self._judge.broken(expected, shown), step.label.action)
            self._has_differed = True
