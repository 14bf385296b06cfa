"""Divides the time of a campaign among its parts, and tells how far it has come.

A part has up to two turns. In the first, it pauses once it has used a share of its time, so that
all stages begin early. In the second, it goes on where it paused. A final part has one turn after
all those, and they leave time for it.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass

from quorate.support.limits import NO_DEADLINE, Deadline

from ..stages import progress_line
from .campaign_plan import Part

FIRST_SHARE = 1 / 3
"""The fraction of its time after which a part pauses in its first turn."""

Steps = Iterator[bool]
"""Does the work of a part, and yields to pause: True if it has come upon a failure."""


@dataclass(eq=False)
class Task:
    """A part under way. `fraction` is roughly how much of it is done.

    Unless its stage `is_selected`, it only prepares the others, and is no part of the progress.
    """

    part: Part
    steps: Steps
    is_selected: bool = True
    is_done: bool = False
    has_failure: bool = False
    fraction: float = 0.0


class Turns:
    """The `tasks` of a campaign, and the time of the one whose turn it is.

    1. The `deadline` ends work, and so may lose some. Time that is not used goes to later turns.
    2. Work that can be resumed pauses after the `share` of its time. That is 1 in a last turn.
    """

    def __init__(self, whole: Deadline, tasks: list[Task], say: Callable[[str], None]) -> None:
        self.tasks = tasks
        self.current = tasks[0]
        self.deadline = whole
        self.share = 1.0
        self._whole = whole
        self._say = say
        self._usual = whole.remaining / _weight(tasks)  # for each weight; half if others overrun

    @property
    def unfinished(self) -> list[Task]:
        """The tasks that have paused or not begun, in order, without the final ones."""
        return [task for task in self.tasks if not (task.is_done or task.part.is_final)]

    @property
    def final(self) -> list[Task]:
        """The final tasks that have not run."""
        return [task for task in self.tasks if task.part.is_final and not task.is_done]

    @property
    def spare(self) -> Deadline:
        """The end of the time that the final tasks do not need."""
        kept = self._usual * _weight(self.final) if self._whole.seconds else 0
        return Deadline(self._whole.remaining - kept)

    def take(self, task: Task, later: Sequence[Task], *, may_pause: bool) -> None:
        """Give a task its turn, and leave time for the `later` and the final ones."""
        each = self._whole.remaining / _weight({task, *later, *self.final})
        self.current = task
        self.deadline = Deadline(task.part.weight * max(each, self._usual / 2))
        is_alone = self.unfinished == [task]
        self.share = FIRST_SHARE if may_pause and self._whole.seconds and not is_alone else 1.0
        self.tell()
        try:
            task.has_failure = next(task.steps)
        except StopIteration:
            task.is_done = True

    def pause(self, deadline: Deadline) -> Deadline:
        """The time at which work with a deadline pauses."""
        return Deadline(deadline.remaining * self.share) if self.share < 1 else NO_DEADLINE

    def tell(self, detail: str = "") -> None:
        """Report the stage, the share of the campaign that is done, and the time that is left."""
        if not self.current.is_selected:
            return
        tasks = [task for task in self.tasks if task.is_selected]
        left = sum(task.part.weight * (1 - task.fraction) for task in tasks if not task.is_done)
        stage = self.current.part.work.stage.value
        self._say(progress_line(stage, 1 - left / _weight(tasks), self._whole, detail))


def _weight(tasks: Collection[Task]) -> float:
    return sum(task.part.weight for task in tasks)
