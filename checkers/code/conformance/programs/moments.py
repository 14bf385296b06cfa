"""Finds the moment at which a program's timer works, by narrowing it down in several runs.

A wait that ends in that very moment has one firing, and its node still hears other steps.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Sequence
from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass, field

from quorate.harness.programs.clock import Span
from quorate.harness.programs.session import FAILURES, ProgramSession
from quorate.language.values.labels import Label

from ..runner.cases import OverlapCase

_PARTS = 16  # into which a span of time is cut
_FINEST = 0.001  # seconds
_MARGIN = 0.05  # seconds; the steps of some programs take a little of their clock's time


@dataclass
class TimerMoments:
    """`session_after` gives a session that has taken the way to a case, and then some steps."""

    session_after: Callable[[OverlapCase, Sequence[Label]], AbstractContextManager[ProgramSession]]
    background: Sequence[str]
    _known: dict[Hashable, float] = field(default_factory=dict)

    def delay(self, case: OverlapCase) -> float:
        """The seconds after which a timer works in a case, at once or after its other steps."""
        own = next((step.action for step in case.steps if step.action in self.background), None)
        if own is None:
            return 0
        others = [step for step in case.steps if step.action not in self.background]
        return self._after(case, own, []) or self._after(case, own, others) or _FINEST

    def lead(self, case: OverlapCase) -> float:
        """The seconds that can pass before a case, with its timer's work still to come."""
        own = next((step.action for step in case.steps if step.action in self.background), None)
        return max(round(self._after(case, own, []) - _MARGIN, 3), 0) if own else 0

    def _after(self, case: OverlapCase, own: str, steps: Sequence[Label]) -> float:
        key = case.states[0], case.labels, own, *steps
        if key not in self._known:
            self._known[key] = self._searched(case, own, steps)
        return self._known[key]

    def _searched(self, case: OverlapCase, own: str, steps: Sequence[Label]) -> float:
        """0 if the state never changes. A timer that is random ends the search early."""
        span: Span | None = None
        while span is None or round(span.after - span.before, 3) > _FINEST:
            finer = None
            with suppress(*FAILURES), self.session_after(case, steps) as session:
                finer = _narrowed(session, span) if span else session.await_change(own)
            if finer is None:
                break
            span = finer
        return span.after if span else 0


def _narrowed(session: ProgramSession, span: Span) -> Span | None:
    """The part of a span in which the state changes, if it does so there again."""
    stride = max(round((span.after - span.before) / _PARTS, 3), _FINEST)
    if span.before and session.advance(span.before):
        return None
    now = span.before
    while now < span.after:
        later = round(now + stride, 3)
        if session.advance(stride):
            return Span(now, later)
        now = later
    return None
