"""Patterns for an uncompiled spec. The value that a pattern meets says how to read its JSON.

Without types, a misspelt member of an enumeration only makes its event impossible, whereas a
compiled spec refuses the line.
"""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial

from quorate.language.spellings import table
from quorate.language.spellings.ambiguities import Ambiguities
from quorate.language.spellings.matching import Matcher, form_of
from quorate.language.spellings.places import NOWHERE, Place
from quorate.language.spellings.table import tagged
from quorate.language.values.core import FrozenBag, Node, Value
from quorate.language.values.frozen_dicts import FrozenDict, OrderedItems
from quorate.language.values.tla import TlaSequence, TlaValue, tla_function
from quorate.traces.formatting import is_record, record_fields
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


class OwnEntry(dict[str, Json]):
    """The entry of an event's node. It says nothing of other keys, in a dict neither."""


class PatternMatcher(Matcher):
    """Also knows the forms that give a value in part, and the values of TLA+."""

    variable = ""
    """The variable or the parameter whose value is being matched."""

    def _as_pattern(self, item: Json, value: Value, place: Place) -> bool | None:
        if (options := _listed(item, "any_of")) is not None:
            return any(self._matches(option, value, place) for option in options)
        is_typed_record = is_record(value) and not isinstance(value, TlaValue)
        if not is_typed_record and (some := _some_elements(item, value)) is not None:
            return self._includes(value, some, place.of_part(value))
        is_listed_bag = isinstance(value, FrozenBag) and table.row(item) is not None
        if is_listed_bag and not self._has_parts(item, value, NOWHERE):
            self._rivals.append((item, value, "a list of the elements"))
            return self._is_map(item, value, place)  # TLC lists the numbers of copies.
        return None

    def _tried(self, contents: Sequence[Json], value: Value) -> Sequence[Json]:
        return () if isinstance(value, TlaValue) else contents

    def _is_scalar(self, item: Json, value: Value) -> bool:
        if isinstance(value, TlaValue) and isinstance(value, str | Node):
            is_match = stands_for(item, value)
            if is_match and item is None:
                self.ambiguities.readings.note(self.variable, item, value)
            return is_match
        is_written_float = isinstance(value, float) and item in (value, str(float(value)))
        return is_written_float or super()._is_scalar(item, value)

    def _is_record(self, item: Json, record: Value, place: Place) -> bool:
        if tagged(item, "#map") is not item or not isinstance(item, dict | list):
            return self._is_map(item, record, place)
        return super()._is_record(item, record, place)

    def fields_in(self, item: Json, record: Value) -> list[table.Fields]:
        """The readings of an item as a record, which may lack fields."""
        return form_of(record).untyped_readings(item)

    def _is_set(self, whole: Json, values: frozenset[Value], inner: Place) -> bool:
        items = elements_of(whole)
        fits = partial(self._matches, place=inner)
        return items is not None and cover_each_other(items, values, fits)

    def _is_bag(self, items: Collection[Json], bag: Mapping[Value, int], inner: Place) -> bool:
        return len(items) == sum(bag.values()) and self._includes(bag, items, inner)

    def _includes(self, collection: Value, items: Collection[Json], inner: Place) -> bool:
        fits = partial(self._matches, place=inner)
        if isinstance(collection, frozenset):
            elements = frozenset(collection)  # A set of TLA+ sorts itself for each loop.
            return all(any(fits(item, element) for element in elements) for item in items)
        counts = as_mapping(collection)
        if not all(type(count) is int for count in counts.values()):
            return False
        copies = Counter(counts).elements()
        fitting = [copy for copy in copies if any(fits(item, copy) for item in items)]
        return cover_each_other(fitting, items, lambda copy, item: fits(item, copy))

    def _is_sequence(self, item: Json, values: Sequence[Value], place: Place) -> bool:
        if isinstance(item, dict) and item and item.keys() <= {"length", "last"}:
            return self._ends_so(item, values, place)
        if table.row(item) is not None:
            return super()._is_sequence(item, values, place)
        may_be_map = isinstance(values, TlaValue) or not values
        return may_be_map and self._is_map(item, values, place)

    def _ends_so(self, item: Json, values: Sequence[Value], place: Place) -> bool:
        if not self._matches(item.get("length", len(values)), len(values), NOWHERE):
            return False
        if "last" not in item:
            return True
        last = place.of_part(values, len(values) - 1)
        return bool(values) and self._matches(item["last"], values[-1], last)

    def _is_map(self, item: Json, value: Value, place: Place) -> bool:
        if is_record(value) and table.row(item) is not None:
            return False
        pairs = table.ordered_entries(item) if isinstance(value, OrderedItems) else None
        if pairs is not None:
            is_entry = partial(self._is_entry, value, place)
            listed = (([key], part) for key, part in pairs)
            return len(pairs) == len(value) and all(map(is_entry, listed, value.items()))
        if (pairs := entries_of(item, value)) is None:
            return False
        parts = _parts_of(value)
        found = set()
        for key, part in pairs:
            named = list(self.keys_named(parts, key, place.of_keys(value)))
            if not named and part is None and isinstance(item, OwnEntry):
                return not isinstance(value, TlaValue)  # Null is a node without an entry in a dict.
            fitting = [x for x in named if self._matches(part, parts[x], place.of_part(value, x))]
            if not fitting:
                return False
            found.add(fitting[0])
        return len(found) == len(parts) or not _is_whole(item, value, place)

    def keys_named(
        self, keys: Iterable[Value], name: Json, place: Place = NOWHERE
    ) -> Iterator[Value]:
        """The keys for which a name in the log stands. JSON writes numbers there as strings."""
        readings = [name, *(reading for reading in table.keys(name)[1:] if reading is not None)]
        return (key for key in keys if self._is_key(readings, key, place))


