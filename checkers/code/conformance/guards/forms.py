"""Gives CPython's states and labels the form that they have in a compiled instance.

Both forms are equal, but the IR's evaluator needs its own dicts, and an adapter its own classes.
"""

from __future__ import annotations

from dataclasses import replace
from functools import cache

from quorate.language.instance import Instance
from quorate.language.ir.capacity import OutOfCapacity
from quorate.language.ir.types import Type
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label
from quorate.traces.itf.values import ValueCodec


class InstanceForms:
    """The converter for one instance. A value that its type cannot hold stays as it is."""

    def __init__(self, instance: Instance) -> None:
        self._instance = instance
        self._actions = {action.name: action for action in instance.ir.actions}
        self._codec = ValueCodec(instance.universe)
        self._value = cache(self._converted)

    def state(self, state: State) -> State:
        """A state in the instance's form."""
        if not self._instance.compiled:
            return state
        return tuple(map(self._value, state, (x.type for x in self._instance.ir.variables)))

    def label(self, label: Label) -> Label:
        """A label in the instance's form."""
        if not self._instance.compiled:
            return label
        types = {x.name: x.type for x in self._actions[label.action].parameters}
        parameters = ((name, self._value(value, types[name])) for name, value in label.parameters)
        return replace(label, parameters=tuple(parameters))

    def can_save(self, state: State) -> bool:
        """False if a value has another type than its variable, such as None for a node."""
        try:
            for value, variable in zip(state, self._instance.ir.variables, strict=True):
                self._codec.encode(value, variable.type)
        except Exception:  # noqa: BLE001 - as in `_converted`
            return False
        return True

    def _converted(self, value: Value, kind: Type) -> Value:
        try:
            return self._codec.decode(self._codec.encode(value, kind), kind, "")
        except (Exception, OutOfCapacity):  # noqa: BLE001 - an unguarded step may store anything
            return value
