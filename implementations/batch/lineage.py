"""The stages of a job, and the dependencies between their partitions."""

from __future__ import annotations

from collections.abc import Container
from dataclasses import dataclass

from quorate.runtime.contract import LocalError


@dataclass(frozen=True, order=True)
class Task:
    """One partition of one stage."""

    stage: int
    partition: int


@dataclass(frozen=True)
class JobStage:
    """A task reads its own partition of the `narrow` stages, and all of the `wide` ones."""

    partitions: int
    wide: tuple[int, ...] = ()
    narrow: tuple[int, ...] = ()
    deterministic: bool = True


@dataclass(frozen=True)
class StageGraph:
    """Stages in topological order. The last one is the result."""

    stages: tuple[JobStage, ...]

    def __post_init__(self) -> None:
        if not self.stages or any(stage.partitions < 1 for stage in self.stages):
            raise LocalError("a job needs a stage, and each stage a partition")
        for number, stage in enumerate(self.stages):
            if not all(0 <= one < number for one in stage.wide + stage.narrow):
                raise LocalError(f"stage {number} may depend on earlier stages only")
            if any(self.stages[one].partitions != stage.partitions for one in stage.narrow):
                raise LocalError(f"stage {number} needs as many partitions as its narrow parents")

    def __contains__(self, task: Task) -> bool:
        known = 0 <= task.stage < len(self.stages)
        return known and 0 <= task.partition < self.stages[task.stage].partitions

    def tasks(self, stage: int) -> list[Task]:
        """All tasks of a stage."""
        return [Task(stage, one) for one in range(self.stages[stage].partitions)]

    def is_result(self, task: Task) -> bool:
        """True for the tasks of the last stage."""
        return task.stage == len(self.stages) - 1

    def parents(self, task: Task) -> list[Task]:
        """The tasks whose output a task reads."""
        stage = self.stages[task.stage]
        wide = [parent for one in stage.wide for parent in self.tasks(one)]
        return wide + [Task(one, task.partition) for one in stage.narrow]

    def missing(self, completed: Container[Task]) -> list[Task]:
        """The tasks that the result still needs, in topological order."""
        found: list[Task] = []
        wanted = set(self.tasks(len(self.stages) - 1))
        for number, stage in reversed(list(enumerate(self.stages))):
            tasks = [one for one in self.tasks(number) if one in wanted and one not in completed]
            found = tasks + found
            wanted.update(Task(one, task.partition) for task in tasks for one in stage.narrow)
            if tasks:  # they all have the same wide parents
                wanted.update(self.parents(tasks[0]))
        return found
