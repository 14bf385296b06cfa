"""The faults of a simulated cluster and their frequencies."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, fields, replace
from random import Random
from typing import ClassVar

from ..sessions import NetworkGuarantee


@dataclass(frozen=True, kw_only=True)
class Faults:
    """Chances and times. A unit of time is about a millisecond; 0 switches a fault off.

    `crash`, `partition` and `one_way` are how often that happens in 1000 units of time; the others
    but `skew` are chances: of each message, each crash or each step.
    """

    RATES: ClassVar[tuple[str, ...]] = ("partition", "one_way", "crash")

    loss: float = 0.02
    """A message never arrives."""
    duplicate: float = 0.02
    """A message arrives, and a copy of it once more."""
    slow: float = 0.02
    """A message takes up to 50 times as long as others, which overtake it."""
    stale: float = 0.0
    """A message, or its copy, arrives many rounds later, often just ahead of one of its class."""
    partition: float = 0.3
    """The sites fall into two sides between which nothing arrives, for a while."""
    one_way: float = 0.3
    """Nothing arrives any more from one site at another; the other way it does."""
    crash: float = 1.0
    """A site crashes, and restarts after a while."""
    within: float = 0.5
    """A crash strikes between two effects of a step. Steps of a rare kind are struck more often."""
    torn: float = 0.5
    """Some writes that were not forced survive a crash: the first of them."""
    skew: float = 0.05
    """The maximum relative drift of a site's clock and timers."""

    def __post_init__(self) -> None:
        """Raise ValueError for a probability or rate that is out of range."""
        for rate in fields(self):
            value = getattr(self, rate.name)
            most = 1000 if rate.name in self.RATES else 1
            if not 0 <= value <= most:
                raise ValueError(f"{rate.name}={value}: allowed is 0 to {most}")

    def some(self, random: Random) -> Faults:
        """These faults as one run has them: some of them off, others more or less frequent.

        A run without crashes comes further than one with them, and finds other things.
        """
        changed = {}
        for rate in fields(self):
            factor = random.choice((0, 0, 1, 1, 3, 10))
            most = 1000 if rate.name in self.RATES else 0.5
            changed[rate.name] = min(getattr(self, rate.name) * factor, most)
        return replace(self, **changed)

    def keeping(self, needs: Iterable[NetworkGuarantee]) -> Faults:
        """These faults without those that a network contract excludes."""
        return replace(self, **{name: 0.0 for need in needs for name in _EXCLUDED[need]})


_EXCLUDED = {
    NetworkGuarantee.ORDER: ("stale",),
    NetworkGuarantee.NO_COPIES: ("duplicate",),
    NetworkGuarantee.NO_LOSS: ("loss", "partition", "one_way"),
    NetworkGuarantee.BOUNDED_DELAY: ("slow", "stale"),
}

ALL_FAULTS = Faults(stale=0.02)
NO_FAULTS = Faults(**dict.fromkeys((rate.name for rate in fields(Faults)), 0.0))
