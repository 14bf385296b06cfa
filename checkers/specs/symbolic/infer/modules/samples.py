"""Collects states of a module by random runs, whose seed is fixed."""

from __future__ import annotations

import itertools
import random
from collections.abc import Callable, Iterator, Sequence
from functools import cached_property

from quorate.language.tlaplus.core.values import State
from quorate.language.tlaplus.evaluation.errors import EvaluationError
from quorate.language.tlaplus.instance import ModuleInstance
from quorate.support.limits import Deadline

STEPS = 8000
"""Steps of all runs together, at first."""
_MOST_STARTS = 5000
_IDLE_STEPS = 1000  # without a new state, after which the runs end
_TARGETS_A_STEP = 20  # A step with more choices counts as several.
_LENGTHS = 8, 15, 30, 60, 120
_LONG_RUN = 2000
_FOLLOWING = 3, 8, 20  # the lengths of the runs out of a state that is assumed


class BrokenGoal(Exception):
    """A run has reached a state that breaks a goal, or in which something has no value."""


class RandomSampler:
    """Takes runs inside the constraints. The last state of one may lie outside."""

    def __init__(self, instance: ModuleInstance, goals: Sequence[str], deadline: Deadline) -> None:
        specification = instance.specification
        self._init = specification.init
        self._evaluator = evaluator = instance.module_evaluator
        self._deadline = deadline
        self._actions = [evaluator.steps(action.body) for action in specification.actions]
        claims = (claim for claim in specification.claims if claim.name in goals)
        self._goals = [evaluator.predicate(claim.predicate) for claim in claims]
        constraint = specification.constraint
        self._constraint = constraint and evaluator.predicate(constraint)
        on_steps = specification.action_constraint
        self._action_constraint = on_steps and evaluator.predicate(on_steps)
        self._chance = random.Random(0)
        self._found: dict[State, None] = {}
        self._steps = 0
        self._last_news = 0

    @cached_property
    def _starts(self) -> list[State]:
        assert self._init is not None
        return list(itertools.islice(self._evaluator.initial_states(self._init), _MOST_STARTS))

    def reachable(self, steps: int = STEPS) -> list[State]:
        """The shuffled states of runs with so many steps. Raises BrokenGoal, LimitReached."""
        found = self._found
        try:
            while self._starts and self._steps < min(steps, self._last_news + _IDLE_STEPS):
                start = self._chance.choice(self._starts)
                for state in self._run(start, self._chance.choice(_LENGTHS)):
                    self._steps += 1
                    if state not in found:
                        found[state] = None
                        self._last_news = self._steps
                    if self._steps >= steps:
                        break
        except EvaluationError:
            raise BrokenGoal from None
        return self._chance.sample(list(found), len(found))

    def first_outside(self, is_inside: Callable[[State], bool]) -> State | None:
        """The first state of a long run that is not inside. Raises BrokenGoal, LimitReached."""
        try:
            run = self._run(self._chance.choice(self._starts), _LONG_RUN)
            return next(itertools.filterfalse(is_inside, run), None)
        except EvaluationError:
            raise BrokenGoal from None

    def following(self, state: State) -> list[State] | None:
        """A state with some that it leads to; None if one of them breaks a goal."""
        steps = self._steps
        try:
            runs = [step for length in _FOLLOWING for step in self._run(state, length)]
        except (BrokenGoal, EvaluationError):
            return None
        finally:
            self._steps = steps
        return list(dict.fromkeys(runs))

    def _run(self, start: State, length: int) -> Iterator[State]:
        # Each run has favourites, since even odds would keep all queues short.
        weights = [self._chance.choice((1, 4, 30)) for _ in self._actions]
        state = start
        is_inside = True
        for _ in range(length):
            self._deadline.check()
            if not all(goal(state) for goal in self._goals):
                raise BrokenGoal
            yield state
            if not is_inside or (self._constraint and not self._constraint(state)):
                return
            after = self._step(state, weights)
            if after is None:
                return
            is_inside = not self._action_constraint or self._action_constraint(state, after)
            state = after

    def _step(self, state: State, weights: Sequence[int]) -> State | None:
        waits = [self._chance.expovariate(weight) for weight in weights]
        for number in sorted(range(len(waits)), key=waits.__getitem__):
            targets = [after for _, after in self._actions[number](state) if after != state]
            self._steps += len(targets) // _TARGETS_A_STEP
            if targets:
                return self._chance.choice(targets)
        return None
