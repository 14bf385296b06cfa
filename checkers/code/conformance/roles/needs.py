"""Finds what the steps of an action wait for, by trying them with less in some variables."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import lru_cache

from quorate.harness.designs import state_like
from quorate.harness.false_guards import is_counted, without_messages
from quorate.language.instance import Instance
from quorate.language.observable import observable
from quorate.language.values.core import FrozenBag, FrozenMap, State, Value
from quorate.language.values.labels import Label, Trap
from quorate.traces.formatting import is_record

from .sample import SampledStep

_STEPS = 16  # of an action, that are tried


class StepNeeds:
    """The trials on one instance, which has the `start` state."""

    def __init__(self, instance: Instance, start: State) -> None:
        self._semantics = observable(instance)
        self._names = [variable.name for variable in instance.ir.variables]
        self._start = dict(zip(self._names, start, strict=True))
        self._empty = {name: without_messages(value) for name, value in self._start.items()}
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
            for message, alone in _singles(empty[name], before[name])
            if not self._is_disabled(step, {**empty, name: alone})
        ]

    def exchanged(
        self, step: SampledStep, network: Collection[str], own: Value, new: Value
    ) -> tuple[State, Label]:
        """The state and the label of a step, if the only message is a `new` one for its `own`."""
        before = self._named(step)
        values = {name: self._empty[name] for name in network}
        for name in network:
            for message, alone in _singles(self._empty[name], before[name]):
                if message == own:
                    values[name] = _replaced(alone, own, new)
        parameters = tuple((name, new if x == own else x) for name, x in step.label.parameters)
        return tuple({**before, **values}.values()), replace(step.label, parameters=parameters)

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


def taken_out(before: Value, after: Value) -> set[Value]:
    """The messages that a step takes out of a set, a sequence, a bag, or one for each node."""
    return set(Counter(_contents(before)) - Counter(_contents(after)))


@lru_cache(1 << 12)
def messages_in(value: Value) -> frozenset[Value]:
    """The messages in the value of a variable."""
    return frozenset(_contents(value))


def _contents(value: Value) -> Iterator[Value]:
    if isinstance(value, Mapping):
        for key, part in value.items():
            yield from [key] * part if _is_copies(value, key) else _contents(part)
    elif _has_channels(value):
        for channel in value:
            yield from channel
    elif _is_collection(value):
        yield from value


def _is_collection(value: Value) -> bool:
    return isinstance(value, frozenset | tuple) and not is_record(value)


def _has_channels(value: Value) -> bool:
    """True for a sequence of sets or of sequences, which may be a function from the nodes."""
    if not (isinstance(value, tuple) and _is_collection(value) and all(map(_is_collection, value))):
        return False
    return not any(isinstance(x, tuple) and x and isinstance(x[0], str) for x in value)


def _is_copies(mapping: Mapping[Value, Value], key: Value) -> bool:
    return isinstance(mapping, FrozenBag) or is_counted(key, mapping[key])


def _singles(empty: Value, full: Value) -> Iterator[tuple[Value, Value]]:
    """Yield each message of a `full` variable, with the value that has this message alone."""
    if full == empty:
        return
    if isinstance(full, FrozenMap) and isinstance(empty, Mapping):
        for key, part in full.items():
            if _is_copies(full, key):
                yield key, type(full)({**empty, key: min(part, 1)})
                continue
            for message, alone in _singles(empty.get(key, _fresh(part)), part):
                yield message, type(full)({**empty, key: alone})
    elif _is_collection(full) and isinstance(empty, tuple) and len(full) == len(empty):
        for at, part in enumerate(full):
            for message, alone in _singles(empty[at], part):
                yield message, type(full)((*empty[:at], alone, *empty[at + 1 :]))
    elif _is_collection(full):
        yield from ((message, type(full)([message])) for message in full)
    else:
        yield full, full


def _fresh(part: Value) -> Value:
    """The empty value under a key that the first state does not have."""
    return FrozenMap() if isinstance(part, Mapping) and not is_record(part) else None


def _replaced(value: Value, old: Value, new: Value) -> Value:
    """A value with one message for another."""
    if value == old:
        return new
    if isinstance(value, FrozenMap):
        items = value.items()
        return type(value)({new if k == old else k: _replaced(x, old, new) for k, x in items})
    if _is_collection(value):
        return type(value)(_replaced(part, old, new) for part in value)
    return value
