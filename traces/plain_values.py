"""Reads the plain Python or JSON values of code as values of TLA+.

A list may be a set or a sequence, and a string may be a model value. No type says which, so the
spec's value decides. The spellings are those of `language/spellings/table.py`, and Python's own
enumerations and dataclasses.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Callable, Collection, Hashable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from enum import Enum
from typing import Any

from quorate.language.roles.no_value import is_no_value
from quorate.language.spellings import table
from quorate.language.spellings.table import folded, tagged
from quorate.language.values.core import Node, Value
from quorate.language.values.tla import (
    ModelNode,
    TlaFunction,
    TlaRecord,
    TlaSequence,
    TlaSet,
    TlaString,
    TlaValue,
    tla_function,
)

from .formatting import is_record, record_fields
from .partial_states import IGNORE, AnyOf

Pairs = list[tuple[Any, Any]]
_GIST_DEPTH = 3  # The code's objects may refer to each other in a circle.


class ForeignValue:
    """A value of the code that is not known to be any one value of TLA+. It equals no other."""

    def __init__(self, item: object, written: Callable[[Any], str] = repr) -> None:
        self._text = written(item)

    def __repr__(self) -> str:
        return self._text


def stands_for(item: Any, value: Value) -> bool:
    """True if something that code shows is a way to write a value, in the parts that it shows."""
    if item is value or item is IGNORE:
        return True
    if isinstance(item, AnyOf):
        return any(stands_for(option, value) for option in item.values)
    if isinstance(value, int | str | Node):
        return _is_scalar(item, value)
    if isinstance(value, TlaSet):
        elements = elements_of(item)
        return elements is not None and cover_each_other(elements, value, stands_for, _gist)
    if (pairs := entries_of(item, value)) is None:
        return False
    ours = as_mapping(value)
    if _has_entries(pairs, ours):
        return True
    # A string and a model value of one name are different keys that are written alike.
    has_mixed_keys = len(set(map(type, ours))) > 1
    return has_mixed_keys and _pair_up(pairs, ours, stands_for)


def _has_entries(pairs: Pairs, ours: Mapping[Value, Value]) -> bool:
    found = set()
    for key, part in pairs:
        if (own := key_in(ours, key)) is not None and stands_for(part, ours[own]):
            found.add(own)
        elif part is not IGNORE:
            return False
    return len(found) == len(ours)


def _pair_up(pairs: Pairs, ours: Mapping[Value, Value], fits: Callable[[Any, Value], bool]) -> bool:
    def is_entry(pair: tuple[Any, Any], own: Value) -> bool:
        return key_in({own: None}, pair[0]) is not None and fits(pair[1], ours[own])

    return len(pairs) == len(ours) and cover_each_other(pairs, ours, is_entry)


def names_in(item: Any, value: Value) -> Iterator[tuple[Any, str | Node]]:
    """Yield each string and model value, after the part that `stands_for` it."""
    if item is IGNORE or isinstance(item, AnyOf | TlaValue) or isinstance(value, int):
        return
    if isinstance(value, str | Node):
        yield item, value
    elif isinstance(value, TlaSet):
        elements = elements_of(item) or []
        owners = matching(elements, value, stands_for, _gist) or {}
        for at in sorted(owners):
            yield from names_in(elements[at], owners[at])
    else:
        ours = as_mapping(value)
        for key, part in entries_of(item, value) or ():
            if (own := key_in(ours, key)) is not None:
                if not isinstance(value, TlaRecord):
                    yield from names_in(key, own)
                yield from names_in(part, ours[own])


def is_literal(item: Any, value: Value) -> bool:
    """True if an item that `stands_for` a value has no null, no repeats and no list from 0."""
    if isinstance(value, int | str | Node):
        return item is not None
    if isinstance(value, TlaSet):
        elements = elements_of(item) or []
        is_as_long = len(elements) == len(value)
        return is_as_long and cover_each_other(elements, value, _is_literally, _gist)
    if isinstance(value, TlaFunction) and table.row(item) is not None:
        return False
    return _pair_up(entries_of(item, value) or [], as_mapping(value), _is_literally)


def _is_literally(item: Any, value: Value) -> bool:
    return stands_for(item, value) and is_literal(item, value)


def _is_scalar(item: Any, value: int | str | Node) -> bool:
    if isinstance(value, bool) or isinstance(item, bool):
        return item is value
    if isinstance(value, int):
        return table.integer(item) == value
    name = value.name if isinstance(value, Node) else value
    if isinstance(item, TlaValue):
        return bool(item == value)
    if isinstance(item, Enum):
        return _is_scalar(item.value, value) or folded(item.name or "") == folded(name)
    if item is None:
        return is_no_value(value)
    return table.is_model_value(item, name) if isinstance(value, Node) else item == name


def _gist(item: Any) -> Hashable:
    """Something that a value has in common with most ways to write it, and with few others."""
    return tuple(sorted(_scalars(item, _GIST_DEPTH)))


def _scalars(item: Any, depth: int) -> Iterator[int]:
    """Yield the hashes of the numbers and names in an item."""
    if isinstance(item, Enum):
        item = item.value if isinstance(item, int | str) else item.name
    if isinstance(item, int):
        yield hash(item)
    elif isinstance(item, str | Node):
        if not is_no_value(item):
            yield hash(folded(item.name if isinstance(item, Node) else item))
    elif depth:
        for part in _parts(item):
            yield from _scalars(part, depth - 1)


def _parts(item: Any) -> Collection[Any]:
    if isinstance(item, Mapping):
        return item.values()
    if isinstance(item, list | tuple | deque | AbstractSet):
        return item
    return [part for _, part in record_fields(item)]


def matching(
    items: Sequence[Any],
    values: Collection[Any],
    fits: Callable[[Any, Any], bool],
    hint: Callable[[Any], Hashable] = type,
) -> dict[int, Any] | None:
    """Give each value the position of an item of its own that fits it, if that is possible.

    The items with the same `hint` as a value are tried first. That only saves time: without it,
    a set of hundreds of messages would need a comparison of every pair.
    """
    owners: dict[int, Any] = {}
    alike = defaultdict(list)
    for at, item in enumerate(items):
        alike[hint(item)].append(at)

    def candidates(value: Any) -> Iterator[int]:
        yield from (at for at in alike[hint(value)] if at not in owners)
        yield from sorted(range(len(items)), key=owners.__contains__)  # free ones first

    def assign(value: Any, tried: set[int]) -> bool:
        for at in candidates(value):
            if at not in tried and fits(items[at], value):
                tried.add(at)
                if at not in owners or assign(owners[at], tried):
                    owners[at] = value
                    return True
        return False

    return owners if all(assign(value, set()) for value in values) else None


def cover_each_other(
    items: Sequence[Any],
    values: Collection[Value],
    fits: Callable[[Any, Value], bool],
    hint: Callable[[Any], Hashable] = type,
) -> bool:
    """True if each item fits a value, and each value has an item of its own."""
    owners = matching(items, values, fits, hint) if len(items) >= len(values) else None
    if owners is None:
        return False
    repeated = (item for at, item in enumerate(items) if at not in owners)
    return all(any(fits(item, value) for value in values) for item in repeated)


def elements_of(item: Any) -> list[Any] | None:
    """The elements of something that may stand for a set. Only a list can hold dicts."""
    item = tagged(item, "#set")
    return list(item) if isinstance(item, list | deque | AbstractSet) else None


def entries_of(item: Any, function: Value) -> Pairs | None:
    """The arguments and results of something that may stand for a function like this one."""
    if tagged(item, "#map") is not item:
        return None if (listed := table.entries(item)) is None else list(map(tuple, listed))
    item = tagged(item, "#tup")
    if isinstance(item, Mapping):
        return list(item.items())
    if is_record(item) and not (isinstance(item, tuple) and isinstance(function, tuple)):
        return [(_field_name(name, function), part) for name, part in record_fields(item)]
    if isinstance(item, list | tuple | deque):
        is_from_zero = isinstance(function, Mapping) and 0 in function
        return list(enumerate(item, 0 if is_from_zero and not isinstance(item, TlaValue) else 1))
    return None


def _field_name(name: str, record: Value) -> str:
    """The spec's spelling of a class's field, as `from` for `from_` or `prevTerm`."""
    if not isinstance(record, TlaRecord) or name in record:
        return name
    return next((field for field in record if folded(field) == folded(name)), name)


def as_mapping(function: Value) -> Mapping[Value, Value]:
    """A function by its arguments. Those of a sequence begin at 1."""
    return dict(enumerate(function, 1) if isinstance(function, tuple) else function.items())


def key_in(function: Mapping[Value, Value], key: Any) -> Value | None:
    """The argument of a function for which a key stands. JSON writes every key as a string."""
    if isinstance(key, str) and key in function:
        return key
    if type(key) is int and key > 1 and key in function:  # 0 and 1 would also find Booleans.
        return key
    for own in function:
        is_spelled = type(key) is str and isinstance(own, int) and key == str(own).lower()
        if is_spelled or stands_for(key, own):
            return own
    for reading in table.keys(key)[1:]:
        for own in function:
            if not isinstance(own, str) and reading is not None and stands_for(reading, own):
                return own
    return None


def in_form_of(value: Value, item: Any) -> Value:
    """The value that code shows in place of the spec's, which also gives the hidden parts."""
    if value is not None and stands_for(item, value):
        return value
    return _converted(item, value)


