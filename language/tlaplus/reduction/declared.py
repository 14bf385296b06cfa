"""Tests a declared `SYMMETRY`: the part of it that can be used, and a proof if it is unsound."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator
from functools import cache
from itertools import chain, islice
from random import Random

from ...machine import Machine
from ...values.labels import Trap
from ..core.symmetry import Renaming, Symmetry
from ..core.values import Function, State, Value
from ..symmetry import Orbits
from .interchangeable import interchangeable

# A proof is only looked for once the symmetry has been given up, so no verdict rests on these.
_STATES = 200
_RENAMINGS = 8
_STEPS = 20_000


def keeping(constants: set[Value], symmetry: Symmetry) -> Symmetry:
    """The part of a symmetry that leaves some constants as they are.

    Of whole sets, that is the members which can be swapped. A listed group is kept or dropped.
    """
    if symmetry.listed:
        each = (Orbits([renaming]) for renaming in symmetry.listed)
        return symmetry if all(all(map(it.is_fixed, constants)) for it in each) else Symmetry()
    classes = (alike for members in symmetry.sets for alike in interchangeable(members, constants))
    return Symmetry(tuple(map(tuple, classes)))


def asymmetric_action(machine: Machine, symmetry: Symmetry, near: Iterable[State]) -> str:
    """An action that leads a state to a class which no step of its renaming reaches, if any does.

    The states are those that follow soon after the start, or after the ones to look `near`.
    """
    chance = Random(0)
    renamings = [symmetry.drawn(chance) for _ in range(_RENAMINGS)]
    reduction = machine.reduction(symmetry=True)
    assert reduction is not None
    class_of = cache(reduction.key)
    starts = (state for state in machine.initial_states() if not isinstance(state, Trap))
    steps = 0
    for state in chain(_around(machine, near), _around(machine, islice(starts, _STATES))):
        own = _steps(machine, state)
        for renaming in renamings:
            theirs = _steps(machine, _renamed(state, renaming))
            for after, action in own.items():
                is_matched = _renamed(after, renaming) in theirs
                if not (is_matched or class_of(after) in map(class_of, theirs)):
                    return action
            steps += len(theirs)
        if steps > _STEPS:
            break
    return ""


def _steps(machine: Machine, state: State) -> dict[State, str]:
    steps = machine.steps(state)
    return {after: label.action for label, after in steps if not isinstance(after, Trap)}


def _around(machine: Machine, roots: Iterable[State]) -> Iterator[State]:
    """The first states of a breadth-first search."""
    waiting = deque(roots)
    seen = set(waiting)
    for _ in range(_STATES):
        if not waiting:
            return
        yield (state := waiting.popleft())
        new = [after for after in _steps(machine, state) if after not in seen]
        seen.update(new)
        waiting += filter(machine.allowed, new)


def _renamed(value: Value, renaming: Renaming) -> Value:
    kind = type(value)
    if kind is Function:
        return Function(_renamed(pair, renaming) for pair in value.items())
    if kind in (frozenset, tuple):
        return kind(_renamed(part, renaming) for part in value)
    return renaming.get(value, value)
