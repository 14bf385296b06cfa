"""Chooses the search that repeats a saved crash, lost answer or overlap."""

from __future__ import annotations

from quorate.harness.adapter import AnyAdapter
from quorate.harness.event_loop.schedule import LOST_ANSWER
from quorate.language.instance import Instance
from quorate.traces.trace import Trace

from .crashes.lost_answers import LostAnswerTester
from .crashes.search import CrashTester
from .overlaps.search import OverlapTester
from .runner.scheduled import CaseRunner

__all__ = ["CrashTester", "OverlapTester", "tester_of"]


def tester_of(
    trace: Trace, instance: Instance, adapter: AnyAdapter, flaws: tuple[str, ...]
) -> CaseRunner:
    """The tester that repeats a trace with `meta.overlap` on the scheduled loop."""
    if trace.meta.overlap is not None and trace.meta.overlap.fault == LOST_ANSWER:
        return LostAnswerTester(instance, adapter, flaws)
    has_fault = trace.meta.overlap is not None and trace.meta.overlap.fault
    return (CrashTester if has_fault else OverlapTester)(instance, adapter, flaws)
