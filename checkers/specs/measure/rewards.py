"""Long-run figures as ratios of rewards, for the solver and the simulation alike."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass

from .figures import MarkovQuery, MetricValue, method_of
from .solving.elimination import Flags, Floats
from .solving.process import RewardStructure
from .units import YEAR


def holds(question: MarkovQuery, condition: str, truth: Flags) -> Flags:
    """The value of a condition, from a column of values for each method."""
    column = truth[:, question.methods.index(method_of(condition))]
    return ~column if condition.startswith("not ") else column


@dataclass(frozen=True)
class RewardInputs:
    """Nodes, and edges with the values of the methods `before` and `after` them.

    `failures` are the edges on which an outage begins; `amounts` has the number of `mean` in nodes.
    """

    question: MarkovQuery
    counters: Sequence[str]
    timed: Flags
    truth: Flags
    before: Flags
    after: Flags
    costs: Callable[[int], Floats]
    failures: Flags
    amounts: Floats

    def time(self, condition: str, value: bool) -> RewardStructure:
        """The time in which a condition has a value."""
        return RewardStructure(self.timed & (holds(self.question, condition, self.truth) == value))

    def turns(self, condition: str, value: bool) -> Flags:
        """The edges on which a condition takes a value."""
        before, after = (holds(self.question, condition, one) for one in (self.before, self.after))
        return ~before & after if value else before & ~after

    def ratios(self) -> Iterator[tuple[str, RewardStructure, RewardStructure]]:
        """The name, numerator and denominator of each figure."""
        question = self.question
        time = RewardStructure(self.timed)
        if question.share:
            yield "share", self.time(question.share, True), time
            yield "unavailability", self.time(question.share, False), time
        if question.recovery:
            failures = RewardStructure(edges=self.failures)
            yield "recovery_mean", self.time(question.recovery, False), failures
            yield "failures_per_year", failures, RewardStructure(self.timed / YEAR)
        if question.mean:
            yield "mean", RewardStructure(self.timed * self.amounts), time
        if not question.per:
            return
        if isinstance(question.per, float):
            unit = RewardStructure(self.timed / question.per)
        elif question.per_condition:
            unit = RewardStructure(edges=self.turns(question.per, True))
        else:
            unit = RewardStructure(edges=self.costs(self.counters.index(question.per)))
        for number, name in enumerate(self.counters):
            if name != question.per:
                yield f"cost.{name}", RewardStructure(edges=self.costs(number)), unit


def complete_share(figures: dict[str, MetricValue]) -> None:
    """Take the larger of the two shares from the smaller, which has more digits; add downtime."""
    if "share" in figures and "unavailability" in figures:
        small, large = sorted(("share", "unavailability"), key=lambda name: figures[name].high)
        if figures[small].high < 0.5:
            figures[large] = figures[small].scaled(-1, 1)
        figures["downtime_per_year"] = figures["unavailability"].scaled(YEAR)
