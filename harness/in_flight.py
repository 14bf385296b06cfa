"""Reads and changes the messages in a variable: a set, a bag, a queue, or one for each node."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from functools import lru_cache
from typing import Any

from quorate.language.values.core import FrozenBag, FrozenMap, State, Value
from quorate.language.values.frozen_dicts import FrozenDict
from quorate.language.values.mutable_records import FrozenEntries
from quorate.language.values.tla import TlaSequence
from quorate.language.values.tuples import Row
from quorate.traces.formatting import is_record

# -- shapes ----------------------------------------------------------------------------------------


def _is_collection(value: Value) -> bool:
    return isinstance(value, frozenset | tuple) and not is_record(value)


def _has_channels(value: Value) -> bool:
    """True for a sequence of sets or of sequences, which may be a function from the nodes."""
    if not (isinstance(value, tuple) and _is_collection(value) and all(map(_is_collection, value))):
        return False
    return not any(isinstance(x, tuple) and x and isinstance(x[0], str) for x in value)


def _are_channels(first: Value, second: Value) -> bool:
    """True if a variable has the same channels in two states. A queue of tuples grows instead."""
    return _has_channels(first) and _has_channels(second) and len(first) == len(second)


def _is_copies(mapping: Mapping[Value, Value], key: Value) -> bool:
    """True for the entry of a map that says how many copies of a message there are."""
    is_compound = is_record(key) or isinstance(key, tuple | Mapping)
    return isinstance(mapping, FrozenBag) or (is_compound and type(mapping[key]) is int)


def _like(value: Value, contents: Any) -> Value:
    """A value of the same class with other items, or other elements."""
    if isinstance(value, FrozenDict):
        return value.of(contents)
    if isinstance(value, FrozenEntries):
        has_its_fields = list(contents) == list(value)
        return type(value)(*contents.values()) if has_its_fields else FrozenMap(contents)
    return Row(*contents) if isinstance(value, Row) else type(value)(contents)


# -- reading ---------------------------------------------------------------------------------------


@lru_cache(1 << 12)
def messages_in(value: Value) -> frozenset[Value]:
    """The messages in the value of a variable. A tuple in a sequence may be one, or a channel."""
    return frozenset(_contents(value))


def _contents(value: Value) -> Iterator[Value]:
    if isinstance(value, Mapping):
        for key, part in value.items():
            if not _is_copies(value, key):
                yield from _contents(part)
            elif part > 0:
                yield key
    elif _is_collection(value):
        yield from value
        for channel in value if _has_channels(value) else ():
            yield from _contents(channel)


def holds_message(value: Value, message: Value) -> bool:
    """True if a message is anywhere in a value: a set, a bag, channels."""
    if isinstance(value, Mapping):
        return message in value or any(holds_message(item, message) for item in value.values())
    if isinstance(value, TlaSequence) or _has_channels(value):
        channels = (item for item in value if isinstance(item, frozenset | tuple))
        return message in value or any(holds_message(channel, message) for channel in channels)
    return isinstance(value, frozenset | tuple) and message in value


def taken_out(before: Value, after: Value) -> set[Value]:
    """The messages that a step takes out of a variable."""
    if isinstance(before, Mapping):
        later = after if isinstance(after, Mapping) else {}
        taken: set[Value] = set()
        for key, part in before.items():
            left = later.get(key)
            if not _is_copies(before, key):
                taken |= taken_out(part, left)
            elif part > (left if type(left) is int else 0):
                taken.add(key)
        return taken
    if _are_channels(before, after):
        return set().union(*map(taken_out, before, after))
    if not _is_collection(before):
        return set()
    return set(Counter(before) - Counter(after if _is_collection(after) else ()))


# -- the empty value -------------------------------------------------------------------------------


def empty_values(states: Iterable[State]) -> State:
    """The value of each variable while it holds no message, given the start and other states.

    The start alone does not show it if a token is on its way from the beginning.
    """
    each = map(dict.fromkeys, zip(*states, strict=True))
    return tuple(min(map(_without_messages, values), key=_size) for values in each)


def _without_messages(value: Value) -> Value:
    """A value without what it has in its sets, its bags and its queues of records."""
    if isinstance(value, frozenset):
        return _like(value, ())
    if isinstance(value, FrozenMap):
        copies = {key: 0 for key in value if _is_copies(value, key)}
        channels = {key: _without_messages(x) for key, x in value.items() if key not in copies}
        keeps_zeros = any(value[key] == 0 for key in copies)
        return _like(value, {**channels, **copies} if keeps_zeros else channels)
    if _is_collection(value):
        return _like(value, [_without_messages(part) for part in value if not is_record(part)])
    return value


def _size(value: Value) -> int:
    """A measure by which None is less than any value, and a plain value less than a record."""
    if isinstance(value, Mapping):
        return 1 + sum(_size(part) for key, part in value.items() if not _is_copies(value, key))
    if _is_collection(value):
        return 1 + sum(map(_size, value))
    return 0 if value is None else 1 + is_record(value)


# -- changing --------------------------------------------------------------------------------------


def singles(empty: Value, full: Value) -> Iterator[tuple[Value, Value]]:
    """Yield each message of a `full` variable, with the value that has this message alone."""
    if full == empty:
        return
    if empty == () and isinstance(full, FrozenMap) and not is_record(full):
        empty = FrozenMap()  # In TLA+, the empty sequence is the empty function too.
    if isinstance(full, FrozenMap) and isinstance(empty, Mapping):
        for key, part in full.items():
            if not _is_copies(full, key):
                for message, alone in singles(empty.get(key, ()), part):
                    yield message, _like(full, {**empty, key: alone})
            elif part > 0:
                yield key, _like(full, {**empty, key: 1})
    elif _is_collection(full) and isinstance(empty, tuple) and len(full) == len(empty):
        for at, part in enumerate(full):
            for message, alone in singles(empty[at], part):
                yield message, _like(full, (*empty[:at], alone, *empty[at + 1 :]))
    elif _is_collection(full):
        yield from ((message, _like(full, [message])) for message in full)
    else:
        yield full, full


def replaced(value: Value, old: Value, new: Value) -> Value:
    """A value with one message for another."""
    if value == old:
        return new
    if isinstance(value, FrozenMap):
        swapped = {old: new, new: old} if old in value else {}
        return _like(value, {swapped.get(k, k): replaced(x, old, new) for k, x in value.items()})
    if _is_collection(value):
        return _like(value, [replaced(part, old, new) for part in value])
    return value


def without_one(network: Value, message: Value) -> Iterator[Value]:
    """Yield the values that a variable may have after one copy of a message has left it."""
    if isinstance(network, frozenset) and message in network:
        yield _like(network, network - {message})
    elif isinstance(network, FrozenMap):
        for key, part in network.items():
            if not _is_copies(network, key):
                rests = without_one(part, message)
                yield from (_like(network, {**network, key: rest}) for rest in rests)
            elif key == message and part > 0:
                yield _like(network, {**network, key: part - 1})
                if part == 1:
                    yield _like(network, {k: x for k, x in network.items() if k != key})
    elif isinstance(network, tuple) and _is_collection(network):
        for at, part in enumerate(network):
            parts = [()] if part == message else [(x,) for x in without_one(part, message)]
            yield from (_like(network, (*network[:at], *x, *network[at + 1 :])) for x in parts)


def joined(own: Value, later: Value) -> Value:
    """The value of a variable if the messages of a `later` one have arrived as well."""
    if isinstance(own, FrozenMap) and isinstance(later, Mapping):
        both = {**later, **own}
        for key in own.keys() & later.keys():
            is_counted = _is_copies(own, key)
            both[key] = (own[key] or later[key]) if is_counted else joined(own[key], later[key])
        return _like(own, both)
    if not (_is_collection(own) and _is_collection(later)):
        return own
    if _are_channels(own, later):
        return _like(own, map(joined, own, later))
    return _like(own, (*own, *(message for message in later if message not in own)))
