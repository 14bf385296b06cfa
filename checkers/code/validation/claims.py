"""The claims that a run has to keep: invariants, and properties of steps.

A step that breaks one counts as impossible, so any run that a search finds keeps them all.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from quorate.language.base.kinds import TrapKind
from quorate.language.ir.nodes import Property
from quorate.language.outline import judges_start
from quorate.language.values.core import State
from quorate.language.values.labels import Trapped

from .steps import CompiledActions


@dataclass(frozen=True)
class BrokenClaims:
    """The claims that the runs of a log break: each run all of them, or else at least one."""

    names: tuple[str, ...]
    by_all: bool

    def __str__(self) -> str:
        return (" and " if self.by_all else " or ").join(self.names)


class LogClaims:
    """Judges states and steps, and remembers the claims for which it has refused some."""

    def __init__(self, steps: CompiledActions, claims: Iterable[Property]) -> None:
        self._steps = steps
        self._claims = tuple((claim, steps.places_read(claim)) for claim in claims)
        self._refusals: set[frozenset[str]] = set()
        self._has_failed = False

    @property
    def refusing(self) -> frozenset[str]:
        """The claims for which something was refused."""
        return frozenset[str]().union(*self._refusals)

    def broken(self) -> BrokenClaims | None:
        """The claims to blame if no run is left. None if one could not be evaluated."""
        if self._has_failed or not self._refusals:
            return None
        by_all = frozenset.intersection(*self._refusals)
        names = by_all or self.refusing
        ordered = tuple(claim.name for claim, _ in self._claims if claim.name in names)
        return BrokenClaims(ordered, bool(by_all))

    def allow_start(self, state: State) -> bool:
        """True if an initial state keeps the claims."""
        judged = (c for c, _ in self._claims if not c.kind.of_steps or judges_start(c))
        return self._allow([claim.name for claim in judged if not self._holds(claim, state)])

    def allow_step(self, state: State, after: State) -> bool:
        """True if a step keeps the claims, from a state that does."""
        if not self._claims:
            return True
        pairs = enumerate(zip(state, after, strict=True))
        changed = {place for place, (old, new) in pairs if old is not new and old != new}
        false = []
        for claim, read in self._claims:
            if claim.kind.of_steps:
                holds = self._holds(claim, state, after)
            else:
                holds = changed.isdisjoint(read) or self._holds(claim, after)
            if not holds:
                false.append(claim.name)
        return self._allow(false)

    def _allow(self, false: list[str]) -> bool:
        if false:
            self._refusals.add(frozenset(false))
        return not false

    def _holds(self, claim: Property, state: State, after: State | None = None) -> bool:
        try:
            return self._steps.holds(claim, state, after)
        except Trapped as trapped:
            if trapped.trap.kind is not TrapKind.ASSERT:
                self._has_failed = True
                self._steps.limit = f"{claim.name} cannot be evaluated: {trapped.trap.message}"
            return False
