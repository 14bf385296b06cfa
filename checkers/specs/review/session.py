"""Runs the steps of a review in one other process, and shares the time among its parts."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass
from typing import Any, Concatenate, ParamSpec, TypeVar, cast

from quorate.support.limits import Deadline, Limit, LimitReached, Stop
from quorate.support.processes import ForkedWorker, ProcessDied, ProcessPool

from ..explorer.jit.native import NativeCompileError
from .inputs import ReviewedInstance, ReviewedModel
from .reviewer import InstanceReviewer, UnmutatedSpecCheck
from .violations import CheckBudget

P = ParamSpec("P")
R = TypeVar("R")

NO_TIME = Stop("there was no time to check the instance")

_SHARE = 1 / 3
"""The part of the whole time that one step may take."""
_GRACE = 5.0
"""Seconds after its own limit at which a step is ended by force: compiling ignores the clock."""


@dataclass(frozen=True)
class ReviewTask:
    """A part of a review, which yields between steps.

    It counts as having had `delay` seconds already. Its share of the time is `weight()`.
    """

    name: str
    steps: Iterator[None]
    delay: float = 0.0
    weight: Callable[[], float] = lambda: 1.0


class ReviewScheduler:
    """The process that does the work, and the clock."""

    def __init__(self, subject: ReviewedModel, seconds: float, workers: int) -> None:
        self.subject = subject
        self._deadline = Deadline(seconds)
        self._step = seconds * _SHARE
        self._workers = workers
        self._used = 0.0  # processor time, so that the order is the same on a busy machine
        self._benches = {case.name: InstanceReviewer(subject, case) for case in subject.cases}
        self._assistant = ForkedWorker(ProcessPool(reuse=True), self._work)

    def _work(self, task: tuple[Callable[..., Any], str, Any, Any]) -> tuple[Any, float]:
        step, name, args, kwargs = task
        answer = None
        begun = time.process_time()
        with suppress(LimitReached, NativeCompileError, MemoryError):
            answer = step(self._benches[name], *args, **kwargs)
        return answer, time.process_time() - begun

    def baseline(self, case: ReviewedInstance) -> UnmutatedSpecCheck:
        """Check an instance as it is."""
        found = self.ask(InstanceReviewer.baseline, case, self.effort())
        found = found or UnmutatedSpecCheck(reason="the check of the instance has reached a limit")
        self._benches[case.name].base = found
        return found

    def effort(self, states: int = 1 << 40) -> CheckBudget:
        """The limits of a search that begins now."""
        return CheckBudget(states, self._deadline.within(self._step), self._workers)

    def ask(
        self,
        step: Callable[Concatenate[InstanceReviewer, P], R],
        case: ReviewedInstance,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> R | None:
        """Take a step on an instance; None if a limit has ended it."""
        return self.ask_within(self._step + _GRACE, step, case, *args, **kwargs)

    def ask_within(
        self,
        seconds: float,
        step: Callable[Concatenate[InstanceReviewer, P], R],
        case: ReviewedInstance,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> R | None:
        """Take a step, and end it by force after some seconds."""
        seconds = min(self._deadline.check() or math.inf, seconds)
        try:
            answer, used = self._assistant.do((step, case.name, args, kwargs), seconds).result()
        except (LimitReached, ProcessDied):
            answer = None
            used = seconds
        self._used += used
        return cast("R | None", answer)

    def run(self, parts: Sequence[ReviewTask], progress: Callable[[str], None]) -> None:
        """Advance the part that is furthest below its share, until all are done or time is up."""
        spent = {part: part.delay for part in parts}
        with closing(self._assistant), Limit.TIME.suppressed():
            while spent and not self._deadline.is_over:
                part = min(spent, key=lambda one: spent[one] / one.weight())
                begun = self._used + time.process_time()
                progress(f"reviewing {part.name}; {len(spent)} of {len(parts)} parts to go")
                is_done = next(part.steps, StopIteration) is not None
                spent[part] += self._used + time.process_time() - begun
                if is_done:
                    del spent[part]
