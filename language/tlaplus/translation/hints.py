"""The input of a translation that comes from runs of the evaluator."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass

from ..core.values import State


@dataclass(frozen=True)
class Hints:
    """The `states` have to fit the types.

    Recursion is unfolded `depth` levels more than its arguments suggest. Numbers and collections
    that may grow get their capacity doubled `slack` times.
    """

    states: Collection[State] = ()
    depth: int = 0
    slack: int = 0
