"""Master and worker. Messages may be reordered, but arrive once while both ends live.

`BatchScheduler` and `BatchExecutor` provide that on any network.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Sequence
from typing import Any, Self

from quorate.runtime.contract import (
    BaseCore,
    CoreInterface,
    LocalError,
    NodeSetup,
    Received,
    RemoteError,
    Send,
    switch_to_flawed,
)

from .lineage import StageGraph, Task
from .messages import (
    Assign,
    Attempt,
    Commit,
    Committed,
    FetchFailed,
    Finished,
    Lost,
    Outcome,
    Rename,
    Run,
)

MASTER = "master"


class BatchMaster(BaseCore[Send[Run | Commit]]):
    """Tracks the attempts of one job. Workers may join at any time, under new names."""

    interface = CoreInterface(messages=Run | Commit | Outcome, requests=Assign | Lost)

    def __init__(self, lineage: StageGraph, flaws: Iterable[str] = ()) -> None:
        switch_to_flawed(self, flaws)
        self.lineage = lineage
        self.in_progress: set[Attempt] = set()
        self.completed: dict[Task, Attempt] = {}
        self.authorised: dict[Task, Attempt] = {}
        self.lost: set[str] = set()

    @property
    def done(self) -> bool:
        """True once all results have their final names."""
        return not self.lineage.missing(self.completed)

    def suggest(self, worker: str, stragglers: Container[Task] | None = None) -> Assign | None:
        """Work for a free worker: an idle task, or else the first backup of a straggler.

        By default every running task counts as one.
        """
        missing = self.lineage.missing(self.completed)
        slow = [task for task in missing if stragglers is None or task in stragglers]
        for backup, tasks in ((False, missing), (True, slow)):
            for task in tasks:
                if len(self._attempts(task)) == backup and self._is_ready(task):
                    return Assign(task, worker, backup)
        return None

    def report(self) -> dict[str, Any]:
        """The progress of the job."""
        return {
            "done": self.done,
            "completed": len(self.completed),
            "running": len(self.in_progress),
        }

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Any]) -> tuple[Self, Sequence[object]]:
        return cls(setup.fill(StageGraph), setup.flaws), ()

    def _handle(self, event: object) -> tuple[Send[Run | Commit], ...]:
        match event:
            case Assign():
                return (self._launch(event),)
            case Lost(worker):
                self._give_up(worker)
            case Received(sender, Finished(attempt)) if sender == attempt.worker:
                return self._finish(attempt) if attempt in self.in_progress else ()
            case Received(sender, Committed(attempt)) if sender == attempt.worker:
                if attempt in self.in_progress:
                    self._confirm(attempt)
            case Received(sender, FetchFailed(attempt, source)) if sender == attempt.worker:
                self.in_progress.discard(attempt)
                self._give_up(source)
            case Received():
                raise RemoteError(f"not a worker's report of its own attempt: {event}")
            case _:
                raise LocalError(f"not an event of the master: {event}")
        return ()

    def _attempts(self, task: Task) -> list[Attempt]:
        return [one for one in self.in_progress if one.task == task]

    def _is_ready(self, task: Task) -> bool:
        inputs = all(one in self.completed for one in self.lineage.parents(task))
        return inputs and task not in self.completed

    def _launch(self, event: Assign) -> Send[Run]:
        task = event.task
        now = len(self.lost)
        if task not in self.lineage or not self._is_ready(task):
            raise LocalError(f"{task} is unknown, completed, or lacks an input")
        if event.worker in self.lost:
            raise LocalError(f"{event.worker} is lost")
        others = self._attempts(task)
        if bool(others) != event.backup:
            raise LocalError(f"{task} is {'in progress' if others else 'idle'}")
        number = max((one.number + 1 for one in others if one.round == now), default=0)
        attempt = Attempt(task, event.worker, now, number)
        self.in_progress.add(attempt)
        inputs = frozenset(self.completed[one] for one in self.lineage.parents(task))
        return Send(event.worker, Run(attempt, inputs, self._is_global(task)))

    def _finish(self, attempt: Attempt) -> tuple[Send[Commit], ...]:
        if not self.lineage.is_result(attempt.task):
            self._complete(attempt)
        elif self._may_commit(attempt):
            self.authorised[attempt.task] = attempt
            return (Send(attempt.worker, Commit(attempt)),)
        else:
            self.in_progress.remove(attempt)
        return ()

    def _confirm(self, attempt: Attempt) -> None:
        if self.authorised.get(attempt.task) != attempt:
            raise RemoteError(f"{attempt} committed without authorisation")
        self._complete(attempt)

    def _complete(self, attempt: Attempt) -> None:
        self.in_progress.remove(attempt)
        self.completed.setdefault(attempt.task, attempt)

    def _give_up(self, worker: str) -> None:
        self.lost.add(worker)
        self.in_progress = {one for one in self.in_progress if one.worker != worker}
        self.completed = {task: one for task, one in self.completed.items() if self._survives(one)}
        self.authorised = {task: one for task, one in self.authorised.items() if self._stands(one)}

    def _may_commit(self, attempt: Attempt) -> bool:
        return attempt.task not in self.authorised

    def _stands(self, attempt: Attempt) -> bool:
        return attempt.worker not in self.lost or attempt.task in self.completed

    def _survives(self, attempt: Attempt) -> bool:
        return attempt.worker not in self.lost or self._is_global(attempt.task)

    def _is_global(self, task: Task) -> bool:
        return self.lineage.is_result(task) or self._is_checkpointed(task)

    def _is_checkpointed(self, task: Task) -> bool:
        return not self.lineage.stages[task.stage].deterministic


class BatchWorker(BaseCore[object]):
    """Runs attempts, and publishes a complete file when the master says so.

    The driver answers `Run` with `Finished` or `FetchFailed`.
    """

    interface = CoreInterface(messages=Run | Commit | Outcome, requests=Finished | FetchFailed)

    def __init__(self, flaws: Iterable[str] = ()) -> None:
        switch_to_flawed(self, flaws)
        self.finished: set[Attempt] = set()

    def report(self) -> dict[str, Any]:
        """The number of finished attempts."""
        return {"finished": len(self.finished)}

    @classmethod
    def _open(cls, setup: NodeSetup, records: Sequence[Any]) -> tuple[Self, Sequence[object]]:
        return cls(setup.flaws), ()

    def _handle(self, event: object) -> tuple[object, ...]:
        match event:
            case Received(_, Run() as run):
                return (run,)
            case Received(_, Commit(attempt)) if attempt in self.finished:
                return self._publish(attempt)
            case Received():
                raise RemoteError(f"neither a task nor the commit of a finished one: {event}")
            case Finished(attempt):
                self.finished.add(attempt)
                return (Send(MASTER, event),)
            case FetchFailed():
                return (Send(MASTER, event),)
        raise LocalError(f"not an event of a worker: {event}")

    def _publish(self, attempt: Attempt) -> tuple[object, ...]:
        return Rename(attempt), Send(MASTER, Committed(attempt))
