"""Draws runs of a spec that get deep, and keeps those that show something new."""

from __future__ import annotations

import random
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from .....language.values.core import State
from .....language.values.labels import Label
from .steppers import Move, SpecFailed, Stepper

_WEIGHTS = 9, 3, 27, 0.01
"""The weights that a plan can give an action. The last one all but leaves it out."""
_BOUNDED = 6  # An action with a bound is so much rarer, or its uses would be spent at the start.
_LEVELS = 3  # repetitions of a kind of step that are told apart
_SEED_BITS = 24


class SpecRun(NamedTuple):
    """A run of a spec. It ends before the step of its `failure`, if the spec fails.

    `new` are the positions of the steps whose kind is rare.
    """

    states: tuple[State, ...]
    labels: tuple[Label, ...] = ()
    failure: str = ""
    new: frozenset[int] = frozenset()

    def until(self, steps: int) -> SpecRun:
        """Its first steps."""
        return SpecRun(self.states[: steps + 1], self.labels[:steps])


class RunPlan(NamedTuple):
    """The weight of each action, the share of steps that are held back, and a seed for the rest."""

    weights: tuple[float, ...]
    delayed: float
    seed: int


def drawn_plans(actions: int, count: int, seed: int) -> list[RunPlan]:
    """Have Hypothesis draw the plans of so many runs.

    It draws only booleans: other values are mixed with constants from all modules that are loaded,
    which it also writes to a folder.
    """
    from hypothesis import HealthCheck, Phase, Verbosity, given, settings, strategies
    from hypothesis import seed as seeded

    plans: list[RunPlan] = []

    def number(bits: int) -> strategies.SearchStrategy[int]:
        digits = strategies.tuples(*[strategies.booleans()] * bits)
        return digits.map(lambda row: sum(one << at for at, one in enumerate(row)))

    @seeded(seed)
    @settings(
        max_examples=count,
        database=None,
        deadline=None,
        derandomize=False,
        phases=[Phase.generate],
        suppress_health_check=list(HealthCheck),
        verbosity=Verbosity.quiet,
        backend="hypothesis",
    )
    @given(strategies.tuples(*[number(2)] * actions), number(2), number(_SEED_BITS))
    def note(weights: tuple[int, ...], delayed: int, rest: int) -> None:
        favoured = tuple(_WEIGHTS[one] for one in weights)
        plans.append(RunPlan(favoured, delayed / 8, len(plans) << _SEED_BITS | rest))

    note()
    return plans


@dataclass
class _Walk:
    """A run in the states of a stepper. `features` has a set of bits for each kind of step."""

    states: list[Any]
    moves: list[Move] = field(default_factory=list)
    kinds: list[int] = field(default_factory=list)
    features: list[int] = field(default_factory=list)
    failure: str = ""


class RunDrawer:
    """Draws runs of up to `length` steps. Each is the best of some `candidates`."""

    def __init__(self, stepper: Stepper, length: int, candidates: int) -> None:
        self._stepper, self._length, self._candidates = stepper, length, candidates
        self._kinds: dict[Hashable, int] = {}
        self._seen: dict[int, int] = {}

    def runs(self, plans: Sequence[RunPlan]) -> Iterator[SpecRun]:
        """Yield a run for each plan."""
        stepper = self._stepper
        try:
            starts = stepper.starts()
        except SpecFailed as failed:
            yield SpecRun((), failure=str(failed))
            return
        for plan in plans if starts else ():
            chance = random.Random(plan.seed)
            walks = [
                self._walk(chance.choice(starts), plan, chance) for _ in range(self._candidates)
            ]
            walk = max(walks, key=lambda one: (bool(one.failure), self._gain(one)))
            new = self._note(walk)
            labels = map(stepper.label, walk.states, walk.moves)
            yield SpecRun(tuple(map(stepper.values, walk.states)), tuple(labels), walk.failure, new)

    def _gain(self, walk: _Walk) -> int:
        found: dict[int, int] = {}
        for kind, bits in zip(walk.kinds, walk.features, strict=True):
            found[kind] = found.get(kind, 0) | bits
        return sum((bits & ~self._seen.get(kind, 0)).bit_count() for kind, bits in found.items())

    def _note(self, walk: _Walk) -> frozenset[int]:
        new = set()
        for at, (kind, bits) in enumerate(zip(walk.kinds, walk.features, strict=True)):
            if kind not in self._seen:
                new.add(at)
            self._seen[kind] = self._seen.get(kind, 0) | bits
        return frozenset(new)

    def _walk(self, start: Any, plan: RunPlan, chance: random.Random) -> _Walk:
        stepper, walk = self._stepper, _Walk([start])
        held: dict[tuple[int, Hashable], int] = {}
        history, counts = 0, dict[int, int]()
        try:
            while len(walk.moves) < self._length and (move := self._move(walk, plan, chance, held)):
                state = walk.states[-1]
                key = move.action, stepper.effect(state, move)
                kind = self._kinds.setdefault(key, len(self._kinds))
                walk.states.append(stepper.arrive(state, move))
                walk.moves.append(move)
                walk.kinds.append(kind)
                walk.features.append(history)
                counts[kind] = counts.get(kind, 0) + 1
                history |= 1 << kind * _LEVELS + min(counts[kind], _LEVELS) - 1
        except SpecFailed as failed:
            walk.failure = str(failed)
        return walk

    def _move(
        self, walk: _Walk, plan: RunPlan, chance: random.Random, held: dict[Any, int]
    ) -> Move | None:
        stepper, now, state = self._stepper, len(walk.moves), walk.states[-1]
        times = [
            chance.expovariate(weight / _BOUNDED if action in stepper.bounded else weight)
            for action, weight in enumerate(plan.weights)
        ]
        waiting: list[Move] = []
        for action in sorted(range(len(times)), key=times.__getitem__):
            moves = stepper.moves(state, action)
            for move in moves:
                if move[:2] not in held:
                    is_held = chance.random() < plan.delayed
                    held[move[:2]] = now + chance.randrange(self._length // 2) if is_held else 0
            if ready := [one for one in moves if held[one[:2]] <= now]:
                move = chance.choice(ready)
                del held[move[:2]]
                return move
            waiting += moves
        return min(waiting, key=lambda one: held[one[:2]], default=None)
