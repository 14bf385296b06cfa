"""Keeps the steps that an adapter lists in `trusted` to the states in which the spec has them."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import islice

from quorate.harness.adapter import background_actions
from quorate.harness.assumptions import Assumptions
from quorate.harness.false_guards import GuardTrials
from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.harness.outside import note_limit
from quorate.language.instance import Instance
from quorate.language.values.core import State
from quorate.language.values.labels import Label
from quorate.support.omissions import OmissionKind

from .cases import LabelFollower, Lanes, orders

_NEARBY = 30  # states from which background work is followed


class TrustedSteps:
    """The assumptions of an adapter about the steps of an instance."""

    def __init__(self, instance: Instance, adapter: object, paths: LabelFollower) -> None:
        self._assumptions = Assumptions.of(adapter)
        self._names = {entry.action for entry in self._assumptions.entries}
        self.guards = GuardTrials(instance)
        self._paths = paths
        self._background = background_actions(adapter)

    def admit(self, start: State, lanes: Lanes, then: Sequence[Label] = ()) -> bool:
        """True if no trusted guard is false in any order of some lanes, nor in the steps after.

        Otherwise the result of the campaign names the action.
        """
        if not any(self._is_listed(label) for lane in (*lanes, then) for label in lane):
            return True
        for order in orders(lanes):
            states = [start]
            for label in (*order, *then):
                befores = self._with_background(states)
                states = []
                for state in befores:
                    taken = self._paths.taken(state, [label])
                    states.append(taken[0][1] if taken else state)
                    if not taken and self._is_assumed(state, label):
                        note_limit(OmissionKind.TRUSTED_ORDER, [label.action])
                        return False
        return True

    def _with_background(self, starts: Sequence[State]) -> list[State]:
        """Some states, and the nearest of those to which the code may go on by itself."""
        states = list(dict.fromkeys(starts))
        for state in islice(states, _NEARBY if self._background else 0):
            steps = self._paths.successors(state)
            ends = dict.fromkeys(to for label, to in steps if label.action in self._background)
            states += [end for end in ends if end not in states]
        return states

    def _is_assumed(self, state: State, label: Label) -> bool:
        return self._is_listed(label) and self.guards.is_assumed(self._assumptions, state, label)

    def _is_listed(self, label: Label) -> bool:
        """Faults do not count, since they only begin where the spec allows them."""
        is_named = label.action in self._names or label.kind in self._names
        return is_named and label.kind not in BY_ENVIRONMENT
