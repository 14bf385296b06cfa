"""Finds the values of parameters with which actions are ever enabled.

TLC makes a fairness condition of each value that a quantifier ranges over, and evaluates them all
on every step. That is slow for a large type of messages, and impossible for one without bounds.
Fairness for a value that is never enabled says nothing, so those are left out.
"""

from __future__ import annotations

import contextlib
from collections import defaultdict

from ..evaluation.evaluator import IREvaluator
from ..ir.capacity import OutOfCapacity
from ..ir.nodes import SpecIR
from ..values.core import State, Value
from ..values.labels import Trap, Trapped

MOST_STATES = 50_000


class EnabledArgumentValues:
    """The `values` by action and parameter. Some may be missing unless the search is `complete`."""

    def __init__(self, spec: SpecIR) -> None:
        semantics = IREvaluator(spec)
        self.universe = semantics.universe
        self.values: defaultdict[tuple[str, str], set[Value]] = defaultdict(set)
        self.complete = False
        with contextlib.suppress(OutOfCapacity, Trapped):
            self.complete = self._search(semantics)

    def _search(self, semantics: IREvaluator) -> bool:
        queue = semantics.initial_states()
        known: set[State | Trap] = set(queue)
        for state in queue:
            if len(known) > MOST_STATES:
                return False
            if isinstance(state, Trap) or not semantics.allowed(state):
                continue
            for step in semantics.successors(state):
                for name, value in step.label.parameters:
                    self.values[step.label.action, name].add(value)
                if step.target not in known:
                    known.add(step.target)
                    queue.append(step.target)
        return True
