"""Shrinks a failing run in steps and in size, and tells if the code is made for certain sizes."""

from __future__ import annotations

import random
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import partial
from operator import eq

from .....language.declare.computed import parts_of
from .....language.instance import Instance
from .....language.ir.capacity import CapacityLimitReached
from .....language.retries import with_capacity
from .....language.values.core import Node, State
from .....language.values.labels import Label, Trap
from .....support.shrinking import shrink
from .....traces.trace import Outcome
from .drawing import SpecRun
from .driving import CodeUnderTest, RunFailure
from .sizes import InstanceSizes, Size
from .steppers import InterpretedStepper, SpecFailed

_IMITATIONS = 6  # runs with the same actions that are tried in a smaller instance


def followed(
    instance: Instance, start: State, labels: Iterable[Label], chance: random.Random | None = None
) -> SpecRun:
    """Take the steps of a run, perhaps of another size, from the initial state most like its own.

    A step that is not possible is left out. With `chance`, another of its action stands for it.
    """

    def run(labels: Sequence[Label]) -> SpecRun:
        stepper = InterpretedStepper(instance)
        states = sorted(stepper.starts(), key=lambda one: -sum(map(eq, one, start)))[:1]
        taken = []
        for label in labels if states else ():
            moves = stepper.moves(states[-1], stepper.actions.index(label.action))
            moves = [one for one in moves if not isinstance(one.target, Trap)]
            same = [one for one in moves if one.arguments == label]
            for move in same[:1] or ([chance.choice(moves)] if chance and moves else []):
                taken.append(stepper.label(states[-1], move))
                states.append(move.target)
        return SpecRun(tuple(states), tuple(taken))

    try:
        return with_capacity(instance, partial(run, tuple(labels)))
    except (SpecFailed, CapacityLimitReached):
        return SpecRun(())


@dataclass
class FailureShrinker:
    """A failure and its size, which get smaller. `budget` is the number of runs that are left."""

    sizes: InstanceSizes
    code: CodeUnderTest
    size: Size
    failure: RunFailure
    budget: int

    @property
    def instance(self) -> Instance:
        """The instance in which the code fails."""
        found = self.sizes.instance(self.size.parameters)
        assert found is not None
        return found

    def shrink(self) -> None:
        """Leave out steps and lower parameters, for as long as either helps."""
        if not self.failure.hangs:
            self._fewer_steps()
            while self._smaller():
                self._fewer_steps()

    def _fewer_steps(self) -> None:
        def tried(labels: tuple[Label, ...]) -> tuple[Label, ...] | None:
            return self.failure.run.labels if self._fails(self.size, labels) else None

        shrink(self.failure.run.labels, tried)

    def _smaller(self) -> bool:
        """Lower each parameter as far as the failure remains. Return True if one has changed."""
        before, chance = self.size, random.Random(0)
        for name, values in before.raised.items():
            labels = self.failure.run.labels
            ways = None, *[chance] * (_IMITATIONS if labels else 0)
            smaller = (self.size.with_value(name, value) for value in values)
            any(self._fails(size, labels, way) for size in smaller for way in ways)
        return self.size != before

    def _fails(
        self, size: Size, labels: Sequence[Label], chance: random.Random | None = None
    ) -> bool:
        """Return True, and keep the failure, if these steps fail in the same way in a size."""
        instance = self.sizes.instance(size.parameters) if self.budget > 0 else None
        if instance is None:
            return False
        run, last = followed(instance, self.failure.run.states[0], labels, chance), self.failure
        wanted = last.divergence.label
        if not run.states or (wanted and all(one.action != wanted.action for one in run.labels)):
            return False
        self.budget -= 1
        found = self.code.failure(instance, size.parameters, [run])
        if found is not None and found.hangs:
            self.budget = 0
        if found is None or found.key != last.key:
            return False
        self.size, self.failure = size, found
        return True

    def fixed_parameter(self) -> str | None:
        """The parameter whose value the adapter or the code is not made for, if that is the cause.

        The failure has been shrunk, so it needs each parameter that is still raised.
        """
        raised, divergence = list(self.size.raised), self.failure.divergence
        if divergence.label is None or divergence.outcome is Outcome.ADAPTER_ERROR:
            return next(iter(raised), None)
        return next((name for name in raised if self._is_fixed(name)), None)

    def _is_fixed(self, name: str) -> bool:
        """True if the code is never told a parameter, and is right for its next lower value."""
        run, lower = self.failure.run, self.size.raised[name][-1]
        refuses = self.failure.divergence.outcome in (Outcome.STEP_REFUSED, Outcome.INCONCLUSIVE)
        labels = run.labels[:-1] if refuses else run.labels
        if self.failure.hangs:
            return False
        if name in self.sizes.node_sets:
            fits = not self.failure.has_begin and len(_nodes(labels, name)) <= lower
        else:
            smaller = self.sizes.instance(self.size.with_value(name, lower).parameters)
            fits = bool(smaller and followed(smaller, run.states[0], labels).labels == labels)
        return fits and not self._is_read(name)

    def _is_read(self, name: str) -> bool:
        """True if the run ends otherwise when the parameter is no number."""
        parameters = {**self.size.parameters, name: "unused"}
        found = self.code.failure(self.instance, parameters, [self.failure.run])
        return found is None or found.divergence != self.failure.divergence


def _nodes(labels: Iterable[Label], node_set: str) -> set[Node]:
    """The nodes of a set that some steps name."""
    parts = parts_of([(one.parameters, one.choices) for one in labels])
    nodes = (one for one in parts if isinstance(one, Node))
    return {one for one in nodes if node_set in (one.sort.name, *dict(one.sort.groups))}
