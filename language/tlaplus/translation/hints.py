"""The input of a translation that comes from runs of the evaluator."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass

from ..core.values import State
from ..core.warnings import SpecWarning


@dataclass(frozen=True)
class Hints:
    """The `states` have to fit the types.

    Recursion is unfolded `depth` levels more than its arguments suggest. Numbers and collections
    that may grow get their capacity doubled `slack` times. If it `is_roomy`, such numbers get about
    one more bit, since a search that outgrows its types has to begin again. If it `is_generous`,
    the types have all that the invariants allow, and a set has room for all its possible elements.
    If it `is_for_solver`, a choice is made without regard to the number of its values.
    Other code traps wherever the evaluator would add to the `warnings` that are known.
    If it `is_lazy`, the arguments of library operators are evaluated only where they are used.
    If it `has_slow_start`, the evaluator has given no state in time.
    """

    states: Collection[State] = ()
    depth: int = 0
    slack: int = 0
    is_roomy: bool = False
    is_generous: bool = False
    is_for_solver: bool = False
    is_lazy: bool = False
    has_slow_start: bool = False
    warnings: frozenset[SpecWarning] = frozenset()
