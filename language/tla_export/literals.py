"""Values of states as terms, in the form in which TLC prints them."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from ..ir import types
from ..values.core import Node, Value, order_key, variant_name
from ..values.domains import values_of
from ..values.enums import name_of
from ..values.tuples import field_value
from ..values.universe import Universe
from .layout import text
from .terms import SetOrTuple, Term, TlaName
from .vocabulary import NONE, TlaNotation


@dataclass(frozen=True)
class TlaLiteralWriter:
    """Writes values. `node` names a model value. With a `universe`, a dict has all its slots."""

    words: TlaNotation
    node: Callable[[Node], str] = str
    universe: Universe | None = None

    def term(self, value: Value, kind: types.Type) -> Term:
        """A value of a type."""
        match kind:
            case types.EnumType():
                return self.words.literal(name_of(value))
            case types.NodeType(sort):
                return TlaName(str(value.index + 1) if sort.ordered else self.node(value))
            case types.OptionType(inner):
                return NONE if value is None else self.term(value, inner)
            case types.RecordType(name, fields):
                parts = value if name == "tuple" else [field_value(value, one) for one, _ in fields]
                return self.words.record(kind, map(self.term, parts, (of for _, of in fields)))
            case types.UnionType(variants):
                return self.term(value, variant_of(value, variants))
            case types.SetType(element):
                elements = sorted(value, key=order_key)
                return SetOrTuple("{", tuple(self.term(one, element) for one in elements), "}")
            case types.SeqType(element):
                return SetOrTuple("<<", tuple(self.term(one, element) for one in value), ">>")
            case types.MapType(key, inner):
                keys = value if self.universe is None else values_of(key, self.universe)
                return self._function({one: value[one] for one in keys}, key, inner)
            case types.BagType(element, copies):
                return self._function(value, element, types.IntType(1, copies))
        return TlaName(str(value).upper())

    def _function(self, value: Value, key: types.Type, inner: types.Type) -> Term:
        pairs = [
            f"{text(self.term(one, key))} :> {text(self.term(value[one], inner))}"
            for one in sorted(value, key=order_key)
        ]
        return TlaName(f"({' @@ '.join(pairs)})" if pairs else "<<>>")


def variant_of(value: Value, variants: tuple[types.RecordType, ...]) -> types.RecordType:
    """The type of a value of a union."""
    return next(one for one in variants if one.name == variant_name(value))
