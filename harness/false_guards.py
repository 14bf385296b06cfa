"""Finds the guards that forbid a step, and tells those that wait for a message from the others.

A guard waits in some variables if it is false while they are empty, however it is written.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from functools import cached_property, lru_cache

from quorate.language.guards import Guard, UnguardedSemantics
from quorate.language.instance import Instance
from quorate.language.observable import unguarded
from quorate.language.values.core import FrozenBag, FrozenMap, State, Value
from quorate.language.values.labels import Label, Trap
from quorate.traces.formatting import is_record

from .assumptions import Assumptions
from .designs import state_like
from .lockstep.session_run import BY_ENVIRONMENT

_KEPT = 1 << 14  # answers


class GuardTrials:
    """Tries steps of one instance with all their guards dropped, in any state."""

    def __init__(self, instance: Instance) -> None:
        self._instance = instance
        self.false = lru_cache(_KEPT)(self._false)
        """The guards that are false for a step in a state; None if they cannot be found."""

    @cached_property
    def _semantics(self) -> UnguardedSemantics | None:
        return unguarded(self._instance, lambda _: True)

    def _false(self, values: State, label: Label) -> tuple[Guard, ...] | None:
        semantics = self._semantics
        if semantics is None or (state := state_like(semantics, values)) is None:
            return None
        steps = semantics.unguarded_steps(label.action, state, [label])
        same = [step for step in steps if step.label.parameters == label.parameters]
        told = [step for step in same if step.label.is_told_as(label)]
        if not same:
            return None
        fewest = min((step.dropped for step in told or same), key=len)
        return tuple(sorted(fewest, key=lambda guard: (guard.place.line, guard.text)))

    def waits(self, guard: Guard, state: State, label: Label, variables: Collection[str]) -> bool:
        """True if a guard of a step waits for something in these variables."""
        read = guard.reads.intersection(variables)
        if not read:
            return False
        false = self.false(self.emptied(state, read), label)
        return not guard.is_negation if false is None else guard in false

    def emptied(self, state: State, variables: Collection[str]) -> State:
        """A state with nothing in some variables."""
        if self._semantics is None:
            return state
        values = zip(self._semantics.variables, state, self._empty, strict=True)
        return tuple(empty if name in variables else own for name, own, empty in values)

    @cached_property
    def _empty(self) -> State:
        assert self._semantics is not None
        start = next(x for x in self._semantics.initial_states() if not isinstance(x, Trap))
        return tuple(map(without_messages, start))

    def is_assumed(self, assumptions: Assumptions, state: State, label: Label) -> bool:
        """True if the spec refuses a step for a reason that is not up to the code."""
        if label.kind in BY_ENVIRONMENT or assumptions.covers(label.action, label.kind):
            return True
        if all(entry.action != label.action for entry in assumptions.entries):
            return False
        false = self.false(state, label)
        return not false or any(assumptions.covers(label.action, label.kind, x.text) for x in false)


def without_messages(start: Value) -> Value:
    """The first value of a variable, without what it has in its sets, bags and queues."""
    if isinstance(start, frozenset | FrozenBag):
        return type(start)()
    if isinstance(start, FrozenMap):
        parts = ((key, part) for key, part in start.items() if not is_counted(key, part))
        return type(start)({key: without_messages(part) for key, part in parts})
    if isinstance(start, tuple) and not is_record(start):
        return type(start)(without_messages(part) for part in start if not is_record(part))
    return start


def is_counted(key: Value, part: Value) -> bool:
    """True for the entry of a map that says how many copies of a message there are."""
    return type(part) is int and (is_record(key) or isinstance(key, tuple | Mapping))
