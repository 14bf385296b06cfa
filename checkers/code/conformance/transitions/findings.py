"""Groups failures into divergences, each with a short run that reproduces it."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import NamedTuple

from quorate.language.values.labels import Label
from quorate.support.shrinking import shrink
from quorate.traces.trace import Outcome, Trace

from ..graph import SpecGraph
from ..planning import ShortestPathTree
from ..result import Divergence, DivergenceGroup, campaign_trace, divergence_of
from .driving import PlannedWalk, WalkFailure


class _DivergenceKey(NamedTuple):
    """The key by which divergences are grouped."""

    action: str
    outcome: Outcome
    fields: tuple[str, ...]
    beyond: bool
    late: bool


@dataclass
class DivergenceCollector:
    """Turns failures into divergences. `again` repeats a walk in a new session.

    `budget` is the total number of steps to spend on finding shorter runs. `is_partial` means that
    the walks have ended early, so that a shorter run may fail in a state that they never reached.
    """

    spec: SpecGraph
    again: Callable[[PlannedWalk], Sequence[WalkFailure]]
    budget: int
    is_partial: bool = False

    def divergence(self, failure: WalkFailure) -> Divergence:
        """Describe a failure by the state in which it occurred."""
        spec = self.spec
        walk = failure.walk
        label = None if failure.move is None else spec.label(failure.move)
        state = spec.graph.state(spec.state_after(walk.start, walk.moves, failure.taken))
        found = divergence_of(failure.stopped, state, label)
        if failure.beyond is None:
            return found
        return replace(found, label=spec.others[failure.beyond], beyond=True)

    def groups(self, failures: Sequence[WalkFailure]) -> tuple[DivergenceGroup, ...]:
        """Group failures by action, outcome and variables, with a short example for each."""
        if not failures:
            return ()
        tree = ShortestPathTree.over_all(self.spec.moves)
        found: dict[_DivergenceKey, list[WalkFailure]] = {}
        for failure in failures:
            found.setdefault(self._key(failure), []).append(failure)
        shown = {
            key: min(alike, key=lambda failure: len(tree.path(self._position(failure))))
            for key, alike in found.items()
        }
        with suppress(KeyboardInterrupt):  # The failures stand, however long their runs are.
            for key, nearest in shown.items():
                shown[key] = self._shortened(nearest, key, tree)
        groups = [
            DivergenceGroup(self.divergence(failure), len(found[key]), self._trace(failure))
            for key, failure in shown.items()
        ]
        return tuple(sorted(groups, key=lambda group: (group.first.is_untried, len(group.trace))))

    def _position(self, failure: WalkFailure) -> int:
        return self.spec.position_after(failure.walk.start, failure.walk.moves, failure.taken)

    def _key(self, failure: WalkFailure) -> _DivergenceKey:
        about = self.divergence(failure)
        action = "" if about.label is None else about.label.action
        return _DivergenceKey(action, about.outcome, about.fields, about.beyond, failure.late)

    def _shortened(
        self, failure: WalkFailure, key: _DivergenceKey, tree: ShortestPathTree
    ) -> WalkFailure:
        """Try to reproduce a failure on a shortest path.

        Hidden state may make the failure depend on the path. In that case, delete steps from the
        original path instead.
        """
        position = self._position(failure)
        path = tree.path(position)
        if failure.stopped.outcome is Outcome.INCONCLUSIVE:
            return failure
        if len(path) < failure.taken:
            start = int(self.spec.moves.source[path[0]]) if path else position
            last = () if failure.move is None else (failure.move,)
            if (direct := self._fails(start, (*path, *last), key)) is None:
                return self._lighter(failure, key)
            failure = direct
        return self._lighter(failure, key) if self.is_partial else failure

    def _fails(self, start: int, moves: Sequence[int], key: _DivergenceKey) -> WalkFailure | None:
        """Return the matching failure of these moves, if any. A forbidden step is tried last."""
        self.budget -= len(moves)
        tries = frozenset((len(moves),) if key.beyond else ())
        found = self.again(PlannedWalk(start, moves, tries, waits=key.late))
        return next((divergence for divergence in found if self._key(divergence) == key), None)

    def _lighter(self, failure: WalkFailure, key: _DivergenceKey) -> WalkFailure:
        """Delete steps for as long as the failure remains."""
        start = failure.walk.start
        found = failure
        label = self.spec.label
        last = () if failure.move is None else (label(failure.move),)

        def tried(labels: tuple[Label, ...]) -> tuple[Label, ...] | None:
            nonlocal found
            moves = self.spec.moves_of(start, (*labels, *last))
            shorter = None if self.budget < len(moves) else self._fails(start, moves, key)
            if shorter is None:
                return None
            found = shorter
            return tuple(map(label, shorter.walk.moves[: shorter.taken]))

        shrink(tuple(map(label, failure.walk.moves[: failure.taken])), tried)
        return found

    def _trace(self, failure: WalkFailure) -> Trace:
        """The run to a failure, with the step that fails if it is one of the spec."""
        walk = failure.short_walk
        forbidden = None if failure.beyond is None else self.spec.others[failure.beyond]
        return trace_of(self.spec, walk.start, walk.moves, failure.stopped.reason, forbidden)


def trace_of(
    spec: SpecGraph, start: int, moves: Sequence[int], note: str, forbidden: Label | None = None
) -> Trace:
    """The trace of some moves from a position."""
    return campaign_trace(spec.graph.instance, spec.run_of(start, moves), note, forbidden=forbidden)
