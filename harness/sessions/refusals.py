"""Tells whether a refused step was taken in part.

Several events may be one step of the spec, and the first are not undone if a later one is refused.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass

from quorate.traces.partial_states import Named


@dataclass
class PartlyRefusedStep:
    """Follows one step by the length of the session's chronicle, which was `start` before it."""

    start: int = 0
    changes_nothing: bool = False
    """True if the step is to change nothing."""
    spoilt: bool = False
    """True if a core changed the state at an event that it refused, late in such a step."""

    def is_late(self, length: int) -> bool:
        """True after the first event of a step that is to change nothing."""
        return self.changes_nothing and length > self.start

    def is_partial(self, length: int) -> bool:
        """True if the events before the refused one account for any change of the state."""
        return length > self.start and not self.spoilt


def glimpse(project: Callable[[], Named]) -> Named | None:
    """The state between two events of a step, where an adapter need not be able to show it."""
    with suppress(Exception):
        return project()
    return None
