"""A trace as Python, to be pasted: the calls on the spec's class that take the same steps."""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Mapping
from enum import Enum, Flag
from typing import Any

from quorate.language.instance import Instance
from quorate.language.ir.types import NodeSort
from quorate.language.values.core import FrozenBag, Node, Value
from quorate.language.values.labels import Label
from quorate.language.values.tuples import Row

from ..formatting import is_record, record_fields, sorted_values
from ..trace import Trace


def as_code(trace: Trace, instance: Instance) -> str:
    """Write a Python program that takes the steps of a trace and asserts its claim.

    Raises ValueError for an instance that has no Python class.
    """
    if instance.spec is None:
        raise ValueError(f"{instance.name} was read from text: there is no class to call")
    writer = _PythonValueWriter()
    given = {**instance.parameters, **dict.fromkeys(instance.flaws, True)}
    arguments = ", ".join(f"{name}={writer.value(value)}" for name, value in given.items())
    made = f"spec = {writer.named(instance.spec)}({arguments})"
    steps = [*writer.start(trace, instance.spec(**given))]
    for number, label in enumerate(trace.labels, start=1):
        if number - 1 == trace.loop:
            steps.append("for _ in range(2):  # and so on, for ever")
        steps += ("    " * trace.repeats(number) + line for line in writer.step(label))
    if trace.meta.trap is not None:
        steps += writer.step(trace.meta.trap.label)
    if trace.claim:
        steps.append(_claim(trace, instance.spec))
    return "\n".join([*writer.imports(), "", made, *writer.nodes(), *steps])


def _claim(trace: Trace, spec: type) -> str:
    """Write the final claim, as an assertion if the spec has a method for it."""
    name = trace.meta.property
    kind = trace.meta.property_kind
    if kind in ("always", "sometimes") and hasattr(spec, name):
        return f"assert {'not ' if kind == 'always' else ''}spec.{name}()"
    return f"# {trace.claim}"


class _PythonValueWriter:
    """Writes values as Python, and collects the names they need."""

    def __init__(self) -> None:
        self._names: dict[str, set[str]] = {}
        self._sorts: dict[str, NodeSort] = {}

    def imports(self) -> Iterator[str]:
        """Yield the imports for the names used."""
        for module, names in sorted(self._names.items()):
            yield f"from {module} import {', '.join(sorted(names))}"

    def nodes(self) -> Iterator[str]:
        """The nodes of the sets of which some were used."""
        for sort in self._sorts.values():
            names = "".join(f"{Node(sort, index).name}, " for index in range(sort.size))
            yield f"{names if sort.size == 1 else names.removesuffix(', ')} = spec.{sort.name}"

    def start(self, trace: Trace, spec: Any) -> Iterator[str]:
        """Yield assignments for initial values that differ from the declared ones; see @start."""
        starts = zip(trace.variables, spec._state(), trace.states[0], strict=True)
        for name, declared, value in starts:
            if value != declared:
                yield f"spec.{name} = {self.value(value)}"

    def step(self, label: Label) -> Iterator[str]:
        """The call of an action."""
        call = f"spec.{label.action}({', '.join(self.value(v) for _, v in label.parameters)})"
        if not label.choices:
            yield call
            return
        choices = ", ".join(map(self.value, label.choices))
        self._names.setdefault("quorate.language", set()).add("choosing")
        yield f"with choosing({choices}):"
        yield f"    {call}"

    def named(self, cls: type) -> str:
        """The name of a class, which has to be imported."""
        name = cls.__qualname__.partition(".")[0]
        self._names.setdefault(cls.__module__, set()).add(name)
        return cls.__qualname__

    def value(self, value: Value) -> str:
        """An expression for a value."""
        match value:
            case Flag() if value.name not in type(value).__members__:
                return f"{self.named(type(value))}({value.value})"
            case Enum():
                return f"{self.named(type(value))}.{value.name}"
            case float():
                return 'float("inf")'
            case Node():
                self._sorts[value.sort.name] = value.sort
                return value.name
            case frozenset():
                inner = ", ".join(map(self.value, sorted_values(value)))
                return f"{{{inner}}}" if inner else "set()"
            case Row():
                return f"({', '.join(map(self.value, value))}{',' * (len(value) == 1)})"
            case tuple() if not is_record(value):
                return f"[{', '.join(map(self.value, value))}]"
            case FrozenBag():
                copies = ([one] * value[one] for one in sorted_values(value))
                return f"[{', '.join(map(self.value, itertools.chain(*copies)))}]"
            case Mapping():
                keys = sorted_values(value)
                return f"{{{', '.join(f'{self.value(k)}: {self.value(value[k])}' for k in keys)}}}"
        if is_record(value):
            fields = (f"{name}={self.value(one)}" for name, one in record_fields(value))
            return f"{self.named(type(value))}({', '.join(fields)})"
        return repr(value)
