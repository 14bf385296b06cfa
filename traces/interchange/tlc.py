"""A trace as TLC's `-dumpTrace json` writes it, for the module that `quorate export` makes.

Sets become arrays, and functions objects whose keys are text, as in `tlc2.module.Json`.
"""

from __future__ import annotations

import json

from quorate.language.ir import types
from quorate.language.ir.nodes import SpecIR
from quorate.language.tla_export.layout import text
from quorate.language.tla_export.literals import TlaLiteralWriter, variant_of
from quorate.language.tla_export.vocabulary import NONE, TlaNotation
from quorate.language.values.core import Value, order_key
from quorate.language.values.enums import name_of
from quorate.language.values.tuples import field_value

from ..itf.values import Json
from ..trace import Trace


def tlc_json(trace: Trace, ir: SpecIR) -> str:
    """The document, in one line as TLC has it."""
    writer = TlcValueWriter(ir)
    states = [[number, writer.state(state)] for number, state in enumerate(trace.states, start=1)]
    if trace.loop is not None and trace.is_lasso:
        states[-1] = states[trace.loop]  # the last step closes the lasso
    edges = [
        [states[index], writer.action(label.action, dict(label.parameters)), states[index + 1]]
        for index, label in enumerate(trace.labels)
    ]
    if trace.stops:
        edges.append([states[-1], {"name": "Stuttering"}, states[-1]])
    distinct = [state for number, state in enumerate(states, start=1) if state[0] == number]
    graph = {"action": edges, "state": distinct}
    return json.dumps({"counterexample": graph, "vars": writer.variables}) + "\n"


class TlcValueWriter:
    """Writes the values of a spec as TLC does those of its module."""

    def __init__(self, ir: SpecIR) -> None:
        self._ir = ir
        self._words = TlaNotation(ir)
        self.variables = list(self._words.variables.values())

    def state(self, state: tuple[Value, ...]) -> dict[str, Json]:
        """A state as a record."""
        kinds = self._words.types.values()
        values = (self.value(one, kind) for one, kind in zip(state, kinds, strict=True))
        return dict(zip(self.variables, values, strict=True))

    def action(self, name: str, given: dict[str, Value]) -> dict[str, Json]:
        """Describe a step in TLC's format."""
        action = next(one for one in self._ir.actions if one.name == name)
        context = {one.name: self.value(given[one.name], one.type) for one in action.parameters}
        about: dict[str, Json] = {"name": name}
        return about | ({"context": context, "parameters": list(context)} if context else {})

    def value(self, value: Value, kind: types.Type) -> Json:
        """A value of a type."""
        match kind:
            case types.EnumType():
                return self._words.text(name_of(value))
            case types.NodeType(sort):
                return value.index + 1 if sort.ordered else value.name
            case types.OptionType(inner):
                return NONE.text if value is None else self.value(value, inner)
            case types.RecordType("tuple", fields):
                return [self.value(value[at], of) for at, (_, of) in enumerate(fields)]
            case types.RecordType(_, fields):
                values = (self.value(field_value(value, name), inner) for name, inner in fields)
                return dict(self._words.tagged(kind, values, self._words.text(kind.name)))
            case types.UnionType(variants):
                return self.value(value, variant_of(value, variants))
            case types.SetType(element):
                return [self.value(one, element) for one in sorted(value, key=order_key)]
            case types.SeqType(element):
                return [self.value(one, element) for one in value]
            case types.MapType(key, inner):
                return self._function(value, key, inner)
            case types.BagType(element, copies):
                return self._function(value, element, types.IntType(1, copies))
        return value

    def _function(self, value: Value, key: types.Type, inner: types.Type) -> Json:
        keys = sorted(value, key=order_key)
        values = [self.value(value[one], inner) for one in keys]
        domain = [self.value(one, key) for one in keys]
        if domain == list(range(1, len(keys) + 1)) and bool not in map(type, domain):  # True == 1
            return values
        names = (text(TlaLiteralWriter(self._words).term(one, key)).strip('"') for one in keys)
        return dict(zip(names, values, strict=True))
