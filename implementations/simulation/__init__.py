"""Deterministic simulation of a cluster of sans-IO cores: any that an adapter describes.

`simulate` runs it in virtual time: one seeded scheduler decides what happens next and what goes
wrong, and whoever watches judges each step. What fails is a schedule that can be taken again
without the seed; `Shrinking` makes it small, `observe` says what it is in the spec's words.
"""

from .faults import NO_FAULTS, Faults
from .hosted import RAISES, SETTLES, session_of, settles
from .observing import observe
from .replaying import Failure, Shrinking
from .shown import Watch
from .steps import Step
from .world import Run, simulate

__all__ = [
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
