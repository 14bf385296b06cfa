"""Patterns for a spec without types. The value that a pattern meets says how to read its JSON."""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from enum import Enum

from quorate.language.spellings import table
from quorate.language.spellings.ambiguities import Ambiguities
from quorate.language.spellings.matching import Matcher
from quorate.language.spellings.table import tagged
from quorate.language.values.core import FrozenBag, Node, Value
from quorate.language.values.enums import name_of
from quorate.language.values.frozen_dicts import FrozenDict, OrderedItems
from quorate.language.values.tla import TlaSequence, TlaValue, tla_function
from quorate.traces.formatting import is_record, record_fields, record_name
from quorate.traces.itf.values import Json
from quorate.traces.plain_values import (
    as_mapping,
    cover_each_other,
    elements_of,
    entries_of,
    stands_for,
)
from quorate.traces.trace import TraceError

_NO_NAME = re.compile(r"any_of|includes|adds|length|last|true|false|#\w+|-?\d+")
_SCALARS = Matcher(Ambiguities(TraceError))


@dataclass(frozen=True, eq=False)
class JsonPattern:
    """A value as the log has it, in one of the forms of `patterns.py`."""

    item: Json

    def admits(self, value: Value) -> bool:
        """True if the value matches the pattern."""
        return matches(self.item, value)

    def __str__(self) -> str:
        return json.dumps(self.item, default=repr)


class OwnEntry(dict[str, Json]):
    """The entry of an event's node. It says nothing of other keys, in a dict neither."""


def matches(item: Json, value: Value) -> bool:
    """True if some JSON describes a value, in full or in part."""
    if type(item) is int and type(value) is int:
        return item == value
    if type(item) is str and isinstance(value, Node) and item == value.name:
        return True
    if (options := _listed(item, "any_of")) is not None:
        return any(matches(option, value) for option in options)
    may_be_option = table.is_variant(item) and value is not None and not isinstance(value, TlaValue)
    if may_be_option and any(x is not item and matches(x, value) for x in table.contents(item)):
        return True
    if isinstance(value, TlaValue) and isinstance(value, str | Node):
        return stands_for(item, value)
    if isinstance(value, Enum):
        return _is_member(item, value)
    if value is None or isinstance(value, int | float | str | Node):
        return _SCALARS.stands_for(item, value) or _is_written_float(item, value)
    if is_record(value) and not isinstance(value, TlaValue):
        return _has_fields(item, value)
    if (some := _some_elements(item, value)) is not None:
        return _includes(value, some)
    if isinstance(value, frozenset):
        elements = elements_of(item)
        return elements is not None and cover_each_other(elements, value, matches)
    if isinstance(value, FrozenBag) and (copies := elements_of(item)) is not None:
        return len(copies) == sum(value.values()) and _includes(value, copies)
    if isinstance(value, tuple) and not is_record(value):
        if isinstance(item, dict) and item and item.keys() <= {"length", "last"}:
            return _ends_so(item, value)
        if (parts := table.row(item)) is not None:
            return len(parts) == len(value) and all(map(matches, parts, value))
        if not isinstance(value, TlaValue):
            return bool(item == {})  # It gives neither the length nor the last element.
    return _has_entries(item, value)


def _listed(item: Json, key: str) -> list[Json] | None:
    inner = tagged(item, key)
    return inner if inner is not item and isinstance(inner, list) else None


def _is_member(item: Json, member: Enum) -> bool:
    """An exact name comes before a value. A name in another case has to have one reading."""
    if item == name_of(member):
        return True
    readings = table.members_in(type(member)).readings(item)
    is_value = type(item) is not bool and item == member.value
    return member in readings if is_value else item is not None and readings == [member]


def _is_written_float(item: Json, value: Value) -> bool:
    return isinstance(value, float) and item in (value, str(float(value)))


def _has_fields(item: Json, record: Value) -> bool:
    fields = dict(record_fields(record))
    if tagged(item, "#map") is not item or not isinstance(item, dict | list):
        return _has_entries(item, record)
    readings = table.record_form(record_name(record), tuple(fields)).untyped_readings(item)
    return any(all(matches(x, fields[name]) for name, x in given.items()) for given in readings)


