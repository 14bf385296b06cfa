"""Deterministic simulation of a cluster of sans-IO cores: any that an adapter describes.

`simulate` runs it in virtual time. One seeded scheduler picks events and faults, and a
`StepMonitor` judges each step. A failing schedule can be replayed without the seed, minimised by
`ScheduleShrinker`, and translated to the spec's terms by `observe`.
"""

from .faults import NO_FAULTS, Faults
from .observations import observe
from .projection import StepMonitor
from .schedules import FailingSchedule, ScheduleShrinker
from .session import LINEARIZABLE, RAISES, SETTLES, session_of, settles
from .simulator import SimulationResult, simulate
from .steps import Step

__all__ = [
    "LINEARIZABLE",
    "NO_FAULTS",
    "RAISES",
    "SETTLES",
    "FailingSchedule",
    "Faults",
    "SimulationResult",
    "ScheduleShrinker",
    "Step",
    "StepMonitor",
    "observe",
    "session_of",
    "settles",
    "simulate",
]
