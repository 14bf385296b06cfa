"""Tests a declared `SYMMETRY`: the part of it that can be used, and a proof if it is unsound."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import islice
from random import Random

from ...machine import Machine
from ...values.labels import Trap
from ..core.order import ValueOrder
from ..core.values import Function, ModelValue, State, Value
from ..symmetry import Orbits, moved_sets
from .interchangeable import interchangeable

Renaming = Mapping[ModelValue, ModelValue]

# A proof is only looked for once the symmetry has been given up, so no verdict rests on these.
_STATES = 200
_RENAMINGS = 8


def moved_by(group: Iterable[Renaming]) -> set[Value]:
    """The values that some permutations change."""
    return set().union(*moved_sets(group))


def keeping(
    constants: set[Value], group: Sequence[Renaming], order: ValueOrder
) -> tuple[Renaming, ...]:
    """All of a group if that leaves some constants as they are, or else a subgroup that does."""
    sets = moved_sets(group)
    moved = order.sorted(set().union(*sets))
    classes = map(frozenset, interchangeable(moved, constants))
    alike = {member: members for members in classes for member in members}
    if all(members <= alike.get(next(iter(members)), frozenset()) for members in sets):
        return tuple(group)
    # The rotations of a ring keep it, although no swap does.
    if all(all(map(Orbits([renaming]).is_fixed, constants)) for renaming in group):
        return tuple(group)
    return tuple(
        renaming
        for renaming in group
        if all(image in alike.get(value, (value,)) for value, image in renaming.items())
    )


def asymmetric_action(machine: Machine, group: Sequence[Renaming], near: Iterable[State]) -> str:
    """An action that takes other steps from a state than from a renaming of it, if one is found.

    The states are those that follow soon after the start, or after the ones to look `near`.
    """
    renamings = Random(0).sample(group, min(len(group), _RENAMINGS))
    starts = (state for state in machine.initial_states() if not isinstance(state, Trap))
    for state in (*_around(machine, near), *_around(machine, islice(starts, _STATES))):
        own = _steps(machine, state)
        for renaming in renamings:
            images = set(_steps(machine, _renamed(state, renaming)))
            for after, action in own.items():
                if _renamed(after, renaming) not in images:
                    return action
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
