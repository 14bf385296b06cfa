"""Finds what the steps of an action wait for, by trying them with less in some variables."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence

from quorate.harness.designs import state_like
from quorate.language.instance import Instance
from quorate.language.observable import observable
from quorate.language.values.core import FrozenMap, State, Value
from quorate.language.values.labels import Trap

from .sample import SampledStep

_STEPS = 16  # of an action, that are tried


class StepNeeds:
    """The trials on one instance. A variable is empty if it has its value in the `start` state."""

    def __init__(self, instance: Instance, start: State) -> None:
        self._semantics = observable(instance)
        self._names = [variable.name for variable in instance.ir.variables]
        self._start = dict(zip(self._names, start, strict=True))
        self._own_start = state_like(self._semantics, start)

    def variables(self, steps: Sequence[SampledStep], among: Collection[str]) -> frozenset[str]:
        """The variables that must not be empty for some of the steps."""
        return frozenset(
            name
            for name in among
            if any(self._is_disabled(step, {name: self._start[name]}) for step in _some(steps))
        )

    def several_messages(self, steps: Sequence[SampledStep], network: Collection[str]) -> bool:
        """True if some step is disabled with any single one of the messages in these variables."""
        empty = {name: self._start[name] for name in network}
        for step in _some(steps):
            before = self._named(step)
            singles = (
                {**empty, name: value}
                for name in network
                for value in _with_one_part(empty[name], before[name])
            )
            if all(self._is_disabled(step, values) for values in (empty, *singles)):
                return True
        return False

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


def _some(steps: Sequence[SampledStep]) -> Sequence[SampledStep]:
    return steps[:: 1 + len(steps) // _STEPS]


def _with_one_part(empty: Value, full: Value) -> Iterator[Value]:
    """Yield the values that have one message of a `full` set, sequence, bag, or map of those."""
    if full == empty:
        return
    if isinstance(full, frozenset) and isinstance(empty, frozenset):
        yield from (type(full)(empty | {message}) for message in full - empty)
    elif isinstance(full, FrozenMap):
        known = empty if isinstance(empty, Mapping) else {}
        for key, part in full.items():
            parts = _with_one_part(known[key], part) if key in known else [part]
            yield from (type(full)({**known, key: single}) for single in parts)
    elif isinstance(full, tuple) and isinstance(empty, tuple) and len(full) == len(empty):
        for at, part in enumerate(full):  # It has a channel for each of the nodes `1..n`.
            parts = _with_one_part(empty[at], part)
            yield from (type(full)((*empty[:at], single, *empty[at + 1 :])) for single in parts)
    elif isinstance(full, tuple):
        yield from (type(full)([message]) for message in full)
    else:
        yield full
