"""Decides if code has the mistake of a counterexample.

The step that counts is the first at which the flawed and the correct design differ in something
that the adapter shows. `readings` says what the replay of the flawed trace has shown there. To
leave that trace clears nothing, so `whole_trace` walks the code through all of it in the correct
design. `table` gives the finding for a reading and a walk, and `tester` applies it to each flaw.
"""

from .readings import STUCK
from .tester import FlawTester, lacks

__all__ = ["STUCK", "FlawTester", "lacks"]
