"""A batch scheduler, there to be checked and read: see models/batch/README.md."""

from . import flaws as flaws
from .core import Master, Worker
from .executor import Executor
from .lineage import Lineage, Stage, Task
from .scheduler import Scheduler, WaitTimes

__all__ = ["Executor", "Lineage", "Master", "WaitTimes", "Scheduler", "Stage", "Task", "Worker"]
