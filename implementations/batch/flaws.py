"""The mistakes of models/batch/flaws.py, in the cores."""

from __future__ import annotations

from dataclasses import dataclass, replace

from quorate.runtime.contract import FlawedVariant, Received, Send

from .core import BatchMaster, BatchWorker
from .executor import BatchExecutor
from .lineage import Task
from .messages import Attempt, Commit, Message


@dataclass(frozen=True)
class Truncate:
    """Effect: open the final file for writing."""

    attempt: Attempt


class FlawedMaster(BatchMaster, FlawedVariant, of=BatchMaster):
    """A master with mistakes in committing and in recovery."""

    def _may_commit(self, attempt: Attempt) -> bool:
        if self.has("every_attempt_commits") or super()._may_commit(attempt):
            return True
        same = self.authorised[attempt.task].number == attempt.number
        return self.has("commit_authorised_by_attempt_no") and same

    def _confirm(self, attempt: Attempt) -> None:
        if self._may_commit(attempt):
            self._complete(attempt)
        else:
            super()._confirm(attempt)

    def _survives(self, attempt: Attempt) -> bool:
        return self.has("completed_map_not_reexecuted") or super()._survives(attempt)

    def _is_checkpointed(self, task: Task) -> bool:
        return not self.has("reduce_mixes_attempts") and super()._is_checkpointed(task)

    def _stands(self, attempt: Attempt) -> bool:
        return self.has("committer_crash_keeps_authorisation") or super()._stands(attempt)


class FlawedWorker(BatchWorker, FlawedVariant, of=BatchWorker):
    """A worker that writes the final file in place."""

    _opened: frozenset[Attempt] = frozenset()

    def _publish(self, attempt: Attempt) -> tuple[object, ...]:
        if self.has("non_atomic_final_write") and attempt not in self._opened:
            self._opened |= {attempt}
            return Truncate(attempt), Send(attempt.worker, Commit(attempt))
        return super()._publish(attempt)


class FlawedExecutor(BatchExecutor, FlawedVariant, of=BatchExecutor):
    """Lets a flawed worker tell itself to go on writing."""

    interface = replace(BatchExecutor.interface, messages=Message | Commit)

    def _handle(self, event: object) -> list[object]:
        match event:
            case Received(_, Commit(attempt)) if attempt in self._running:
                return self._numbered(self.worker.handle(event))
        return super()._handle(event)
