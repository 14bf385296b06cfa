"""Shrinks a run on which the code fails, or the spec itself, in steps and in size."""

from __future__ import annotations

import random
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from itertools import pairwise
from operator import eq

from quorate.language.declare.computed import parts_of
from quorate.language.instance import Instance
from quorate.language.ir.capacity import CapacityLimitReached
from quorate.language.retries import with_capacity
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap
from quorate.support.limits import Deadline
from quorate.support.shrinking import shrink
from quorate.traces.differences import differences
from quorate.traces.spec_run import SpecRun

from ...stages import shrinking
from .driving import CodeUnderTest, RunFailure, symptom
from .sizes import InstanceSizes, Size
from .steppers import InterpretedStepper, Move, SpecFailed

_IMITATIONS = 6  # runs with the same actions that are tried in a smaller instance


def followed(
    instance: Instance,
    run: SpecRun,
    chance: random.Random | None = None,
    *,
    is_pile: bool = False,
    labels: Sequence[Label] | None = None,
) -> SpecRun:
    """Take the steps of a run, perhaps of another size, from the initial state most like its own.

    A step that is not possible is left out. With `chance`, a similar one stands for it,
    and in a run that `is_pile` preferably one that the run does not have yet.
    The result has no states if the spec fails on the way. `labels` selects some of its steps.
    """
    with suppress(SpecFailed, CapacityLimitReached):
        return with_capacity(
            instance,
            lambda: _followed(
                InterpretedStepper(instance), run, chance, is_pile=is_pile, labels=labels
            ),
        )
    return SpecRun(())


def _followed(
    stepper: InterpretedStepper,
    run: SpecRun,
    chance: random.Random | None,
    *,
    is_pile: bool = False,
    labels: Sequence[Label] | None = None,
) -> SpecRun:
    def likeness(start: State) -> int:
        return sum(map(eq, start, run.states[0])) if run.states else 0

    states = sorted(stepper.starts(), key=likeness, reverse=True)[:1]
    taken: list[Label] = []
    labels = run.labels if labels is None else labels
    ends = dict(zip(map(id, run.labels), pairwise(run.states), strict=False))
    for label in labels if states else ():
        same = _sound(stepper.moves_as(states[-1], label))
        if same[1:] and id(label) in ends:  # A label of a module does not tell its choices.
            same.sort(key=partial(_unlikeness, ends[id(label)], states[-1]))
        if chance and not same:
            moves = _sound(stepper.moves(states[-1], stepper.actions.index(label.action)))
            same = sorted(moves, key=partial(_distance, label, chance))
            if is_pile:
                used = {*labels, *taken}
                same = [move for move in same if move.arguments not in used] or same
        for move in same[:1]:
            taken.append(stepper.label(states[-1], move))
            states.append(stepper.arrive(states[-1], move))
    return SpecRun(tuple(states), tuple(taken))


def _sound(moves: list[Move]) -> list[Move]:
    return [move for move in moves if not isinstance(move.target, Trap)]


def _unlikeness(ends: tuple[State, State], state: State, move: Move) -> tuple[int, int]:
    """A measure that is low for a step that changes the same places as another, and alike."""
    wanted = _changes(*ends)
    found = _changes(state, move.target)
    return len(wanted.keys() ^ found.keys()), len(wanted.items() ^ found.items())


def _changes(before: State, after: State) -> dict[str, tuple[str, ...]]:
    return {change.field: change.right for change in differences(tuple(before), tuple(after), "")}


def _distance(label: Label, chance: random.Random, move: Move) -> float:
    """A measure that is low for a step with similar arguments, with some noise."""
    equal: int = sum(map(eq, parts_of(label), parts_of(move.arguments)))
    return 2 * chance.random() - equal


def smallest_spec_failure(
    sizes: InstanceSizes, size: Size, run: SpecRun, properties: Collection[str] | None
) -> tuple[Size, SpecFailed | None]:
    """Lower the parameters for as long as the spec fails in a run, or one step after it."""

    def judge(instance: Instance) -> None:
        stepper = InterpretedStepper(instance, instance.safety_claims(properties))
        for last in _followed(stepper, run, None).states[-1:]:
            for action in range(len(stepper.actions)):
                for move in stepper.moves(last, action):
                    stepper.arrive(last, move)

    def failure(size: Size) -> SpecFailed | None:
        try:
            if instance := sizes.instance(size.parameters):
                with suppress(CapacityLimitReached):
                    with_capacity(instance, lambda: judge(instance))
        except SpecFailed as failed:
            return failed
        return None

    for name, values in size.raised.items():
        size = next(filter(failure, (size.with_value(name, value) for value in values)), size)
    return size, failure(size)


@dataclass
class FailureShrinker:
    """A failure of the code and its size, which get smaller.

    `budget` is the number of runs that are left. The same steps in a smaller size are tried beyond
    that and beyond the `deadline`, since they decide if it is a failure at all.
    """

    sizes: InstanceSizes
    code: CodeUnderTest
    size: Size
    failure: RunFailure
    budget: int
    deadline: Deadline
    progress: Callable[[str], None] = lambda _: None
    _tried: set[object] = field(default_factory=set)

    @property
    def instance(self) -> Instance:
        """The instance in which the code fails."""
        found = self.sizes.instance(self.size.parameters)
        assert found is not None
        return found

    @property
    def _has_budget(self) -> bool:
        return self.budget > 0 and not self.deadline.is_over

    def shrink(self) -> None:
        """Leave out steps and lower parameters, for as long as either helps."""
        if not self.failure.hangs:
            self._fewer_steps()
            while self._smaller():
                self._fewer_steps()

    def _fewer_steps(self) -> None:
        def tried(labels: tuple[Label, ...]) -> tuple[Label, ...] | None:
            ways = (None, random.Random(0)) if self._has_budget else ()
            fails = any(self._fails(self.size, labels, way) for way in ways)
            return self.failure.run.labels if fails else None

        shrink(self.failure.run.labels, tried)

    def _smaller(self) -> bool:
        """Lower each parameter as far as the failure remains. Return True if one has changed."""
        before = self.size
        chance = random.Random(0)
        for name, values in before.raised.items():
            labels = self.failure.run.labels
            ways = None, *[chance] * (_IMITATIONS if labels and self._has_budget else 0)
            smaller = (self.size.with_value(name, value) for value in values)
            any(self._fails(size, labels, way) for size in smaller for way in ways)
        return self.size != before

    def _fails(
        self, size: Size, labels: Sequence[Label], chance: random.Random | None = None
    ) -> bool:
        """Return True, and keep the failure, if these steps fail in the same way in a size."""
        instance = self.sizes.instance(size.parameters)
        last = self.failure
        if instance is None:
            return False
        run = followed(instance, last.run, chance, is_pile=bool(size.threshold), labels=labels)
        wanted = last.divergence.label
        if not run.states or (
            wanted and all(label.action != wanted.action for label in run.labels)
        ):
            return False
        attempt = tuple(size.parameters.values()), run.labels, run.states[-1]
        if attempt in self._tried:
            return False
        self.progress(shrinking(len(last.run.labels)))
        found = self.code.failure(instance, size.parameters, [run])
        self._tried.add(attempt)
        self.budget -= 1
        if found is not None and found.hangs:
            self.budget = 0
        if found is None or symptom(found.divergence) != symptom(last.divergence):
            return False
        self.size = size
        self.failure = found
        return True
