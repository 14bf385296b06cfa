"""Follows the abstract spec of a refinement along a run.

A mapping gives values. What the abstract state has besides, its sharing and the order of its dicts,
comes from the abstract steps that have led there. So a run stands for a set of abstract states.
"""

from __future__ import annotations

from typing import Protocol

from ..machine import Image, Machine
from ..values.core import State
from ..values.labels import Trap
from .objects import StateRestorer
from .snapshots import Snapshot


class _MappedMachine(Machine, Protocol):
    objects: StateRestorer

    def abstract(self, name: str, state: Snapshot) -> tuple[_MappedMachine, Snapshot]: ...


class RefinementTracker:
    """One refinement of a machine, which has to be entered. Its methods raise `Trapped`."""

    def __init__(self, machine: _MappedMachine, name: str) -> None:
        self._machine = machine
        self._name = name
        self._next: dict[Snapshot | None, dict[State, set[Snapshot]]] = {}
        self._images: dict[tuple[Image | None, Snapshot], Image] = {}

    def after(self, before: Image | None, state: Snapshot) -> Image:
        """The image after a step to a state or, without `before`, of an initial state."""
        abstract, mapped = self._machine.abstract(self._name, state)
        if (before, mapped) not in self._images:
            values = abstract.objects.state(mapped)
            todo: list[Snapshot | None] = [None] if before is None else list(before)
            found = {one for one in before or () if abstract.objects.state(one) == values}
            while todo:
                new = self._successors(abstract, todo.pop()).get(values, set()) - found
                found |= new
                todo += new
            self._images[before, mapped] = frozenset(found)
        return self._images[before, mapped]

    def assumed(self, state: Snapshot) -> Image:
        """An image to go on from, after a step that the abstract spec could not follow."""
        return frozenset([self._machine.abstract(self._name, state)[1]])

    def _successors(
        self, abstract: _MappedMachine, state: Snapshot | None
    ) -> dict[State, set[Snapshot]]:
        """The next states by their values or, without a state, the initial ones."""
        if state not in self._next:
            with abstract.entered():
                steps = () if state is None else abstract.steps(state)
                ends = abstract.initial_states() if state is None else [s.target for s in steps]
                found = self._next[state] = {}
                for end in (one for one in ends if not isinstance(one, Trap)):
                    found.setdefault(abstract.objects.state(end), set()).add(end)
        return self._next[state]
