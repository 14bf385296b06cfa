"""Another version of a spec's actions, tried on the states that the spec reaches.

A changed action often makes no difference. If the initial states are the same, and the changed
actions have the same successors in every state, the whole graph is the same. No new search is
needed then, and only the changed actions are compiled.
"""

from __future__ import annotations

import hashlib
import math
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace
from itertools import repeat

from quorate.language.instance import Instance
from quorate.language.ir.nodes import Action, SpecIR

from ..bfs.expansion import Rows, StateExpander, states_found_by
from ..bfs.search import initial_states
from ..compiled import CompiledCheck
from ..symmetry_checks import require_symmetry_held
from ..symmetry_reduction import SymmetryUnsound
from .visited import plain_search

_PART = 1 << 12  # states that are expanded at once


@dataclass(frozen=True)
class ReachableStates:
    """The reachable states of an instance inside its constraint, or one for all that are the same
    up to symmetry.
    """

    instance: Instance
    states: Rows
    _known: dict[str, list[tuple[int, bytes]]] = field(
        default_factory=dict, repr=False, compare=False
    )
    """Number and digest of each action's steps by action name, one for each chunk of states."""

    @classmethod
    def of(cls, instance: Instance, symmetry: bool = False) -> ReachableStates:
        """Search for the states. Raises UsageError, SpecErrors, KeyboardInterrupt."""
        compiled = CompiledCheck.of(instance, (), symmetry)
        try:
            with plain_search(compiled) as (search, _):
                require_symmetry_held(compiled, search)
                return cls(instance, states_found_by(search))
        except SymmetryUnsound:
            return cls.of(instance)

    def alike(self, other: SpecIR) -> bool:
        """True if a spec with the same variables has the same start and the same steps."""
        ours = self.instance.ir
        if other.start != ours.start and self._starts(other) != self._starts(ours):
            return False
        return all(
            one is two or one == two or self._same_steps(one, two)
            for one, two in zip(ours.actions, other.actions, strict=True)
        )

    def _same_steps(self, ours: Action, theirs: Action) -> bool:
        if ours.name not in self._known:
            self._known[ours.name] = list(self._steps(ours, repeat(math.inf)))
        known = self._known[ours.name]
        # Without a guard, an action can have millions of steps in every state.
        found = self._steps(theirs, (count for count, _ in known))
        return all(one == two for one, two in zip(known, found, strict=True))

    def _steps(self, action: Action, limits: Iterable[float]) -> Iterator[tuple[int, bytes]]:
        expand = StateExpander(self._compiled(replace(self.instance.ir, actions=(action,))).native)
        for start, most in zip(range(0, len(self.states), _PART), limits, strict=False):
            steps, counts = expand(self.states[start : start + _PART], most)
            digest = hashlib.blake2b(counts.tobytes(), digest_size=16)
            digest.update(steps.tobytes())
            digest.update(bytes([expand.trapped]))
            yield len(steps), digest.digest()

    def _starts(self, ir: SpecIR) -> tuple[list[tuple[int, ...]], int]:
        compiled = self._compiled(replace(ir, actions=()))
        functions = compiled.functions()
        return initial_states(functions.initial, functions.words)

    def _compiled(self, ir: SpecIR) -> CompiledCheck:
        variant = replace(self.instance, ir=ir, _reference=None)
        return CompiledCheck.of(variant, (), False, once=True)
