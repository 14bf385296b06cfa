"""Shows the judge every step of a case's session, and the states after them."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Coroutine, Iterable
from functools import reduce
from typing import Any

from quorate.harness.event_loop.loop import SimulatedLoop
from quorate.harness.event_loop.sessions import SessionDriver, differs
from quorate.harness.system.keys import current_key
from quorate.support.system import shared_memory
from quorate.traces.partial_states import Named

from ...judge.monitor import SessionMonitor
from .cases import OverlappingStep

_WAYS = 1 << 16  # that are remembered


def way_table() -> memoryview:
    """An empty table for the hashes of the ways on which code has agreed. Workers share it."""
    return memoryview(shared_memory(8 * _WAYS)).cast("q")


def has_agreed(table: memoryview, steps: Iterable[OverlappingStep]) -> bool:
    """True if a table has a way."""
    way = reduce(_longer, steps, 0)
    return table[way % _WAYS] == way


def _longer(way: int, step: OverlappingStep) -> int:
    return hash((way, step.label, *step.after.values()))


class CaseDriver(SessionDriver):
    """The driver of a case. A look at the state can move later events if it `has_taken_time`.

    So a run whose schedule may be saved has no table of `agreed` ways. Another run of its case
    looks at its way.
    """

    def __init__(
        self, loop: SimulatedLoop, monitor: SessionMonitor, agreed: memoryview | None
    ) -> None:
        super().__init__(loop)
        self.monitor = monitor
        self.has_taken_time = False
        self.is_on_way = True
        self._agreed = agreed
        self._way = 0
        self._has_differed = False

    @property
    def may_look(self) -> bool:
        """False if the run's schedule may be saved."""
        return self._agreed is not None

    def call(self, method: str, *args: Any) -> Coroutine[Any, Any, Any]:
        """The monitor hears of every step, whoever takes it, unless it is of a second key."""
        if method == "apply" and not current_key():
            label, _, after = args
            self.monitor.begin(label.action, dict(after))
        return super().call(method, *args)

    async def follow(self, step: OverlappingStep) -> None:
        """Look after one more step of the session's way, unless that way has agreed before.

        Code with background work is compared by whoever leads it, wherever it rests.
        """
        self._way = way = _longer(self._way, step)
        is_compared = self.background and self.is_on_way
        if is_compared or self._agreed is None or self._agreed[way % _WAYS] == way:
            self.monitor.accept(step.after)
            return
        shown = await self.look(step)
        self._has_differed |= shown is None or differs(step.after, shown)
        if not self._has_differed:
            self._agreed[way % _WAYS] = way

    async def look(self, step: OverlappingStep) -> Named | None:
        """Have the claims judged after a step. Return the state, if the adapter shows one."""
        if (shown := await self._shown_if_any()) is not None:
            self.monitor.see_step(step.before, step.after, shown)
        return shown

    async def concluded(self, work: Callable[[CaseDriver], Awaitable[object]]) -> None:
        """Do the work of a case. The steps that it leaves unseen are then judged, or else named."""
        await work(self)
        is_open = self.monitor.unseen and self.monitor.is_real and not self.loop.scheduler.ending
        if is_open and (shown := await self._shown_if_any()) is not None:
            self.monitor.see_end(shown)
        self.monitor.give_up()

    async def _shown_if_any(self) -> Named | None:
        began = self.loop.scheduler.now
        try:
            return dict(await self.shown())
        except Exception:  # noqa: BLE001 - the adapter need not expect a look here
            return None
        finally:
            self.has_taken_time |= self.loop.scheduler.now > began
