"""Things that happen within a step, on the scheduled loop. Each run yields a history for the judge.

`sampling` picks `cases` in the `states` of a graph or of runs. `running` searches for races, and
`lanes` runs the steps of one. `crashes` has `trials` crash a host or cancel a request at one of the
`points` of a step. `runner` has what both share.

A step first runs alone, to find its points: in `declared` if the adapter declares its hosts. For
other adapters, `probing`, `writes` and `power_loss` infer the node. That inference is a fallback
and gets no more rules.
"""

from __future__ import annotations

from .....harness.adapter import AnyAdapter
from .....language.instance import Instance
from .....traces.trace import Trace
from .crashes import CrashTester
from .runner import CaseRunner
from .running import OverlapTester

__all__ = ["CrashTester", "OverlapTester", "tester_of"]


def tester_of(
    trace: Trace, instance: Instance, adapter: AnyAdapter, flaws: tuple[str, ...]
) -> CaseRunner:
    """The tester that repeats a trace with `meta.overlap`."""
    has_fault = trace.meta.overlap is not None and trace.meta.overlap.fault
    return (CrashTester if has_fault else OverlapTester)(instance, adapter, flaws)
