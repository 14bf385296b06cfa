"""Groups failures into divergences, each with a short run that reproduces it."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

import numpy as np

from ....language.values.labels import Label
from ....support.shrinking import fewer
from ....traces.trace import Outcome, Setting, Trace, TraceMeta
from .driving import Failure, Walk
from .graph import Ground
from .planning import Tree
from .result import Divergence, Group


class _Key(NamedTuple):
    """The key by which divergences are grouped."""

    action: str
    outcome: Outcome
    fields: tuple[str, ...]
    beyond: bool
    late: bool


@dataclass
class Findings:
    """Turns failures into divergences. `again` repeats a walk in a new session.

    `budget` is the total number of steps to spend on finding shorter runs.
    """

    ground: Ground
    parameters: Mapping[str, Setting]
    again: Callable[[Walk], Sequence[Failure]]
    budget: int

    def divergence(self, failure: Failure) -> Divergence:
        """Describe a failure by the state in which it occurred."""
        ground, walk = self.ground, failure.walk
        label = None if failure.move is None else ground.label(failure.move)
        return Divergence(
            ground.graph.state(ground.state_after(walk.start, walk.moves, failure.taken)),
            label if failure.beyond is None else ground.others[failure.beyond],
            failure.outcome,
            failure.reason,
            failure.differences,
            failure.beyond is not None,
        )

    def groups(self, failures: Sequence[Failure]) -> tuple[Group, ...]:
        """Group failures by action, outcome and variables, with a short example for each."""
        if not failures:
            return ()
        moves = self.ground.moves
        tree = Tree.of(moves, np.ones(moves.number, bool), moves.initial)
        far = np.zeros(moves.positions, np.int64)
        for distance, level in enumerate(tree.levels):
            far[level] = distance
        found: dict[_Key, list[Failure]] = {}
        for failure in failures:
            found.setdefault(self._key(failure), []).append(failure)
        groups = []
        for key, alike in found.items():
            nearest = min(alike, key=lambda failure: int(far[self._position(failure)]))
            shown = self._shortened(nearest, key, tree)
            groups.append(Group(self.divergence(shown), len(alike), self._trace(shown)))
        return tuple(sorted(groups, key=lambda group: (group.first.is_untried, len(group.trace))))

    def _position(self, failure: Failure) -> int:
        return self.ground.position_after(failure.walk.start, failure.walk.moves, failure.taken)

    def _key(self, failure: Failure) -> _Key:
        about = self.divergence(failure)
        action = "" if about.label is None else about.label.action
        return _Key(action, about.outcome, about.fields, about.beyond, failure.late)

    def _shortened(self, failure: Failure, key: _Key, tree: Tree) -> Failure:
        """Try to reproduce a failure on a shortest path.

        Hidden state may make the failure depend on the path. In that case, delete steps from the
        original path instead.
        """
        position = self._position(failure)
        way = tree.way(position)
        if len(way) >= failure.taken or failure.outcome is Outcome.INCONCLUSIVE:
            return failure
        start = int(self.ground.moves.source[way[0]]) if way else position
        last = () if failure.move is None else (failure.move,)
        return self._fails(start, (*way, *last), key) or self._lighter(failure, key)

    def _fails(self, start: int, moves: Sequence[int], key: _Key) -> Failure | None:
        """Return the matching failure of these moves, if any. A forbidden step is tried last."""
        self.budget -= len(moves)
        tries = frozenset((len(moves),) if key.beyond else ())
        found = self.again(Walk(start, moves, tries, waits=key.late))
        return next((one for one in found if self._key(one) == key), None)

    def _lighter(self, failure: Failure, key: _Key) -> Failure:
        """Delete steps for as long as the failure remains."""
        start, found = failure.walk.start, failure
        label = self.ground.label
        last = () if failure.move is None else (label(failure.move),)

        def tried(labels: tuple[Label, ...]) -> tuple[Label, ...] | None:
            nonlocal found
            moves = self.ground.moves_of(start, (*labels, *last))
            shorter = None if self.budget < len(moves) else self._fails(start, moves, key)
            if shorter is None:
                return None
            found = shorter
            return tuple(map(label, shorter.walk.moves[: shorter.taken]))

        fewer(tuple(map(label, failure.walk.moves[: failure.taken])), tried)
        return found

    def _trace(self, failure: Failure) -> Trace:
        """The run to a failure, with the step that fails if it is one of the spec."""
        ground, instance, walk = self.ground, self.ground.graph.instance, failure.walk
        taken = failure.taken + (failure.move is not None)
        states = [ground.state_after(walk.start, walk.moves, after) for after in range(taken + 1)]
        meta = TraceMeta(
            model=instance.name,
            parameters=self.parameters,
            flaws=instance.flaws,
            engine="conform",
            processes=instance.processes,
            note=failure.reason,
            forbidden=None if failure.beyond is None else ground.others[failure.beyond],
        )
        return Trace(
            ground.names,
            tuple(map(ground.graph.state, states)),
            tuple(map(ground.label, walk.moves[:taken])),
            meta,
        )
