"""Binds a spec's opaque values to objects of the implementation."""

from __future__ import annotations

from collections.abc import Hashable
from dataclasses import dataclass, field

from quorate.language.values.core import Value

from ..adapter import StepRefused


@dataclass
class OpaqueValueBindings:
    """The bindings that the steps of a run have made so far.

    Invariant: a value stands for one thing, and one thing has one value.
    """

    of: dict[Value, Hashable] = field(default_factory=dict)
    """The object that each value stands for."""
    value: dict[Hashable, Value] = field(default_factory=dict)
    """The value that stands for something."""

    def note(self, value: Value, meaning: Hashable) -> None:
        """A value stands for something from here on; refused if it, or that, is taken."""
        if self.value.get(meaning, value) != value:
            raise StepRefused(f"{self.value[meaning]} stands for that, not {value}")
        if self.of.get(value, meaning) != meaning:
            raise StepRefused(f"{value} stands for something else")
        self.of[value] = meaning
        self.value[meaning] = value