def _converted(item: Any, like: Value) -> Value:
    """The value of an item, which is of the kind of `like` if it can be."""
    if isinstance(item, TlaValue) or type(item) in (bool, int):
        return item
    if isinstance(item, Enum):
        return ForeignValue(item)
    if isinstance(item, str):
        if isinstance(like, ModelNode) and like.is_member and item.isidentifier():
            return ModelNode(item)
        return TlaString(item) if isinstance(like, str) else item  # It may yet name a model value.
    elements = elements_of(item)
    if elements is not None and (isinstance(like, TlaSet) or not isinstance(item, list | deque)):
        ours = list(like) if isinstance(like, TlaSet) else []
        found = [_as_element(element, ours) for element in elements]
        return TlaSet(found) if _can_sort(found) else frozenset(found)
    is_function = isinstance(like, TlaSequence | TlaFunction)
    pairs = entries_of(item, like)
    if pairs is None or (elements is not None and not is_function):
        return ForeignValue(item)
    results = as_mapping(like) if is_function else {}
    some_key, some_result = next(iter(results.items()), (None, None))
    entries: Pairs = []
    for key, part in pairs:
        if (own := key_in(results, key)) is not None:
            own = TlaString(own) if isinstance(own, str) else own
            entries.append((own, in_form_of(results[own], part)))
        elif part is not IGNORE:
            if type(some_key) is int and type(key) is str and key.removeprefix("-").isdecimal():
                key = int(key)
            entries.append((_converted(key, some_key), _converted(part, some_result)))
    return tla_function(entries)


