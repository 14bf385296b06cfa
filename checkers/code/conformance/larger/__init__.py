"""Beyond the bounds: random runs of code in instances with more nodes and higher bounds."""

from .search import RUNS, LargerFinding, LargerRuns, run_larger

__all__ = ["RUNS", "LargerFinding", "LargerRuns", "run_larger"]
