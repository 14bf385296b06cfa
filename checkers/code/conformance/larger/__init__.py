"""Beyond the bounds: random runs of code in instances with more nodes and higher bounds."""

from .search import RUNS, AgreedRuns, LargerFinding, LargerRuns, run_larger

__all__ = ["RUNS", "AgreedRuns", "LargerFinding", "LargerRuns", "run_larger"]
