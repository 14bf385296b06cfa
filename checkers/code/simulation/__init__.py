"""Long runs, judged event by event: of implementations, and of specs too large to exhaust."""

from ...specs.stateful.long_runs import walk
from .behaviour import MatchedSpecRun, follow
from .counterexample import tightened
from .judge import InvariantMonitor

__all__ = ["MatchedSpecRun", "InvariantMonitor", "follow", "tightened", "walk"]
