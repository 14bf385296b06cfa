"""Long runs, judged event by event: of implementations, and of specs too large to exhaust."""

from ...specs.stateful.long_runs import walk
from .behaviour import Followed, follow
from .counterexample import tightened
from .judge import Judge

__all__ = ["Followed", "Judge", "follow", "tightened", "walk"]
