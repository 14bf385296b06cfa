"""The bare states and steps of a run, without the header of a trace."""

from __future__ import annotations

from typing import NamedTuple

from quorate.language.values.core import State
from quorate.language.values.labels import Label


class SpecRun(NamedTuple):
    """A run of a spec."""

    states: tuple[State, ...]
    labels: tuple[Label, ...] = ()

    def until(self, steps: int) -> SpecRun:
        """Its first steps."""
        return SpecRun(self.states[: steps + 1], self.labels[:steps])
