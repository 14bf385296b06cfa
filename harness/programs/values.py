"""The values of a spec as the JSON of a step-by-step adapter, in both directions."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from enum import Enum
from typing import Any

from quorate.language.cpython.machine import SpecMachine
from quorate.language.observable.reported import ReportStyle, as_argument
from quorate.language.observable.reported.containers import pairs_of
from quorate.language.observable.reported.of_class import ReportedClass
from quorate.language.observable.reported.scalars import tagged
from quorate.language.values.core import FrozenMap, Node, Value
from quorate.language.values.enums import name_of
from quorate.language.values.frozen_dicts import OrderedItems
from quorate.language.values.reported import Unknown, has_unknown
from quorate.language.values.tuples import Row, field_names, has_fields, is_row, rebuilt
from quorate.traces.partial_states import IGNORE
from quorate.traces.plain_values import plain, stands_for

from ..lockstep.external import ExternalResult
from .channel import encode
from .error_output import quoted


class JsonValues:
    """Writes and reads the values of one instance. Without a `machine`, no type is known."""

    def __init__(self, machine: SpecMachine | None) -> None:
        self._types: ReportedClass | None = None
        self._is_variant: Mapping[str, bool] = {}
        if machine is not None:
            hosts = {node.name: (node,) for node in machine.program.hints.nodes}
            self._types = ReportedClass(machine, ReportStyle(hosts=hosts))
            self._is_variant = self._types.declared_records()

    def written(self, value: Value) -> Any:
        """The JSON of a value. A record has a tag unless its declared type tells its class."""
        return as_argument(value, lambda name: self._is_variant.get(name, True))

    def read(self, variable: str, item: Any, expected: Value) -> Value:
        """The value of a variable, with IGNORE for its hidden parts. Raises WrongReport."""
        if self.stands_for(item, expected):
            return expected
        if self._types is None or variable not in self._types.variables:
            return IGNORE if _is_hidden(item) else item
        return _with_ignore(self._types.decoded(variable, item))

    def stands_for(self, item: Any, value: Value) -> bool:
        """True if some JSON is a way to write a value. This needs no declared type."""
        if type(item) is dict and item.get("tag") == "Some" and value is not None:
            return self._are(item.get("value"), [value])
        match value:
            case None:
                return item is None or item == {"tag": "Nothing", "value": []}
            case bool():
                return item is value
            case Enum():
                return type(item) is str and item in (name_of(value), name_of(value).lower())
            case int():
                is_plain = type(item) in (int, float)
                return bool(item == (value if is_plain else {"#bigint": str(value)}))
            case Node() | str() | float():
                return bool(item == as_argument(value))
            case frozenset():
                return self._are_in_any_order(tagged(item, "#set"), value)
            case Mapping():
                return self._is_map(item, value)
            case tuple() if type(value) is Row or not is_row(value) or type(item) is list:
                return self._are(tagged(item, "#tup"), value)
        return (is_row(value) or has_fields(value)) and self._is_record(item, value)

    def _are(self, items: Any, values: Any) -> bool:
        is_list = type(items) is list and len(items) == len(values)
        return is_list and all(map(self.stands_for, items, values))

    def _are_in_any_order(self, items: Any, values: Iterable[Value]) -> bool:
        left = list(values)
        if type(items) is not list or len(items) != len(left):
            return False
        for item in items:
            fitting = (index for index, value in enumerate(left) if self.stands_for(item, value))
            if (found := next(fitting, None)) is None:
                return False
            del left[found]
        return True

    def _is_map(self, item: Any, value: Mapping[Value, Value]) -> bool:
        if (pairs := pairs_of(item)) is None:
            return False
        entries = list(value.items())
        if "#map" not in item:  # The keys of an object are strings.
            entries = [(str(key) if type(key) is int else key, part) for key, part in entries]
        are = self._are if isinstance(value, OrderedItems) else self._are_in_any_order
        return are([list(pair) for pair in pairs], entries)

    def _is_record(self, item: Any, record: Value) -> bool:
        name = type(record).__name__
        if type(item) is dict and item.get("tag") == name:
            item = item.get("value") or {}
        elif self._is_variant.get(name):
            return False
        if type(item) is not dict or item.keys() != set(field_names(record)):
            return False
        return all(self.stands_for(part, getattr(record, field)) for field, part in item.items())


class UntypedJsonValues(JsonValues):
    """The values of a spec without types, which are compared with plain data as it is."""

    def __init__(self) -> None:
        super().__init__(None)

    def written(self, value: Value) -> Any:
        """The JSON of a value."""
        return plain(value)

    def read(self, variable: str, item: Any, expected: Value) -> Value:
        """The JSON of a variable, with IGNORE for its hidden parts."""
        return expected if stands_for(item, expected) else _with_hidden_parts(item)


def _with_hidden_parts(item: Any) -> Any:
    if _is_hidden(item):
        return IGNORE
    if isinstance(item, dict):
        return {key: _with_hidden_parts(part) for key, part in item.items()}
    return list(map(_with_hidden_parts, item)) if isinstance(item, list) else item


class JsonResult(ExternalResult):
    """The result of a step, as the program has written it."""

    def __init__(self, item: Any, values: JsonValues) -> None:
        self._item = item
        self._values = values

    def stands_for(self, value: Value) -> bool:
        """See `ExternalResult`."""
        return _is_hidden(self._item) or self._values.stands_for(self._item, value)

    def __repr__(self) -> str:
        return quoted(encode(self._item))


def _is_hidden(item: Any) -> bool:
    return type(item) is dict and "#ignore" in item


def _with_ignore(value: Value) -> Value:
    if not has_unknown(value):
        return value
    if isinstance(value, Unknown):
        return IGNORE
    if isinstance(value, Mapping):
        return FrozenMap({key: _with_ignore(part) for key, part in value.items()})
    if is_row(value) or has_fields(value):
        return rebuilt(type(value), value, _with_ignore)
    return tuple(map(_with_ignore, value))
