"""Reads and changes the messages in a variable: a set, a bag, a queue, or one for each node."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from functools import lru_cache

from quorate.language.values.core import FrozenBag, FrozenMap, Value
from quorate.language.values.tla import TlaSequence
from quorate.traces.formatting import is_record


def taken_out(before: Value, after: Value) -> set[Value]:
    """The messages that a step takes out of a set, a sequence, a bag, or one for each node."""
    return set(Counter(_contents(before)) - Counter(_contents(after)))


@lru_cache(1 << 12)
def messages_in(value: Value) -> frozenset[Value]:
    """The messages in the value of a variable."""
    return frozenset(_contents(value))


def _contents(value: Value) -> Iterator[Value]:
    if isinstance(value, Mapping):
        for key, part in value.items():
            yield from [key] * part if _is_copies(value, key) else _contents(part)
    elif _has_channels(value):
        for channel in value:
            yield from channel
    elif _is_collection(value):
        yield from value


def _is_collection(value: Value) -> bool:
    return isinstance(value, frozenset | tuple) and not is_record(value)


def _has_channels(value: Value) -> bool:
    """True for a sequence of sets or of sequences, which may be a function from the nodes."""
    if not (isinstance(value, tuple) and _is_collection(value) and all(map(_is_collection, value))):
        return False
    return not any(isinstance(x, tuple) and x and isinstance(x[0], str) for x in value)


def _is_copies(mapping: Mapping[Value, Value], key: Value) -> bool:
    return isinstance(mapping, FrozenBag) or _is_counted(key, mapping[key])


def singles(empty: Value, full: Value) -> Iterator[tuple[Value, Value]]:
    """Yield each message of a `full` variable, with the value that has this message alone."""
    if full == empty:
        return
    if isinstance(full, FrozenMap) and isinstance(empty, Mapping):
        for key, part in full.items():
            if _is_copies(full, key):
                yield key, type(full)({**empty, key: min(part, 1)})
                continue
            for message, alone in singles(empty.get(key, _fresh(part)), part):
                yield message, type(full)({**empty, key: alone})
    elif _is_collection(full) and isinstance(empty, tuple) and len(full) == len(empty):
        for at, part in enumerate(full):
            for message, alone in singles(empty[at], part):
                yield message, type(full)((*empty[:at], alone, *empty[at + 1 :]))
    elif _is_collection(full):
        yield from ((message, type(full)([message])) for message in full)
    else:
        yield full, full


def _fresh(part: Value) -> Value:
    """The empty value under a key that the first state does not have."""
    return FrozenMap() if isinstance(part, Mapping) and not is_record(part) else None


def replaced(value: Value, old: Value, new: Value) -> Value:
    """A value with one message for another."""
    if value == old:
        return new
    if isinstance(value, FrozenMap):
        items = value.items()
        return type(value)({new if k == old else k: replaced(x, old, new) for k, x in items})
    if _is_collection(value):
        return type(value)(replaced(part, old, new) for part in value)
    return value


def without_messages(start: Value) -> Value:
    """The first value of a variable, without what it has in its sets, bags and queues."""
    if isinstance(start, frozenset | FrozenBag):
        return type(start)()
    if isinstance(start, FrozenMap):
        parts = ((key, part) for key, part in start.items() if not _is_counted(key, part))
        return type(start)({key: without_messages(part) for key, part in parts})
    if isinstance(start, tuple) and not is_record(start):
        return type(start)(without_messages(part) for part in start if not is_record(part))
    return start


def _is_counted(key: Value, part: Value) -> bool:
    """True for the entry of a map that says how many copies of a message there are."""
    return type(part) is int and (is_record(key) or isinstance(key, tuple | Mapping))


def without_one(network: Value, message: Value) -> Value:
    """A set, a sequence, a bag or a map of those, with one copy of a message less."""
    if isinstance(network, frozenset):
        return type(network)(network - {message})
    if isinstance(network, tuple) and message in network:
        at = network.index(message)
        return type(network)((*network[:at], *network[at + 1 :]))
    if isinstance(network, FrozenBag):
        return FrozenBag(Counter(dict(network)) - Counter([message]))
    if isinstance(network, Mapping):
        return FrozenMap({key: without_one(part, message) for key, part in network.items()})
    return network


def holds_message(value: Value, message: Value) -> bool:
    """True if a message is anywhere in a value: a set, a bag, channels."""
    if isinstance(value, Mapping):
        return message in value or any(holds_message(item, message) for item in value.values())
    if isinstance(value, TlaSequence):  # It may be a function from the nodes `1..n` to channels.
        channels = (item for item in value if isinstance(item, frozenset | tuple))
        return message in value or any(holds_message(channel, message) for channel in channels)
    return isinstance(value, frozenset | tuple) and message in value


def joined(own: Value, later: Value) -> Value:
    """The value of a variable if the messages of a `later` one have arrived as well."""
    if isinstance(own, FrozenMap) and isinstance(later, Mapping):
        shared = (key for key in own if key in later and not _is_copies(own, key))
        return type(own)({**later, **own, **{key: joined(own[key], later[key]) for key in shared}})
    if not (_is_collection(own) and _is_collection(later)):
        return own
    if own and _has_channels(own) and len(own) == len(later):
        return type(own)(map(joined, own, later))
    return type(own)((*own, *(message for message in later if message not in own)))