class _MatcherWithoutAdds(PatternMatcher):
    """Lets no addition match. Only the value tells one from a field or a key called `adds`."""

    def _as_pattern(self, item: Json, value: Value, place: Place) -> bool | None:
        return False if _added_elements(item, value) else super()._as_pattern(item, value, place)


# Nobody reads their notes.
_UNHEARD = PatternMatcher(Ambiguities(TraceError))
_WITHOUT_ADDS = _MatcherWithoutAdds(Ambiguities(TraceError))


@dataclass(frozen=True, eq=False)
class JsonPattern:
    """A value as the log has it, in one of the forms of `patterns.py`.

    With a `node`, the item is either a whole dict or that node's entry in it.
    """

    item: Json
    matcher: PatternMatcher = _UNHEARD
    place: Place = NOWHERE
    where: str = ""
    node: str = ""
    variable: str = ""

    def admits(self, value: Value) -> bool:
        """True if the value matches the pattern."""
        return self.reading_for(value) is not None

    def reading_for(self, value: Value) -> JsonPattern | None:
        """The pattern without a `node` by which a value matches, if it does."""
        if not self.node:
            self.matcher.variable = self.variable
            is_match = self.matcher.stands_for(self.item, value, self.place, self.where)
            return self if is_match else None
        whole = replace(self, node="")
        entry = replace(whole, item=OwnEntry({self.node: self.item}))
        if not self.item and self.place.of_part(value).may_hold(self.item):
            return entry.reading_for(value)  # An empty entry is not the lack of all entries.
        return whole.reading_for(value) or entry.reading_for(value)

    def item_for(self, value: Value) -> Json:
        """The item for the whole of a value that matches."""
        reading = self.reading_for(value) if self.node else None
        return (reading or self).item

    def __str__(self) -> str:
        return json.dumps(self.item, default=repr)


def matches(item: Json, value: Value) -> bool:
    """True if some JSON describes a value, in full or in part."""
    return _UNHEARD.stands_for(item, value)


def _listed(item: Json, key: str) -> list[Json] | None:
    inner = tagged(item, key)
    return inner if inner is not item and isinstance(inner, list) else None


def _some_elements(item: Json, value: Value) -> list[Json] | None:
    """The elements of `includes` or `adds`, for a set or a bag. In TLA+, a bag is a function."""
    for key in ("includes", "adds"):
        is_bag = value == () or (isinstance(value, Mapping) and key not in value)
        if (some := _listed(item, key)) is not None and (is_bag or isinstance(value, frozenset)):
            return some
    return None


def _added_elements(item: Json, value: Value) -> list[Json] | None:
    return _some_elements(item, value) if _listed(item, "adds") else None


def _is_whole(item: Json, value: Value, place: Place) -> bool:
    """True if a key that the item leaves out must be absent."""
    if isinstance(item, OwnEntry):
        return False
    if isinstance(value, TlaValue):
        return not item or isinstance(item, list) or "#map" in item
    is_dict = isinstance(value, FrozenDict) or place.has_dict(value)
    return is_dict or isinstance(value, FrozenBag) or isinstance(item, list)


def _parts_of(value: Value) -> Mapping[Value, Value]:
    if isinstance(value, Mapping | TlaSequence):
        return as_mapping(value)
    return dict(record_fields(value))


def keys_named(keys: Iterable[Value], name: Json) -> Iterator[Value]:
    """The keys for which a name in the log stands."""
    return _UNHEARD.keys_named(keys, name)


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
    """True if an item may say, at any depth, that something was added."""
    if isinstance(item, dict):
        return bool(_listed(item, "adds")) or any(map(has_adds, item.values()))
    return isinstance(item, list) and any(map(has_adds, item))


def needs_adds(item: Json, value: Value) -> bool:
    """True if an item, which matches a value, does so only by an addition."""
    return has_adds(item) and not _WITHOUT_ADDS.stands_for(item, value)


def needs_hidden_adds(item: Json, value: Value) -> bool:
    """The same for an addition at a place that `without_added` does not reach."""
    if not has_adds(item):
        return False
    if added := _added_elements(item, value):
        return needs_adds({"includes": added}, value)
    parts = as_mapping(value) if isinstance(value, Mapping | TlaSequence) else {}
    entries = [
        (part, parts[own])
        for key, part in entries_of(item, value) or ()
        for own in keys_named(parts, key)
        if matches(part, parts[own])
    ]
    if not entries:
        return needs_adds(item, value)
    return any(needs_hidden_adds(part, entry) for part, entry in entries)


def without_added(item: Json, value: Value) -> Value:
    """A value without the elements that an item says were added."""
    if not has_adds(item):
        return value
    if added := _added_elements(item, value):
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
