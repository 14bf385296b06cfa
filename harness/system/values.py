"""Translates between the values of a spec and plain ones, in which a node is its name."""

from __future__ import annotations

from collections import Counter, OrderedDict, deque
from collections.abc import Mapping
from collections.abc import Set as AbstractSet
from enum import Enum
from typing import Any

from quorate.language.collections.collections import Bag, Nodes, Set
from quorate.language.collections.frozen import freeze
from quorate.language.cpython.declared_types import (
    ANYTHING,
    DeclaredCollection,
    DeclaredEnum,
    DeclaredMap,
    DeclaredRecord,
    DeclaredStr,
    DeclaredType,
    DeclaredUnion,
)
from quorate.language.cpython.machine import SpecMachine
from quorate.language.roles.library import library_variables
from quorate.language.semantics import Semantics, is_untyped
from quorate.language.spellings import table
from quorate.language.values.core import FrozenBag, Node, Value
from quorate.language.values.mutable_records import original_class
from quorate.language.values.tuples import Row, assembled, rebuilt
from quorate.support.errors import UsageError
from quorate.traces.formatting import is_record, record_fields, show
from quorate.traces.partial_states import AnyOf
from quorate.traces.plain_values import plain, stands_for

from ..lockstep.external import ExternalResult
from ..lockstep.results import result_differences

_SETS = Set, set, frozenset
_LISTS = list, tuple, deque


class SpecValues:
    """The values of one instance. Those of a module are compared with plain ones as they are."""

    inherited = frozenset[str]()
    """The variables that it has from Quorate's library."""

    def __init__(self, parameters: dict[str, Any]) -> None:
        self.parameters = parameters
        """Its parameters or constants, as plain values."""

    def plain(self, value: Value) -> Any:
        """A value of the spec, for the code."""
        return plain(value)

    def shown(self, variable: str, item: Any) -> Value:
        """A plain value of a variable, in a form that can be compared with the spec's."""
        return item

    def message(self, variable: str, depth: int, item: Any) -> Value:
        """The same for an element of a collection that lies behind so many keys."""
        return item

    def result(self, action: str, item: Any) -> Value:
        """The same for the result of a step."""
        return item

    def agrees(self, shown: Value, value: Value) -> bool:
        """True if a result of `shown` or `message` is a value of the spec."""
        return stands_for(shown, value)


def values_of(semantics: Semantics | None) -> SpecValues:
    """The values of a class or of a module. Raises UsageError for a spec that is neither."""
    if is_untyped(semantics):
        constants = semantics.constants()  # type: ignore[union-attr]
        return SpecValues({name: plain(value) for name, value in constants.items()})
    if (machine := getattr(semantics, "machine", None)) is None:
        raise UsageError("a `System` needs the class or the module of its spec")
    return ClassValues(machine)


class _TypedResult(ExternalResult):
    """A result as the action's return type reads it. That may be wrong, so `given` counts too."""

    def __init__(self, typed: Value, given: Any) -> None:
        self._forms = typed, given

    def __repr__(self) -> str:
        return show(self._forms[0])

    def stands_for(self, value: Value) -> bool:
        """See `ExternalResult`."""
        return not all(result_differences(value, form) for form in self._forms)


