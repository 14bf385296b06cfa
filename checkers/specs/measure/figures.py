"""Questions and their answers, as plain values. This module needs no SciPy."""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import Enum

from quorate.support.omissions import BaseKind, Omission

CONFIDENCE = 0.99
PERCENTILES = (50, 90, 99)


def method_of(condition: str) -> str:
    """The method in `NAME` or `not NAME`."""
    return condition.removeprefix("not ").strip()


def property_of(method: str) -> str:
    """The name under which an instance has a measured method among its properties."""
    return f"measured_{method}"


@dataclass(frozen=True)
class MarkovQuery:
    """The figures that are asked for. A condition is a method's name, perhaps behind `not`.

    `share`, `recovery` and `reach` are conditions; `by` is in seconds. Costs are given for each
    unit of `per`: a counter, a number of seconds or, with `per_condition`, a condition coming true.
    `mean` names a number of the state.
    """

    share: str = ""
    recovery: str = ""
    reach: str = ""
    by: float | None = None
    per: str | float = ""
    per_condition: bool = False
    sensitivity: bool = False
    mean: str = ""

    @property
    def methods(self) -> tuple[str, ...]:
        """The methods in all conditions, each once."""
        every = (self.share, self.recovery, self.reach, str(self.per) * self.per_condition)
        return tuple(dict.fromkeys(method_of(one) for one in every if one))

    @property
    def is_long_run(self) -> bool:
        """True if some figure is an average over all time."""
        return bool(self.share or self.recovery or self.per or self.mean)


class InexactReason(Enum):
    """The reason why a figure is an interval."""

    ROUNDING = "rounding"
    SCHEDULES = "schedules"  # from the lowest to the highest that a scheduler can bring about
    BOUND = "bound"  # runs that reach a bound of the model may count or not
    SAMPLING = "sampling"  # a confidence interval


@dataclass(frozen=True)
class MetricValue:
    """A number between `low` and `high`. A simulation also has an `estimate`."""

    low: float
    high: float
    cause: InexactReason = InexactReason.ROUNDING
    estimate: float | None = None

    @property
    def value(self) -> float | None:
        """The number; None for a range."""
        return (self.low + self.high) / 2 if self.cause is InexactReason.ROUNDING else self.estimate

    def scaled(self, factor: float, offset: float = 0.0) -> MetricValue:
        """The figure times a factor, plus an offset."""
        low, high = sorted(offset + factor * one for one in (self.low, self.high))
        estimate = None if self.estimate is None else offset + factor * self.estimate
        return MetricValue(low, high, self.cause, estimate)


@dataclass
class MarkovResult:
    """The answers to a question. Each of the `refusals` says why some figure is missing.

    `sensitivity` has, for each rate, the percent by which the `headline` changes if that rate is
    1 % higher. A simulation has `steps`, and no `states`.
    """

    question: MarkovQuery
    figures: dict[str, MetricValue] = field(default_factory=dict)
    refusals: list[str] = field(default_factory=list)
    omissions: list[Omission] = field(default_factory=list)
    sensitivity: dict[str, float] = field(default_factory=dict)
    states: int | None = None
    transitions: int | None = None
    steps: int | None = None
    symmetric: bool = False

    @property
    def notes(self) -> list[str]:
        """The omissions in words."""
        return list(map(str, self.omissions))

    def omit(self, kind: BaseKind, subject: str) -> None:
        """Add an omission."""
        self.omissions.append(kind.of(subject))

    @property
    def headline(self) -> str | None:
        """The figure that a curve shows."""
        first = ("unavailability", "recovery_mean", "reach_probability", "reach_mean", "mean")
        costs = [name for name in self.figures if name.startswith("cost.")]
        return next((name for name in (*first, *costs) if name in self.figures), None)
