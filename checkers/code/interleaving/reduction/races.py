"""Finds the pairs of dependent steps in a run that could have come in the other order.

A set of steps is an integer with a bit for each position in the run.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import NamedTuple

from .steps import WHOLE, Identity, Location, Step, ThreadPath


class Race(NamedTuple):
    """A step of `thread` could have come before the step at `position`.

    The steps `between` the two do not depend on the earlier one, and would come first. Any of the
    threads in `initials` could begin that order.
    """

    position: int
    thread: ThreadPath
    between: list[Step]
    initials: set[ThreadPath]


class _AccessIndex:
    """The steps that have used each location."""

    def __init__(self) -> None:
        self._by_location = defaultdict[Location, int](int)
        self._by_owner = defaultdict[Identity, int](int)

    def add(self, locations: set[Location], steps: int) -> None:
        for location in locations:
            self._by_location[location] |= steps
            self._by_owner[location[0]] |= steps

    def overlapping(self, locations: set[Location]) -> int:
        steps = 0
        for owner, part in locations:
            if part == WHOLE:
                steps |= self._by_owner[owner]
            elif owner in self._by_owner:
                steps |= self._by_location[owner, part] | self._by_location[owner, WHOLE]
        return steps


class HappensBefore:
    """The partial order of the steps of a run so far."""

    def __init__(self) -> None:
        self._steps: list[Step] = []
        self._pasts: list[int] = []
        """For each step, those that happen before it, and itself."""
        self._past_of_thread = defaultdict[ThreadPath, int](int)
        self._readers = _AccessIndex()
        self._writers = _AccessIndex()
        self._togglers = defaultdict[Identity, int](int)
        self._opaque = 0
        self._settled = 0

    def settle(self) -> None:
        """Note that time passes. All threads wait then, so no later step can come earlier."""
        self._settled = self._all()

    def append(self, step: Step) -> None:
        """Add the next step."""
        bit = 1 << len(self._steps)
        past = self._past_of_thread[step.thread] | self._settled | bit
        conflicts = self._conflicts(step)
        while conflicts := conflicts & ~past:
            past |= self._pasts[conflicts.bit_length() - 1]
        self._steps.append(step)
        self._pasts.append(past)
        for thread in (step.thread, *step.started):
            self._past_of_thread[thread] = past
        self._readers.add(step.reads, bit)
        self._writers.add(step.writes, bit)
        for gate in step.toggles:
            self._togglers[gate] |= bit
        if step.is_opaque:
            self._opaque |= bit

    def races(self, step: Step, *, is_blocked: bool = False) -> Iterator[Race]:
        """The races of the step that comes next, or that would if its gates were open."""
        ordered = self._past_of_thread[step.thread] | self._settled
        conflicts = self._conflicts(step)
        while conflicts := conflicts & ~ordered:
            position = conflicts.bit_length() - 1
            conflicts ^= 1 << position
            # Taking a lock cannot overtake its release, but it can overtake the taking before that.
            if all(self._is_toggled_from(position, gate) == is_blocked for gate in step.awaits):
                ordered |= self._pasts[position]
                yield self._race(position, step.thread)

    def _all(self) -> int:
        return (1 << len(self._steps)) - 1

    def _conflicts(self, step: Step) -> int:
        if step.is_opaque:
            return self._all()
        writers = self._writers.overlapping(step.reads | step.writes)
        return self._opaque | writers | self._readers.overlapping(step.writes)

    def _is_toggled_from(self, position: int, gate: Identity) -> bool:
        """True if a gate would stand the other way without a step and all that depend on it."""
        togglers = self._togglers[gate]
        is_toggled = False
        while togglers and self._pasts[last := togglers.bit_length() - 1] >> position & 1:
            togglers ^= 1 << last
            is_toggled = not is_toggled
        return is_toggled

    def _race(self, position: int, thread: ThreadPath) -> Race:
        between = []
        initials = set()
        for later in range(position + 1, len(self._steps)):
            past = self._pasts[later] >> position
            if not past & 1:
                between.append(self._steps[later])
                if past.bit_count() == 1:
                    initials.add(self._steps[later].thread)
        # The racing step may do something else in its new place, and then depend on those between.
        return Race(position, thread, between, initials or {thread})
