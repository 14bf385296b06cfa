"""Recognises a given value of a spec in an item. The value says how to read the item.

Spellings that need a type do not count, since they could be values of their own: null for an empty
collection, `"NoOne"` for None, a number for a node, a string for a record, and the form of one kind
of collection for another. The declared types, as a `Place`, only say if a match was a guess.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Iterable, Mapping, Sequence
from enum import Enum
from functools import partial
from itertools import chain
from typing import Any

from ..values.core import FrozenBag, Node, Value
from ..values.frozen_dicts import OrderedItems
from ..values.tuples import Row, field_names, has_fields, is_row
from . import table
from .ambiguities import Ambiguities, shown
from .places import NOWHERE, SCALARS, Place


def form_of(record: Value) -> table.RecordForm:
    """The reader of a record's class."""
    return table.record_form(type(record).__name__, field_names(record))


class Matcher:
    """Compares items with values. A subclass may know more about names."""

    keeps_order = True
    """False if objects have lost the order of their keys."""

    def __init__(self, ambiguities: Ambiguities) -> None:
        self.ambiguities = ambiguities
        self._where = ""
        self._rivals: list[tuple[Any, Value, str]] = []  # of the parts that have matched so far

    def stands_for(self, item: Any, value: Value, place: Place = NOWHERE, where: str = "") -> bool:
        """True if an item is a way to write a value. It is noted if it may also be another."""
        self._where = where
        is_match = self._matches(item, value, place)
        while self._rivals:
            part, taken, rival = self._rivals.pop(0)
            if not self.ambiguities.has_noted(part):
                self.ambiguities.note(part, f"as {shown(taken)}, but may be {rival}", where)
        return is_match

    def _matches(self, item: Any, value: Value, place: Place) -> bool:
        if type(item) is int and type(value) is int:
            return item == value
        known = len(self._rivals)
        is_match = self._as_pattern(item, value, place) if isinstance(item, dict) else None
        if is_match is None and isinstance(value, SCALARS):
            is_match = self._is_scalar(item, value)
        elif is_match is None:
            is_match = item is not None and self._has_parts(item, value, place)
        if is_match:
            if place is not NOWHERE and (rival := place.rival(item, value)):
                self._rivals.append((item, value, rival))
            return True
        del self._rivals[known:]
        if type(item) is not dict or value is None or (contents := table.contents(item))[0] is item:
            return False
        return self._has_reading(item, contents, self._tried(contents, value), value, place)

    def _as_pattern(self, item: Any, value: Value, place: Place) -> bool | None:
        """The result for an object that gives a value only in part, if the input has such."""
        return None

    def _tried(self, contents: Sequence[Any], value: Value) -> Sequence[Any]:
        """The readings of the payload of `Some` that count. A list around it is no part of it."""
        return contents[:1]

    def _has_reading(
        self, item: Any, readings: Sequence[Any], tried: Sequence[Any], value: Value, place: Place
    ) -> bool:
        """True if a tried reading of a payload or a key matches. Without a type, the first wins."""
        for index, reading in enumerate(tried):
            if not self._matches(reading, value, place):
                continue
            for other in readings[:index] if place.is_undeclared else readings:
                is_rival = other is not reading and place.may_hold(other)
                if is_rival and not self._matches(other, value, NOWHERE):
                    self._rivals.append((item, value, shown(other)))
            return True
        return False

    def _is_scalar(self, item: Any, value: Value) -> bool:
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
        return table.is_none(item)

    def _has_parts(self, item: Any, value: Value, place: Place) -> bool:
        match value:
            case frozenset():
                return self._is_set(item, value, place.of_part(value))
            case FrozenBag() if (items := table.elements(item)) is not None:
                return self._is_bag(items, value, place.of_part(value))
            case Mapping():
                return self._is_map(item, value, place)
            case tuple() if type(value) is Row or not is_row(value):
                return self._is_sequence(item, value, place)
            case _ if is_row(value) or has_fields(value):
                return self._is_record(item, value, place)
        return bool(item == str(value))

    def is_member(self, item: Any, member: Enum) -> bool:
        """True if an item is read as this member of its enumeration."""
        if item is None and member.value is not None:
            return False
        readings = table.members_in(type(member)).readings(item)
        return member in readings and self.ambiguities.first(item, readings, self._where) == member

    def is_node(self, item: Any, node: Node) -> bool:
        """True for a node's name."""
        return table.is_model_value(item, node.name)

    def fields_in(self, item: Any, record: Value) -> list[table.Fields]:
        """The readings of an item as a record of this one's class."""
        readings = form_of(record).untyped_readings(item)
        return [given for given in readings if len(given) == len(field_names(record))]

    def _is_record(self, item: Any, record: Value, place: Place) -> bool:
        for given in self.fields_in(item, record):
            for name, part in given.items():
                if not self._matches(part, getattr(record, name), place.of_part(record, name)):
                    break
            else:
                return True
        return False

    def _is_sequence(self, item: Any, values: Sequence[Value], place: Place) -> bool:
        items = table.row(item)
        if items is None or len(items) != len(values):
            return False
        return all(map(self._matches, items, values, place.of_elements(values)))

    def _is_set(self, whole: Any, values: frozenset[Value], inner: Place) -> bool:
        items = table.elements(whole) if table.tagged(whole, "#tup") is whole else None
        if items is None or len(items) < len(values):
            return False
        left = {value: value for value in values}
        for item in items:
            likely = [left[item]] if type(item) in (int, str) and item in left else []
            for value in chain(likely, left):
                if self._matches(item, value, inner):
                    del left[value]
                    break
            else:
                if not any(self._matches(item, value, inner) for value in values):
                    return False
        return not left

    def _is_bag(self, items: Collection[Any], bag: Mapping[Value, int], inner: Place) -> bool:
        left = dict(bag.items())
        for item in items:
            fitting = [value for value in left if left[value] and self._matches(item, value, inner)]
            if not fitting:
                return False
            left[fitting[0]] -= 1
        return not any(left.values())

    def _is_map(self, item: Any, value: Mapping[Value, Value], place: Place) -> bool:
        pairs = table.entries(item)
        if pairs is None and isinstance(value, OrderedItems):
            pairs = table.ordered_entries(item)
        if pairs is None or len(pairs) != len(value):
            return False
        is_object = isinstance(item, Mapping) and table.tagged(item, "#map") is item
        pairs = [(table.keys(key) if is_object else [key], part) for key, part in pairs]
        is_entry = partial(self._is_entry, value, place)
        if isinstance(value, OrderedItems) and (self.keeps_order or not is_object):
            return all(map(is_entry, pairs, value.items()))
        left = {key: (key, part) for key, part in value.items()}
        has_plain_keys = isinstance(next(iter(left), None), int | str)
        for pair in pairs:
            entries: Iterable[tuple[Value, Value]] = left.values()
            if has_plain_keys:
                likely = [left[x] for x in pair[0] if type(x) in (int, str) and x in left]
                entries = chain(likely, entries)
            for entry in entries:
                if is_entry(pair, entry):
                    del left[entry[0]]
                    break
            else:
                return False
        return True

    def _is_entry(self, whole: Value, place: Place, pair: Any, entry: tuple[Value, Value]) -> bool:
        readings, item = pair
        key, value = entry
        if not self._is_key(readings, key, place.of_keys(whole)):
            return False
        return self._matches(item, value, place.of_part(whole, key))

    def _is_key(self, readings: Sequence[Any], key: Value, place: Place) -> bool:
        if len(readings) == 1:
            return self._matches(readings[0], key, place)
        tried = readings[:1] if isinstance(key, str) else readings  # A string is as it is.
        return self._has_reading(readings[0], readings, tried, key, place)


def _is_float(item: Any, value: float) -> bool:
    """JSON has no infinity and no NaN, so these may be strings."""
    if math.isfinite(value):
        return not isinstance(item, bool) and item == value
    return table.is_infinity(item) if value == math.inf else str(item) == str(float(value))
