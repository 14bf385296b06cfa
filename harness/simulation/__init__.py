"""Deterministic simulation of a cluster of sans-IO cores: any that an adapter describes.

`simulate` runs it in virtual time. One seeded scheduler picks events and faults, and a `Watch`
judges each step. A failing schedule can be replayed without the seed, minimised by `Shrinking`, and
translated to the spec's terms by `observe`.
"""

from .faults import NO_FAULTS, Faults
from .observations import observe
from .projection import Watch
from .schedules import Failure, Shrinking
from .session import LINEARIZABLE, RAISES, SETTLES, session_of, settles
from .simulator import Run, simulate
from .steps import Step

__all__ = [
    "LINEARIZABLE",
    "NO_FAULTS",
    "RAISES",
    "SETTLES",
    "Failure",
    "Faults",
    "Run",
    "Shrinking",
    "Step",
    "Watch",
    "observe",
    "session_of",
    "settles",
    "simulate",
]
