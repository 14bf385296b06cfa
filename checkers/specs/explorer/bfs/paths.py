"""From a state found to a run that leads there.

No parents are stored: the states are, level by level. The state before one is looked for among
those of the level before, by expanding them again; of several, the canonically least is taken, so
that a path depends neither on the number of workers nor on the order of the search.
"""

from __future__ import annotations

from quorate.checkers.errors import InternalDisagreement

from ..store.interface import StateStore
from ..threads.workers import Words


def path_to(space: StateStore, target: Words, level: int) -> list[Words]:
    """A shortest run to a state of a level (the first being 1), as packed states.

    The target itself need not be stored; under symmetry it has to be in canonical form.
    """
    path = [target]
    for earlier in range(level - 1, 0, -1):
        before = space.before(path[-1], earlier)
        if before is None:
            raise InternalDisagreement(f"no state of level {earlier} leads to a state of the next")
        path.append(before)
    path.reverse()
    return path