def _as_element(item: Any, ours: Sequence[Value]) -> Value:
    for element in ours:
        if stands_for(item, element):
            return element
    return _converted(item, ours[0] if ours else None)


def _can_sort(value: Any) -> bool:
    """False if a value has a foreign part, which has no place in the order of values."""
    if isinstance(value, Mapping):
        return _can_sort(list(value.items()))
    if isinstance(value, list | tuple | frozenset):
        return all(map(_can_sort, value))
    return not isinstance(value, ForeignValue)


def plain(value: Value) -> Any:
    """Convert a value of a TLA+ module to data for your code, which `json.dumps` can write.

    A model value becomes its name, a set or a sequence a list, and a record or a function a dict.
    A function whose arguments are collections becomes `{"#map": [[argument, result], ...]}`.

    `project` may return these forms, and also the following, which are read by the spec's value in
    the same place:

    - for a string or a model value, a member of an `Enum` with that value or name;
    - for an integer, an `IntEnum`, but never `True` for 1;
    - for a set, a `set`, or a list in any order and with repeats;
    - for a sequence, a tuple, a `deque`, or a dict with the keys 1 to n, so `{}` is the empty one;
    - for a record, a dataclass or a named tuple with the same fields;
    - for a function, a dict whose keys are numbers as strings, or a list if the domain is `0..n`.

    Case and underscores do not count in the name of a member or of a class's field, so `last_term`
    stands for `lastTerm`.
    """
    match value:
        case Node():
            return value.name
        case str():
            return str(value)
        case frozenset() | tuple():
            return [plain(element) for element in value]
        case Mapping() if all(isinstance(key, int | str | Node) for key in value):
            return {plain(key): plain(part) for key, part in value.items()}
        case Mapping():
            return {"#map": [[plain(key), plain(part)] for key, part in value.items()]}
    return value