class ClassValues(SpecValues):
    """The values of a class. An item that does not fit its type stays, and so will differ."""

    def __init__(self, machine: SpecMachine) -> None:
        program = machine.program
        self._types = {name: variable.declared for name, variable in program.variables.items()}
        actions = machine.rules.actions.values()
        self._results = {x.name: x.declared_result(program) for x in actions if not x.is_silent}
        self._nodes = {node.name: node for node in program.hints.nodes}
        self.inherited = frozenset(library_variables(program.spec)) & self._types.keys()
        parameters = {
            name: [node.name for node in sorted(value)] if isinstance(value, Nodes) else value
            for name, value in program.parameters.items()
        }
        super().__init__(parameters)

    def plain(self, value: Value) -> Any:
        """See `SpecValues`. A record keeps its class."""
        match value:
            case Node():
                return value.name
            case Enum():
                return value
            case str():
                return str(value)
            case _ if is_record(value):
                return rebuilt(original_class(type(value)), value, self.plain)
            case tuple():
                return tuple(map(self.plain, value))
            case frozenset():
                return frozenset(map(self.plain, value))
            case Mapping():
                return {self.plain(key): self.plain(part) for key, part in value.items()}
        return value

    def shown(self, variable: str, item: Any) -> Value:
        """See `SpecValues`."""
        return self._value(item, self._types.get(variable, ANYTHING))

    def message(self, variable: str, depth: int, item: Any) -> Value:
        """See `SpecValues`."""
        declared = self._types[variable]
        for _ in range(depth):
            declared = declared.inner(None)
        return freeze(self._value(item, getattr(declared, "element", ANYTHING)))

    def result(self, action: str, item: Any) -> Value:
        """See `SpecValues`."""
        if (declared := self._results.get(action, ANYTHING)) is ANYTHING:
            return item
        typed = self._value(item, declared)
        return _TypedResult(typed, item) if result_differences(typed, item) else item

    def agrees(self, shown: Value, value: Value) -> bool:
        """See `SpecValues`."""
        return bool(shown == value)

    def _value(self, item: Any, declared: DeclaredType) -> Value:
        if item is None or type(item) in (int, bool):
            return item
        if isinstance(item, AnyOf):
            return AnyOf(tuple(self._value(option, declared) for option in item.values))
        match declared:
            case DeclaredStr():
                return item.value if isinstance(item, Enum) else item
            case DeclaredEnum():
                return self._member(item, declared)
            case DeclaredUnion():
                return self._variant(item, declared)
            case DeclaredRecord():
                return self._record(item, declared)
            case DeclaredMap() if isinstance(item, Mapping):
                return self._map(item, declared.key, declared.value)
            case DeclaredCollection():
                return self._collection(item, declared)
        return self._untyped(item)

    def _member(self, item: Any, declared: DeclaredEnum) -> Value:
        first = next(iter(declared.members), None)
        if isinstance(item, Enum) and type(item) is not type(first):
            item = item.value if isinstance(item.value, str) else item.name
        if not isinstance(item, str):
            return item
        if isinstance(first, Enum):
            return next(iter(table.members_in(type(first)).readings(item)), item)
        return self._nodes.get(item, item) if isinstance(first, Node) else item

    def _variant(self, item: Any, declared: DeclaredUnion) -> Value:
        """A record of the code stands for the variant with the name of its class."""
        variants = [x for x in declared.variants if getattr(x, "members", None) != (None,)]
        records = [x for x in variants if isinstance(x, DeclaredRecord)]
        named = [x for x in records if x.cls.__name__ == type(item).__name__]
        if len(only := named or variants) == 1:
            return self._value(item, only[0])
        readings = ((variant, self._value(item, variant)) for variant in variants)
        fitting = [value for variant, value in readings if variant.has(value)]
        return fitting[0] if len(fitting) == 1 else item

    def _record(self, item: Any, declared: DeclaredRecord) -> Value:
        """Fields that the spec lacks are left out."""
        fields = declared.fields
        if isinstance(item, Mapping):
            given = dict(item)
        elif is_record(item) and declared.cls is not tuple:
            given = dict(record_fields(item))
        elif isinstance(item, _LISTS) and len(item) == len(fields):
            given = dict(zip(fields, item, strict=True))
        else:
            return item
        if not fields.keys() <= given.keys():
            return item
        values = {name: self._value(given[name], inner) for name, inner in fields.items()}
        if issubclass(declared.cls, dict):
            return values
        return assembled(
            Row if declared.cls is tuple else declared.cls, map(freeze, values.values())
        )

    def _map(self, item: Mapping[Any, Any], key: DeclaredType, value: DeclaredType) -> Value:
        pairs = ((freeze(self._value(k, key)), self._value(v, value)) for k, v in item.items())
        return OrderedDict(pairs) if isinstance(item, OrderedDict) else dict(pairs)

    def _collection(self, item: Any, declared: DeclaredCollection) -> Value:
        if declared.cls is Bag and isinstance(item, Mapping):
            item = list(Counter(item).elements())
        is_unordered = declared.cls is Bag or declared.cls in _SETS
        if not (isinstance(item, _LISTS) or (is_unordered and isinstance(item, AbstractSet))):
            return item
        elements = (self._value(part, declared.element) for part in item)
        if declared.cls is Bag:
            return FrozenBag(Counter(map(freeze, elements)))
        return frozenset(map(freeze, elements)) if is_unordered else tuple(elements)

    def _untyped(self, item: Any) -> Value:
        """In a place without an annotation, only the names of nodes are translated."""
        match item:
            case str():
                return self._nodes.get(item, item)
            case _ if is_record(item):
                return rebuilt(type(item), item, self._untyped)
            case Mapping():
                return self._map(item, ANYTHING, ANYTHING)
            case AbstractSet():
                return frozenset(freeze(self._untyped(part)) for part in item)
            case list() | tuple() | deque():
                return tuple(map(self._untyped, item))
        return item
