"""`--engine simulate` on a spec alone: the random search of `stateful`, with long uniform runs."""

from __future__ import annotations

import sys
from collections.abc import Iterator, Sequence
from dataclasses import replace

from quorate.language.instance import Instance
from quorate.language.ir.bounds import bounds
from quorate.support.limits import Limit, kind_of
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.plurals import counted

from ...result import CheckResult, PropertyVerdict, Violation
from ..capacity import retries_with_capacity
from ..explorer.compiled import names_of, restricted_to
from ..second_opinion.entry_points import entry_point
from .search import RandomSearch, RandomSearchLimits
from .stepper import BOUNDS, WITNESSES, PropertyHit
from .walk import RandomWalk

ENGINE = "simulate"

# The default length of a walk, and the default time for all walks.
STEPS = 1000
SECONDS = 10.0

AGAIN = 100_000
"""Steps spent looking for a shorter walk to the same violation."""


@entry_point
@retries_with_capacity(ENGINE)
def walk(
    instance: Instance,
    *,
    properties: Sequence[str] | None = None,
    seed: int = 0,
    max_depth: int | None = None,
    time_limit: float | None = None,
) -> CheckResult:
    """Take random walks of up to `max_depth` steps, checking each state and step.

    Finding nothing is inconclusive. If only witnesses are asked for, the search ends when all are
    reached. Refinements are not checked. Raises UsageError for an unknown property.
    """
    budget = RandomSearchLimits(sys.maxsize, (max_depth or STEPS) + 1, time_limit or SECONDS, seed)
    return _LongRandomWalks(instance, properties, budget).run()


class _LongRandomWalks(RandomSearch):
    """Trades guidance for speed: no abstract states, and one expansion per step."""

    engine = ENGINE
    uncounted = 1
    _is_cut_short = False

    def __init__(
        self, instance: Instance, names: Sequence[str] | None, budget: RandomSearchLimits
    ) -> None:
        asked = restricted_to(instance.ir, names)
        super().__init__(instance, names_of(asked.properties, ()), (), budget, None, None)
        self._asked = names_of(asked.properties, asked.refinements)
        self._found_after: float | None = None

    def _draw(self) -> RandomWalk:
        drawn = self._begin()
        try:
            self._extend(drawn, self.walker.length)
        finally:  # an interrupted walk counts too
            self.coverage.count(drawn)
        return drawn

    def _begin(self) -> RandomWalk:
        starts = self.stepper.initial
        return self.walker.begin(starts[int(self.chance.random() * len(starts))])

    def _extend(self, drawn: RandomWalk, length: int) -> None:
        while self.walker.extend(drawn, self.chance, min(length, len(drawn.states) + STEPS)):
            if len(drawn.states) == length or self.deadline.is_over:
                return

    def _violation(self, walk: RandomWalk, finding: PropertyHit) -> Violation:
        """Look for a shorter walk first: deleting steps takes time quadratic in the length."""
        self.findings.require_capacity(walk, finding)
        self._found_after = self.deadline.elapsed
        left = AGAIN
        while len(walk.states) > 2 and left > 0 and not self.deadline.is_over:
            self._extend(again := self._begin(), len(walk.states) - 1)
            left -= len(again.states)
            if again.finding == finding:
                walk = again
        self._is_cut_short = len(walk.states) > 2 and left > 0
        report = self.findings.confirmed if finding.kind == BOUNDS else self.findings.violated
        return report(walk, finding)

    def _verdicts(self) -> dict[str, PropertyVerdict]:
        return dict.fromkeys(self._asked, PropertyVerdict.INCONCLUSIVE) | super()._verdicts()

    def _unanswered(self) -> list[str]:
        checked = {item.name for item in self.ir.properties if item.kind not in WITNESSES}
        checked.update(self.claims, (witness.name for witness in self.witnesses))
        return [name for name in self._asked if name not in checked]

    def _omissions(self) -> Iterator[Omission]:
        yield from OmissionKind.UNJUDGED_PROPERTY.each(self._unanswered())
        if self._is_cut_short:
            yield OmissionKind.STOPPED.of("shorter walks to the violation, for lack of time")
        yield OmissionKind.SAMPLE.of("states that no random walk came to")
        yield from OmissionKind.BOUND.each(bounds(self.ir))

    def _explained(self, reason: str) -> str:
        if kind_of(reason) in (Limit.NO_START, Limit.INTERRUPT):
            return reason
        if self._asked and self._unanswered() == list(self._asked):
            return f"random walks do not show {', '.join(self._asked)}"
        steps = counted(self.coverage.steps, "step")
        return f"nothing found in {steps} of {counted(self.coverage.runs, 'random walk')}"

    def _result(self, stop: str) -> CheckResult:
        result = super()._result(stop)
        depth = sum(len(one.trace) for one in self.violations if one.trace is not None)
        seconds = self._found_after or result.seconds
        sample = result.random_runs
        random_runs = replace(
            sample, events=self.coverage.steps, reach=None, long_walks=sample.reach
        )
        return replace(result, depth=depth, seconds=seconds, random_runs=random_runs)
