"""Decides if code has the mistake of a counterexample.

The step that counts is the first at which the flawed and the correct design differ in something
that the adapter shows. `readings` says what the replay of the flawed trace has shown there. To
leave that trace clears nothing, so `whole_trace` walks the code through all of it in the correct
design. `table` gives the finding for a reading and a walk, and `tester` applies it to each flaw.

With several flaws, the code has the mistake if it shows any that the violation needs. A deadlock or
a lasso may have no step at which the designs differ. The trace is then continued with the correct
design's way out, and code that stays stuck has the mistake. A loop is taken only a few times, so
code that would leave it later is blamed too.
"""

from .readings import STUCK
from .tester import FlawTester, lacks

__all__ = ["STUCK", "FlawTester", "lacks"]
