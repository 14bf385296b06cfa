"""Recognises a given value of a Python spec in an item, where no type says how to read it.

Spellings that need a type do not count, since they could be values of their own: null for an empty
collection, `"NoOne"` for None, a number for a node, a string for a record, and the form of one kind
of collection for another.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Iterable, Mapping
from enum import Enum
from itertools import chain
from typing import Any

from ..values.core import FrozenBag, Node, Value
from ..values.frozen_dicts import OrderedItems
from ..values.tuples import Row, field_names, has_fields, is_row
from . import table
from .ambiguities import Ambiguities


def form_of(record: Value) -> table.RecordForm:
    """The reader of a record's class."""
    return table.record_form(type(record).__name__, field_names(record))


class Matcher:
    """Compares items with values. A subclass may know more about names."""

    keeps_order = True
    """False if objects have lost the order of their keys."""

    def __init__(self, ambiguities: Ambiguities) -> None:
        self.ambiguities = ambiguities

    def stands_for(self, item: Any, value: Value) -> bool:
        """True if an item is a way to write a value."""
        if type(item) is int and type(value) is int:
            return item == value
        if value is None:
            return table.is_none(item)
        if self._is_bare(item, value):
            return True
        content = table.contents(item)[0]
        return content is not item and self._is_bare(content, value)

    def _is_bare(self, item: Any, value: Value) -> bool:
        match value:
            case bool():
                return item is value
            case Enum():
                return self.is_member(item, value)
            case int():
                return table.integer(item) == value
            case str():
                return isinstance(item, str) and item == value
            case Node():
                return self.is_node(item, value)
            case float():
                return _is_float(item, value)
        return item is not None and self._has_parts(item, value)

    def _has_parts(self, item: Any, value: Value) -> bool:
        match value:
            case frozenset():
                is_tuple = table.tagged(item, "#tup") is not item
                return not is_tuple and self._is_set(table.elements(item), value)
            case FrozenBag() if (items := table.elements(item)) is not None:
                return self._is_bag(items, value)
            case Mapping():
                return self._is_map(item, value)
            case tuple() if type(value) is Row or not is_row(value):
                return self._are(table.row(item), value)
            case _ if is_row(value) or has_fields(value):
                readings = self.fields_in(item, value)
                return any(self._has_fields(given, value) for given in readings)
        return bool(item == str(value))

    def is_member(self, item: Any, member: Enum) -> bool:
        """True if an item is read as this member of its enumeration."""
        readings = [] if item is None else table.members_in(type(member)).readings(item)
        return member in readings and self.ambiguities.first(item, readings) == member

    def is_node(self, item: Any, node: Node) -> bool:
        """True for a node's name."""
        return table.is_model_value(item, node.name)

    def fields_in(self, item: Any, record: Value) -> list[table.Fields]:
        """The readings of an item as a record of this one's class."""
        return form_of(record).untyped_readings(item)

    def _has_fields(self, given: table.Fields, record: Value) -> bool:
        if len(given) != len(field_names(record)):
            return False
        return all(self.stands_for(part, getattr(record, name)) for name, part in given.items())

    def _are(self, items: Collection[Any] | None, values: Collection[Value]) -> bool:
        if items is None or len(items) != len(values):
            return False
        return all(map(self.stands_for, items, values))

    def _is_set(self, items: Collection[Any] | None, values: frozenset[Value]) -> bool:
        if items is None or len(items) < len(values):
            return False
        left = {value: value for value in values}
        for item in items:
            likely = [left[item]] if type(item) in (int, str) and item in left else []
            for value in chain(likely, left):
                if self.stands_for(item, value):
                    del left[value]
                    break
            else:
                if not any(self.stands_for(item, value) for value in values):
                    return False
        return not left

    def _is_bag(self, items: Collection[Any], bag: Mapping[Value, int]) -> bool:
        left = dict(bag.items())
        for item in items:
            fitting = [value for value in left if left[value] and self.stands_for(item, value)]
            if not fitting:
                return False
            left[fitting[0]] -= 1
        return not any(left.values())

    def _is_map(self, item: Any, value: Mapping[Value, Value]) -> bool:
        pairs = table.entries(item)
        if pairs is None and isinstance(value, OrderedItems):
            pairs = table.ordered_entries(item)
        if pairs is None or len(pairs) != len(value):
            return False
        is_object = isinstance(item, Mapping) and table.tagged(item, "#map") is item
        pairs = [(table.keys(key) if is_object else [key], part) for key, part in pairs]
        if isinstance(value, OrderedItems) and (self.keeps_order or not is_object):
            return all(map(self._is_entry, pairs, value.items()))
        left = {key: (key, part) for key, part in value.items()}
        has_plain_keys = isinstance(next(iter(left), None), int | str)
        for pair in pairs:
            entries: Iterable[tuple[Value, Value]] = left.values()
            if has_plain_keys:
                likely = [left[x] for x in pair[0] if type(x) in (int, str) and x in left]
                entries = chain(likely, entries)
            for entry in entries:
                if self._is_entry(pair, entry):
                    del left[entry[0]]
                    break
            else:
                return False
        return True

    def _is_entry(self, pair: Any, entry: tuple[Value, Value]) -> bool:
        readings, item = pair
        key, value = entry
        for name in readings[:1] if isinstance(key, str) else readings:  # A string is as it is.
            if self.stands_for(name, key):
                return self.stands_for(item, value)
        return False


def _is_float(item: Any, value: float) -> bool:
    """JSON has no infinity and no NaN, so these may be strings."""
    if math.isfinite(value):
        return not isinstance(item, bool) and item == value
    return table.is_infinity(item) if value == math.inf else str(item) == str(float(value))
