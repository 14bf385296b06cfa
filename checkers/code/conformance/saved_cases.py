"""Chooses the search that repeats a saved crash, lost answer or overlap."""

from __future__ import annotations

from quorate.harness.adapter import AnyAdapter, assuming_threads
from quorate.harness.event_loop.schedule import LOST_ANSWER
from quorate.language.instance import Instance
from quorate.traces.trace import Trace

from ..interleaving import Interleaving
from .crashes.lost_answers import LostAnswerTester
from .crashes.search import CrashTester
from .overlaps.search import OverlapTester
from .result import DivergenceGroup
from .runner.scheduled import CaseRunner

__all__ = ["CrashTester", "OverlapTester", "repeated_case", "tester_of"]


def tester_of(
    trace: Trace, instance: Instance, adapter: AnyAdapter, flaws: tuple[str, ...]
) -> CaseRunner:
    """The tester that repeats a trace with `meta.overlap` on the scheduled loop."""
    if trace.meta.overlap is not None and trace.meta.overlap.fault == LOST_ANSWER:
        return LostAnswerTester(instance, adapter, flaws)
    has_fault = trace.meta.overlap is not None and trace.meta.overlap.fault
    return (CrashTester if has_fault else OverlapTester)(instance, adapter, flaws)


def repeated_case(
    instance: Instance, adapter: AnyAdapter, flaws: tuple[str, ...], trace: Trace
) -> tuple[Interleaving, DivergenceGroup | None]:
    """Run the case of such a trace. Raises ValueError if that is damaged."""
    assert trace.meta.overlap is not None
    with assuming_threads(is_on=trace.meta.overlap.threaded):
        return tester_of(trace, instance, adapter, flaws).repeated(trace)
