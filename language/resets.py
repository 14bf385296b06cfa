"""Finds the variables that the crashes of a class reset, by taking them in a sample of states."""

from __future__ import annotations

import random
from collections.abc import Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from contextlib import suppress
from itertools import islice

from quorate.support.limits import Deadline, LimitReached

from .cpython.machine import SpecMachine
from .cpython.rules import ActionRule
from .cpython.snapshots import Snapshot
from .values.core import State, Value
from .values.labels import Trap, Trapped
from .values.tuples import field_names, field_value, has_fields

_ABSENT = object()
_MOST_STATES = 1_000
_MOST_SECONDS = 2.0  # of the processor


def seen_reset(machine: SpecMachine, actions: Sequence[str], wanted: set[str]) -> set[str]:
    """The variables that these actions were seen to reset. It stops at all `wanted`."""
    seen: set[str] = set()
    deadline = Deadline().within_work(_MOST_SECONDS)
    with suppress(LimitReached, Trapped), machine.entered(), machine.until(deadline):
        initial: State = ()
        for state in islice(_states(machine), _MOST_STATES):
            initial = initial or machine.shown(state)
            for action in actions:
                seen.update(_reset_by(machine, machine.rules.actions[action], state, initial))
            if seen >= wanted:
                break
    return seen


def _states(machine: SpecMachine) -> Iterator[Snapshot]:
    """The states within the constraint, in random runs that go on from a state passed over."""
    chance = random.Random(0)
    known: set[Snapshot] = set()
    waiting: list[Snapshot] = []
    ends = machine.initial_states()
    while True:
        new = [end for end in dict.fromkeys(ends) if not (isinstance(end, Trap) or end in known)]
        known.update(new)
        waiting += new
        if not waiting:
            return
        state = waiting.pop(-1 - chance.randrange(len(new or waiting)))
        ends = []
        if machine.allowed(state):
            yield state
            ends = [step.target for step in machine.steps(state)]


def _reset_by(
    machine: SpecMachine, rule: ActionRule, state: Snapshot, initial: State
) -> Iterator[str]:
    lost = machine.program.lost
    for binding in machine.arguments(rule).bindings(state):
        lost.clear()
        for step in machine.taken(rule, state, binding):
            if isinstance(step.target, Trap):
                continue
            yield from lost
            before = machine.shown(state)
            after = machine.shown(step.target)
            variables = zip(machine.variables, initial, before, after, strict=True)
            yield from (name for name, *values in variables if _forgets(*values))


def _forgets(initial: Value, old: Value, new: Value) -> bool:
    """True if a step from `old` to `new` undoes something that has happened since the start.

    An `initial` value of another type, such as None, counts as empty.
    """
    if old in (initial, new):
        return False
    if new == initial:
        return True
    match _as_mapping(old), _as_mapping(new):
        case AbstractSet(), AbstractSet():
            changed = old ^ initial if isinstance(initial, AbstractSet) else old
            return bool(changed & (old ^ new))
        case Mapping() as before, Mapping() as after:
            first = _as_mapping(initial) if type(initial) is type(old) else {}
            return any(
                _forgets(*(mapping.get(key, _ABSENT) for mapping in (first, before, after)))
                for key in (*first, *before)
            )
        case int(), int():
            gained = old - initial if isinstance(initial, int) else old
            return bool(gained * (new - old) < 0)
    return True


def _as_mapping(value: Value) -> Value:
    """A record by its fields, a sequence by its positions, and any other value as it is."""
    if has_fields(value):
        return {name: field_value(value, name) for name in field_names(value)}
    return dict(enumerate(value)) if isinstance(value, tuple) else value
