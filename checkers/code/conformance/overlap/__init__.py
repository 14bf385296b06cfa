"""Things that happen within a step, on the scheduled loop. Each run yields a history for the judge.

`sampling` picks `cases` in the `states` of a graph or of runs. `running` searches for races, and
`lanes` runs the steps of one. `crashes` has `trials` crash a host or cancel a request at one of the
`points` of a step. `lost_answers` breaks a connection after a commit. `runner` has what all share.

On a real server, `priorities` orders the trials, and `contention` tells if a step has given way.

A step first runs alone, to find its points: in `declared` if the adapter declares its hosts. For
other adapters, `probing`, `writes` and `power_loss` infer the node. That inference is a fallback
and gets no more rules.
"""

from __future__ import annotations

from quorate.harness.adapter import AnyAdapter
from quorate.harness.event_loop.schedule import LOST_ANSWER
from quorate.language.instance import Instance
from quorate.traces.trace import Trace

from .crashes import CrashTester
from .lost_answers import LostAnswerTester
from .runner import CaseRunner
from .running import OverlapTester

__all__ = ["CrashTester", "OverlapTester", "tester_of"]


def tester_of(
    trace: Trace, instance: Instance, adapter: AnyAdapter, flaws: tuple[str, ...]
) -> CaseRunner:
    """The tester that repeats a trace with `meta.overlap`."""
    if trace.meta.overlap is not None and trace.meta.overlap.fault == LOST_ANSWER:
        return LostAnswerTester(instance, adapter, flaws)
    has_fault = trace.meta.overlap is not None and trace.meta.overlap.fault
    return (CrashTester if has_fault else OverlapTester)(instance, adapter, flaws)
