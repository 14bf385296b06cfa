"""A batch scheduler, there to be checked and read: see models/batch/README.md."""

from . import flaws as flaws
from .core import BatchMaster, BatchWorker
from .executor import BatchExecutor
from .lineage import JobStage, StageGraph, Task
from .scheduler import BatchScheduler, WaitTimes

__all__ = [
    "BatchExecutor",
    "StageGraph",
    "BatchMaster",
    "WaitTimes",
    "BatchScheduler",
    "JobStage",
    "Task",
    "BatchWorker",
]
