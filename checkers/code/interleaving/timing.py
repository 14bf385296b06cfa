"""Tells a test that only assumes short delays from one that has met a race."""

from __future__ import annotations

import inspect
import sys
import traceback
from types import FrameType
from typing import Any

from quorate.harness.event_loop.loop import SimulatedLoop
from quorate.harness.event_loop.schedule import LATE, STALL, ScheduleDecision
from quorate.harness.event_loop.scheduler import SLACK
from quorate.harness.user_errors import is_foreign, place

_LONG = 1.0  # seconds of delays: tests give their leases and caches about so long to live
_KEY = 80  # bytes that are shown
_CLOCKS = {"time", "monotonic", "perf_counter", "current_time", "now", "utcnow"}


class TimingAssumptions:
    """Watches the timers that the test function itself sets: its sleeps and its time-outs."""

    def __init__(self, loop: SimulatedLoop, test: Any) -> None:
        self._scheduler = loop.scheduler
        self._note = loop.scheduler.note
        self._code = getattr(inspect.unwrap(test), "__code__", None)
        self._timers: list[tuple[float, str]] = []
        self._delays: list[tuple[float, float]] = []
        loop.on_timer = self._set
        loop.scheduler.note = self._decided

    def _set(self, when: float) -> None:
        callers = traceback.walk_stack(sys._getframe())
        frame, line = next((caller for caller in callers if _is_caller(caller[0])), (None, 0))
        if frame is not None and frame.f_code is self._code:
            self._timers.append((when, place(frame.f_code.co_filename, line)))

    def _decided(self, decision: ScheduleDecision, text: str) -> None:
        self._note(decision, text)
        self._delays.append((self._scheduler.now, self._scheduler.now + decision.seconds))

    def _is_within_a_delay(self, when: float) -> bool:
        return any(began - 2 * SLACK <= when <= ended + 2 * SLACK for began, ended in self._delays)

    def broken(self, error: BaseException | None) -> str:
        """The assumption that the delays so far have broken; empty if there is none, or a fault."""
        taken = [decision for decision, _ in self._scheduler.taken]
        if any(decision.kind not in (LATE, STALL) for decision in taken):
            return ""
        if not any(decision.seconds for decision in taken):
            return ""
        for when, line in self._timers:
            if self._is_within_a_delay(when):
                return f"a delay outlasts its own sleep or time-out ({line})"
        for when, key in self._scheduler.expiries:
            if self._is_within_a_delay(when):
                name = key[:_KEY].decode(errors="backslashreplace")
                return f"a delay outlasts the expiry of the key {name}"
        if sum(decision.seconds for decision in taken) >= _LONG:
            return "it needs delays of a second or more"
        if isinstance(error, TimeoutError):
            return "a delay outlasts a time-out"
        reads_clock = self._code is not None and not _CLOCKS.isdisjoint(self._code.co_names)
        return "it reads the clock" if reads_clock else ""


def _is_caller(frame: FrameType) -> bool:
    """False for the functions through which a timer is set."""
    is_anyio = frame.f_globals.get("__name__", "").startswith("anyio.")
    return is_foreign(frame.f_code.co_filename) and not is_anyio
