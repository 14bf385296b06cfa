"""Searches a compiled spec for short runs in which its conditions come out in new ways.

A pattern tells for one step how each part of its conditions came out: each conjunct, and for each
comparison whether it was less, equal or greater. Some mistakes show only in one pattern. Nothing
is judged or decoded here, and the search ends soon unless it keeps finding patterns.
"""

from __future__ import annotations

from collections.abc import Container, Iterator
from contextlib import suppress
from random import Random
from typing import NamedTuple

from quorate.checkers.specs.stateful.code import CompiledCodeTrapped
from quorate.support.limits import Deadline

from .steppers import Move, NativeStepper

Pattern = tuple[int, int]
"""An action, and the bits of its branches."""

_LENGTH = 30  # steps of a walk
_SWARM = 0.6  # the chance that a walk has an action
_PATIENCE = 40  # steps without a new pattern after which the search ends, for each plan
_EARNED = 2  # times the steps up to the last new pattern, for which it goes on otherwise
_MOST = 1500  # steps, for each plan


class AimedWay(NamedTuple):
    """An initial state, and steps as actions with their noted successors."""

    start: int
    steps: tuple[tuple[int, int], ...]


class PatternSearch:
    """Finds the shortest way that it can to each pattern that is not `known`."""

    def __init__(self, stepper: NativeStepper, known: Container[Pattern], chance: Random) -> None:
        self._stepper = stepper
        self._code = stepper.code
        self._known = known
        self._chance = chance
        self._ways: dict[Pattern, AimedWay] = {}
        self._steps = 0
        self._found_at = 0

    def ways(self, plans: int, deadline: Deadline) -> Iterator[tuple[int, list[Move]]]:
        """Search for as long as that pays, and yield the ways. Raises LimitReached."""
        while self._steps < min(_PATIENCE * plans + _EARNED * self._found_at, _MOST * plans):
            deadline.check()
            self._steps += 1
            with suppress(CompiledCodeTrapped):  # Drawn runs report the spec's own failures.
                self._walk()
        for start, steps in self._ways.values():
            yield start, [self._stepper.move(*step) for step in steps]

    def _walk(self) -> None:
        """Each walk leaves out some actions, as in swarm testing."""
        chance = self._chance
        actions = [at for at in range(len(self._stepper.actions)) if chance.random() < _SWARM]
        state = chance.choice(self._code.initial)
        way = AimedWay(state, ())
        while len(way.steps) < _LENGTH and self._code.allowed(state):
            self._steps += 1
            chance.shuffle(actions)
            step = next(filter(None, (self._step(way, state, action) for action in actions)), None)
            if step is None:
                return
            way = way._replace(steps=(*way.steps, step))
            state = self._code.plain(step[1])

    def _step(self, way: AimedWay, state: int, action: int) -> tuple[int, int] | None:
        """Note the patterns of all steps of an action, and draw one that changes the state."""
        code = self._code
        targets = code.expand(state, action)
        for target in targets:
            pattern = action, code.branches(target)
            if pattern in self._known:
                continue
            if pattern not in self._ways:
                self._found_at = self._steps
            elif len(self._ways[pattern].steps) <= len(way.steps) + 1:
                continue
            self._ways[pattern] = way._replace(steps=(*way.steps, (action, target)))
        changing = [target for target in targets if code.moves(state, target)]
        return (action, self._chance.choice(changing)) if changing else None
