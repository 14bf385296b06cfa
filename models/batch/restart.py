"""A master that fails and comes back with its tables, as MapReduce 3.3 suggests.

It logs each change before it sends anything, so a crash loses nothing. A report for a master that
is down stays in `network`: the code gets that by asking again.
"""

from __future__ import annotations

from ...language import Node, crash, require, restart, weak_fairness, witness
from .messages import Commit, Message, Run, Task
from .spec import Batch


class RestartingBatch(Batch):
    """The master crashes any number of times. Workers go on meanwhile."""

    master_up: bool = True  # the master is running

    @crash
    def crash_master(self) -> None:
        """The master stops."""
        require(self.master_up)
        self.master_up = False

    @restart
    def restart_master(self) -> None:
        """The master rebuilds its tables from its log."""
        require(not self.master_up)
        self.master_up = True

    def launch(self, task: Task, worker: Node) -> None:
        """Only a running master starts attempts."""
        require(self.master_up)
        super().launch(task, worker)

    def receive(self, message: Message) -> None:
        """Only a running master takes reports."""
        require(self.master_up or isinstance(message, Run | Commit))
        super().receive(message)

    def give_up(self, worker: Node) -> None:
        """Only a running master notices failures."""
        require(self.master_up)
        super().give_up(worker)

    master_returns = weak_fairness(restart_master)

    # The promises are in invariants/batch.py.

    @witness
    def commit_unheard(self) -> bool:
        """A file has its final name, and the master is down without knowing that."""
        return not self.master_up and any(task not in self.completed for task in self.output)
