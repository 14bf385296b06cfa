"""Things that happen within a step, on the scheduled loop, with the spec as the oracle.

`sampling` picks `cases` in the `states` of a graph or of runs, and `probing` runs a step alone to
find its awaits. `running` lets other steps begin there, and `judging` asks if some order of the
spec's steps explains the result. `crashes` has `trials` crash a node or cancel a request there, and
`atomicity` asks if the step has happened wholly or not at all. `runner` has what both share.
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
