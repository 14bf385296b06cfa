"""From an implementation's values to a spec's: by the spec's types, and by name."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from enum import Enum
from functools import cached_property, lru_cache, partial
from typing import Any, Protocol, TypeAlias, assert_never, cast

from quorate.language import Node, Spec
from quorate.language.collections.frozen import freeze
from quorate.language.ir import types
from quorate.language.ir.unions import is_mixed
from quorate.language.schema.shape import SpecSchema, parameter_attributes, shape_of
from quorate.language.values.core import FrozenBag, FrozenMap, Text, Value
from quorate.language.values.frozen_dicts import CLASSES
from quorate.language.values.tuples import Row
from quorate.support.annotations import annotations_of
from quorate.traces.partial_states import IGNORE, AnyOf
from quorate.traces.trace import Setting

from .results import is_fixed

Wire: TypeAlias = Callable[..., Value] | tuple[type, ...] | None
"""The translation of one message class to the spec.

A record class takes `sender` and `to` from the envelope, and its other fields from the message. A
tuple of record classes picks the first whose ends are nodes. A function is called with sender,
receiver (None for a site that is not a node) and message. None omits the message.
"""

_Converter: TypeAlias = Callable[[Any], Value]

_ATOMS: dict[type, type] = {types.BoolType: bool, types.IntType: int, types.NodeType: Node}
"""By kind of type, the class of the values that need no conversion."""


def itself(value: Any) -> Any:
    """The identity function."""
    return value


class TrackedSequence(Protocol):
    """A sequence that tracks its changes, so that readers need not compare it in full."""

    @property
    def revision(self) -> int:
        """A number that grows with every change."""

    def unchanged_since(self, revision: int) -> int:
        """The length of the prefix that is unchanged since an earlier revision."""

    def tail(self, start: int) -> tuple[Any, ...]:
        """The items but for the first `start` of them."""


class MappedSequence:
    """A growing sequence, of which the adapter writes each item by itself.

    So a simulation need not write a long log again for every entry that is appended to it.
    """

    __slots__ = ("items", "revision", "write")

    def __init__(
        self, items: TrackedSequence, write: Callable[[Iterable[Any]], tuple[Value, ...]]
    ) -> None:
        """The sequence as it is now."""
        self.items = items
        self.write = write
        self.revision = items.revision

    def image(self, start: int = 0) -> tuple[Value, ...]:
        """The sequence as the spec writes it, but for its first items."""
        return self.write(self.items.tail(start))


@lru_cache(maxsize=16)
def _translation(
    spec: type[Spec],
    parameters: tuple[tuple[str, Any], ...],
    number: Callable[[Any], int],
    name: Callable[[Any], Any],
) -> ValueTranslator:
    """Cached, since thousands of sessions share the same parameters."""
    given = dict(parameters)
    for attribute in parameter_attributes(spec):
        if isinstance(given.get(attribute.name), str):
            given[attribute.name] = attribute.annotation[given[attribute.name].upper()]
    return ValueTranslator(shape_of(spec, given), number, name)


@dataclass(frozen=True)
class ValueTranslator:
    """Converts a core's values to the types of a spec instance."""

    shape: SpecSchema
    number: Callable[[Any], int] = int
    """See `Vocabulary.number`."""
    name: Callable[[Any], Any] = itself
    """See `Vocabulary.name`."""

    @classmethod
    def of(
        cls,
        spec: type[Spec],
        parameters: Mapping[str, Setting | Enum],
        number: Callable[[Any], int] = int,
        name: Callable[[Any], Any] = itself,
    ) -> ValueTranslator:
        """For a spec with the parameters of a trace, where enumerations go by member name."""
        return _translation(cast(Any, spec), tuple(parameters.items()), number, name)

    def __deepcopy__(self, memo: object) -> ValueTranslator:
        """Copies of a session share their translation."""
        return self

    @cached_property
    def nodes(self) -> dict[str, Node]:
        """All nodes by name, those of a sort in order."""
        every = self.shape.universe.nodes.values()
        return {n.name: n for nodes in every for n in sorted(nodes, key=lambda node: node.index)}

    def names(self, *sets: str) -> tuple[str, ...]:
        """The names of the nodes of some node sets, or of all. KeyError where one is unknown."""
        universe = self.shape.universe.nodes
        wanted = {node for name in sets for node in universe[name]}
        return tuple(n for n, node in self.nodes.items() if not sets or node in wanted)

    def names_in(self, variable: str) -> tuple[str, ...]:
        """The names of the nodes that a variable, a set or a map of nodes, is about."""
        return self._names_in.get(variable, ())

    @cached_property
    def _names_in(self) -> dict[str, tuple[str, ...]]:
        found = {}
        for variable, shape in self.shape.variables.items():
            match shape.type:
                case (
                    types.SetType(types.NodeType(s))
                    | types.MapType(types.NodeType(s))
                    | types.DictType(key=types.NodeType(s))
                ):
                    found[variable] = self.names(s.name)
        return found

    def records_in(self, variable: str) -> tuple[type, ...]:
        """The element classes of a variable. Raises TypeError unless it is a set of records."""
        shape = self.shape.variables[variable]
        match shape.type:
            case types.SetType(types.UnionType(variants)):
                return tuple(self.shape.universe.records[variant.name] for variant in variants)
            case types.SetType(types.RecordType(name)):
                return (self.shape.universe.records[name],)
            case _:
                raise TypeError(f"{variable} is no set of records: {shape.type}")

    def message(self, wires: Mapping[type, Wire], sender: str, to: str, message: Any) -> Value:
        """A message as the spec writes it, None where it leaves it out.

        A class that is not in `wires` is written as the record of the same name. Raises LookupError
        where the spec has none, AttributeError where the message lacks a field of the record.
        """
        name = type(message).__name__
        wire = wires.get(type(message), self.shape.universe.records.get(name, LookupError))
        ends = {"sender": sender, "to": to}
        if isinstance(wire, tuple):
            strange = {name for name, end in ends.items() if end not in self.nodes}
            fitting = (cls for cls in wire if not strange & annotations_of(cls).keys())
            wire = next(fitting, LookupError)
        if wire is None:
            return None
        if wire is LookupError:
            raise LookupError(f"the spec has no record {name}, and the vocabulary no wire for it")
        kind = self.shape.resolver.record_types.get(getattr(wire, "__name__", ""))
        if kind is None or not isinstance(wire, type):
            return wire(self.nodes.get(sender), self.nodes.get(to), message)
        return self._record(kind, lambda name: ends.get(name) or getattr(message, name))

    def variable(self, name: str, value: Any) -> Value:
        """A value as that of a variable; one that the spec does not have is left as it is."""
        shape = self.shape.variables.get(name)
        return value if shape is None else self._converter(shape.type)(value)

    def value(self, kind: types.Type, value: Any) -> Value:
        """A value of a core as a type of the spec; a value of that type is its own.

        Integers go through `number` if needed, and nodes through `name`; for `Node | None`, an
        unknown name becomes None. Enumerations are matched by value, records by field, and union
        variants by class name. A map may be given as pairs, and may omit node or integer keys whose
        value is None. Raises KeyError, ValueError or AttributeError if the value does not fit.
        """
        return self._converter(kind)(value)

    @cached_property
    def _converters(self) -> dict[int, tuple[types.Type, _Converter]]:
        """Keyed by identity, since hashing a nested type is slow. An entry keeps its type alive."""
        return {}

    def _converter(self, kind: types.Type) -> _Converter:
        """The conversion to a type. It runs after every step, so the type is inspected once."""
        if known := self._converters.get(id(kind)):
            return known[1]
        plain = self._plain_converter(kind)
        own = _ATOMS.get(type(kind))

        def convert(value: Any) -> Value:
            if type(value) is own or value is IGNORE:
                return value
            if isinstance(value, MappedSequence):
                return value.image()
            if isinstance(value, AnyOf):
                return AnyOf(tuple(map(convert, value.values)))
            return plain(value)

        self._converters[id(kind)] = kind, convert
        return convert

    def _plain_converter(self, kind: types.Type) -> _Converter:
        match kind:
            case types.BoolType():
                return itself
            case types.IntType():
                return lambda value: value if isinstance(value, int) else self.number(value)
            case types.EnumType("str"):
                return Text
            case types.RecordType("tuple"):
                return lambda value: self._record(kind, partial(getattr, Row(*value)))
            case types.EnumType(name):
                member = self.shape.universe.enums[name]
                return lambda value: member(value.value if isinstance(value, Enum) else value)
            case types.NodeType():
                return lambda value: (
                    value if isinstance(value, Node) else self.nodes[self.name(value)]
                )
            case types.OptionType(inner):
                some = self._converter(inner)
                return lambda value: (
                    None if value is None or self._nobody(inner, value) else some(value)
                )
            case types.DictType():
                left = self._converter(kind.key)
                right = self._converter(kind.value)
                make = CLASSES[kind.name].of
                return lambda pairs: make({left(k): right(v) for k, v in dict(pairs).items()})
            case types.RecordType(name):
                record = self.shape.universe.records[name]
                return lambda value: (
                    value
                    if isinstance(value, record) and is_fixed(value)
                    else self._record(kind, partial(getattr, value))
                )
            case types.UnionType() if is_mixed(kind):
                return freeze
            case types.UnionType(variants):
                by_name = {variant.name: self._converter(variant) for variant in variants}
                return lambda value: by_name[type(value).__name__](value)
            case types.SetType(element) | types.SeqType(element):
                item = self._converter(element)
                collect = frozenset if isinstance(kind, types.SetType) else tuple
                return lambda value: collect(map(item, value))
            case types.BagType(element):
                item = self._converter(element)
                return lambda value: FrozenBag((item(element), n) for element, n in value.items())
            case types.MapType(key, inner):
                return self._map_converter(key, inner)
            case _:
                assert_never(kind)

    def _record(self, kind: types.RecordType, field: Callable[[str], Any]) -> Value:
        make = self.shape.universe.records[kind.name]
        return make(**{name: self._converter(inner)(field(name)) for name, inner in kind.fields})

    def _map_converter(self, key: types.Type, inner: types.Type) -> _Converter:
        absent: dict[Value, Value] = {}
        match key, inner:
            case types.NodeType(sort), types.OptionType():
                absent = dict.fromkeys(self.shape.universe.nodes[sort.name])
            case types.IntType(low, high), types.OptionType():
                absent = dict.fromkeys(range(low, high + 1))
        left = self._converter(key)
        right = self._converter(inner)
        return lambda pairs: FrozenMap(absent | {left(k): right(v) for k, v in dict(pairs).items()})

    def _nobody(self, kind: types.Type, value: Any) -> bool:
        if not isinstance(kind, types.NodeType) or isinstance(value, Node):
            return False
        return self.name(value) not in self.nodes
