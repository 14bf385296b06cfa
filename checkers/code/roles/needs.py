"""Finds what the steps of an action wait for, by trying them with less in some variables."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace

from quorate.harness.designs import state_like
from quorate.harness.in_flight import joined, replaced, singles
from quorate.language.instance import Instance
from quorate.language.observable import observable
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label, Trap

from .sample import SampledStep

_STEPS = 16  # of an action, that are tried


class StepNeeds:
    """The trials on one instance, which has the `start` state and these `empty` variables."""

    def __init__(self, instance: Instance, start: State, empty: Mapping[str, Value]) -> None:
        self._semantics = observable(instance)
        self._names = [variable.name for variable in instance.ir.variables]
        self._start = dict(zip(self._names, start, strict=True))
        self._empty = empty
        self._own_start = state_like(self._semantics, start)

    def variables(self, steps: Sequence[SampledStep], among: Collection[str]) -> frozenset[str]:
        """The variables that some of the steps need, or else those of which they need any one."""
        tried = some(steps)
        empty = {name: self._empty[name] for name in among}
        needed = (x for x in among if any(self._is_disabled(step, {x: empty[x]}) for step in tried))
        if found := frozenset(needed):
            return found
        return frozenset(
            name
            for step in tried
            if self._is_disabled(step, empty)
            for name in among
            if not self._is_disabled(step, {x: empty[x] for x in among if x != name})
        )

    def sufficient(self, step: SampledStep, network: Collection[str]) -> list[Value] | None:
        """The messages on their way, of which each alone enables a step. None if it needs none."""
        empty = {name: self._empty[name] for name in network}
        if not self._is_disabled(step, empty):
            return None
        before = self._named(step)
        return [
            message
            for name in network
            for message, alone in singles(empty[name], before[name])
            if not self._is_disabled(step, {**empty, name: alone})
        ]

    def exchanged(
        self, step: SampledStep, network: Collection[str], own: Value, new: Value
    ) -> tuple[State, Label]:
        """The state and the label of a step, if the only message is a `new` one for its `own`."""
        before = self._named(step)
        values = {name: self._empty[name] for name in network}
        for name in network:
            for message, alone in singles(self._empty[name], before[name]):
                if message == own:
                    values[name] = replaced(alone, own, new)
        parameters = tuple((name, new if x == own else x) for name, x in step.label.parameters)
        return tuple({**before, **values}.values()), replace(step.label, parameters=parameters)

    def crowded(self, step: SampledStep, network: Collection[str], other: SampledStep) -> State:
        """The state of a step, if the messages of another step's state are on their way too."""
        values = zip(self._names, step.before, other.before, strict=True)
        return tuple(joined(own, more) if name in network else own for name, own, more in values)

    def _named(self, step: SampledStep) -> dict[str, Value]:
        return dict(zip(self._names, step.before, strict=True))

    def _is_disabled(self, step: SampledStep, values: Mapping[str, Value]) -> bool:
        """True if other values in some variables rule a step out."""
        before = self._named(step)
        if self._own_start is None or values.items() <= before.items():
            return False
        new = {name: x for name, x in {**before, **values}.items() if x != self._start[name]}
        if (state := self._semantics.assigned(self._own_start, new)) is None:
            return False
        outcomes = self._semantics.outcomes(state, step.label)
        return all(isinstance(outcome.target, Trap) for outcome in outcomes)


def some(steps: Sequence[SampledStep]) -> Sequence[SampledStep]:
    """As many of an action's steps as are tried."""
    return steps[:: 1 + len(steps) // _STEPS]
