"""The values of a TLA+ module as ITF JSON, which needs no types for them.

ITF has no model values, and a string would not tell `Nil` from `"Nil"`. So they are written as
`{"#unserializable": "Nil"}`.
"""

from __future__ import annotations

from collections.abc import Mapping

from quorate.language.base.kinds import NodeSort
from quorate.language.ir.types import Type
from quorate.language.values.core import Node, Value
from quorate.language.values.tla import (
    ModelNode,
    TlaRecord,
    TlaSequence,
    TlaSet,
    TlaString,
    tla_function,
    with_role,
)
from quorate.language.values.universe import Universe

from ..trace import TraceError
from .document import ItfDocument, object_at
from .values import Json, ValueCodec, fail, integer, pairs

MODEL_VALUES = "modelValues"
"""The key under `#meta` that a trace of a module has: the names in each set of model values."""


class TlaCodec(ValueCodec):
    """Encodes and decodes the values of one module."""

    def __init__(self, universe: Universe) -> None:
        super().__init__(universe)
        self._no_value = universe.no_value
        self._members = {node.name: node for nodes in universe.nodes.values() for node in nodes}

    def describe(self, value: Value) -> Json:
        """See `ValueCodec`."""
        match value:
            case str():
                return str(value)
            case Node():
                return {"#unserializable": value.name}
            case TlaRecord():
                return {str(name): self.describe(field) for name, field in value.items()}
        return super().describe(value)

    def decode(self, item: Json, kind: Type, where: str) -> Value:
        """See `ValueCodec`."""
        try:
            return self.recognise(item, where)
        except RecursionError:
            raise TraceError(f"{where}: values nested too deeply") from None

    def recognise(self, item: Json, where: str) -> Value:
        """See `ValueCodec`."""
        match item:
            case bool():
                return item
            case int() | {"#bigint": _}:
                return integer(item, where)
            case str():
                return with_role(TlaString(item), self._no_value)
            case {"#unserializable": str(name)}:
                return with_role(self._members.get(name) or ModelNode(name), self._no_value)
            case list(items) | {"#tup": list(items)}:
                return TlaSequence(self.recognise(element, where) for element in items)
            case {"#set": list(items)}:
                return TlaSet(self.recognise(element, where) for element in items)
            case {"#map": _}:
                return self._function(pairs(item, where, "a function"), where)
            case dict() if not any(name.startswith("#") for name in item):
                return self._function(list(item.items()), where)
        raise fail(where, "a value of TLA+", item)

    def _function(self, entries: list[tuple[Json, Json]], where: str) -> Value:
        function = tla_function(
            (self.recognise(key, where), self.recognise(value, where)) for key, value in entries
        )
        if len(function) < len(entries):
            raise TraceError(f"{where}: a function has an argument twice")
        return function


def codec_of(universe: Universe) -> ValueCodec:
    """The codec for the values of a spec."""
    return TlaCodec(universe) if universe.of_tla else ValueCodec(universe)


def model_values(universe: Universe) -> Mapping[str, list[str]]:
    """The item under `MODEL_VALUES`."""
    return {sort: [node.name for node in nodes] for sort, nodes in universe.nodes.items()}


def stored_universe(document: ItfDocument) -> Universe:
    """The model values of a document, for reading it without its module. Raises TraceError."""
    where = f"{document.path}: #meta, {MODEL_VALUES}"
    nodes: dict[str, tuple[Node, ...]] = {}
    for constant, names in object_at(document.meta[MODEL_VALUES], where).items():
        if not (isinstance(names, list) and all(isinstance(name, str) for name in names)):
            raise fail(where, "an array of names", names)
        sort = NodeSort(constant, len(names))
        nodes[constant] = tuple(ModelNode(name, sort, at) for at, name in enumerate(names))
    return Universe({}, {}, nodes, of_tla=True)