def _some_elements(item: Json, value: Value) -> list[Json] | None:
    """The elements of `includes` or `adds`, for a set or a bag. In TLA+, a bag is a function."""
    for key in ("includes", "adds"):
        is_bag = value == () or (isinstance(value, Mapping) and key not in value)
        if (some := _listed(item, key)) is not None and (is_bag or isinstance(value, frozenset)):
            return some
    return None


def _includes(collection: Value, items: list[Json]) -> bool:
    if isinstance(collection, frozenset):
        elements = frozenset(collection)  # A set of TLA+ sorts itself for each loop.
        return all(any(matches(item, element) for element in elements) for item in items)
    counts = as_mapping(collection)
    if not all(type(count) is int for count in counts.values()):
        return False
    copies = Counter(counts).elements()
    fitting = [copy for copy in copies if any(matches(item, copy) for item in items)]
    return cover_each_other(fitting, items, lambda copy, item: matches(item, copy))


def _ends_so(item: Json, sequence: tuple[Value, ...]) -> bool:
    if not matches(item.get("length", len(sequence)), len(sequence)):
        return False
    return "last" not in item or (bool(sequence) and matches(item["last"], sequence[-1]))


def _has_entries(item: Json, value: Value) -> bool:
    if is_record(value) and table.row(item) is not None:
        return False
    pairs = table.ordered_entries(item) if isinstance(value, OrderedItems) else None
    if pairs is not None:
        return matches(list(pairs), tuple(value.items()))
    if (pairs := entries_of(item, value)) is None:
        return False
    parts = _parts_of(value)
    found = set()
    for key, part in pairs:
        fitting = [own for own in keys_named(parts, key) if matches(part, parts[own])]
        if not fitting:
            return False
        found.add(fitting[0])
    return len(found) == len(parts) or not _is_whole(item, value)


def _is_whole(item: Json, value: Value) -> bool:
    """True if a key that the item leaves out must be absent."""
    if isinstance(item, OwnEntry):
        return False
    if isinstance(value, TlaValue):
        return not item or isinstance(item, list) or "#map" in item
    return isinstance(value, FrozenDict | FrozenBag) or isinstance(item, list)


def _parts_of(value: Value) -> Mapping[Value, Value]:
    if isinstance(value, Mapping | TlaSequence):
        return as_mapping(value)
    return dict(record_fields(value))


def keys_named(keys: Iterable[Value], name: Json) -> Iterator[Value]:
    """The keys for which a name in the log stands. JSON writes numbers there as strings."""
    others = [reading for reading in table.keys(name)[1:] if reading is not None]
    for key in keys:
        if matches(name, key) or (
            not isinstance(key, str) and any(matches(x, key) for x in others)
        ):
            yield key


def strings_in(item: Json) -> Iterator[str]:
    """The strings and keys of an item, without the words of patterns and those for numbers."""
    if isinstance(item, str) and not _NO_NAME.fullmatch(item):
        yield item
    elif isinstance(item, dict):
        yield from strings_in([*item, *item.values()])
    elif isinstance(item, list):
        for part in item:
            yield from strings_in(part)


def has_adds(item: Json) -> bool:
    """True if an item says, of a variable or of an entry of it, that something was added."""
    if _listed(item, "adds"):
        return True
    pairs = entries_of(item, None) if isinstance(item, dict) else None
    return any(has_adds(part) for _, part in pairs or ())


def without_added(item: Json, value: Value) -> Value:
    """A value without the elements that an item says were added."""
    if not has_adds(item):
        return value
    if (added := _some_elements(item, value)) is not None:
        kept = [element for element in value if not matches({"any_of": added}, element)]
        if isinstance(value, frozenset):
            return type(value)(kept)
        return _rebuilt(value, {element: value[element] for element in kept})
    if not isinstance(value, Mapping | TlaSequence):
        return value
    parts = dict(_parts_of(value))
    for key, part in entries_of(item, value) or ():
        for own in keys_named(parts, key):
            parts[own] = without_added(part, parts[own])
    return _rebuilt(value, parts)


def _rebuilt(function: Value, parts: Mapping[Value, Value]) -> Value:
    if isinstance(function, TlaValue):
        return tla_function(parts.items())
    return function.of(parts) if isinstance(function, FrozenDict) else type(function)(parts)
