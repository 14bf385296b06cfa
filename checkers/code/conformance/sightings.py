"""The paths that the code has taken in the moves of a graph."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import NamedTuple, TypeVar

K = TypeVar("K")


class Sighting(NamedTuple):
    """The code has taken a `path` in the step with which a walk had that `length`."""

    length: int
    moves: Sequence[int]
    path: int


@dataclass
class Sightings:
    """The earliest sighting of each move, and of each path of each action.

    The choice does not depend on the order of the walks, and so not on the number of workers.
    """

    of_moves: dict[int, Sighting] = field(default_factory=dict)
    of_paths: dict[tuple[str, int], Sighting] = field(default_factory=dict)

    def note(self, action: str, sighting: Sighting) -> None:
        """Note a step."""
        _keep_earliest(self.of_moves, sighting.moves[sighting.length - 1], sighting)
        _keep_earliest(self.of_paths, (action, sighting.path), sighting)

    def add(self, other: Sightings) -> None:
        """Merge the sightings of other walks."""
        for move, sighting in other.of_moves.items():
            _keep_earliest(self.of_moves, move, sighting)
        for kind, sighting in other.of_paths.items():
            _keep_earliest(self.of_paths, kind, sighting)


def _keep_earliest(known: dict[K, Sighting], key: K, sighting: Sighting) -> None:
    if key not in known or sighting < known[key]:
        known[key] = sighting
