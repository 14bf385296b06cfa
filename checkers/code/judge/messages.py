"""Compares networks after a fault, which may swallow messages.

A lost message is no half of a step, since the spec's message may wait for ever as well.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Iterable, Mapping, Sequence
from typing import TypeGuard

from quorate.harness.in_flight import holds_message
from quorate.language.base.kinds import Kind
from quorate.language.cpython.views import as_viewed
from quorate.language.values.core import FrozenBag, Value
from quorate.language.values.labels import Label
from quorate.language.values.tla import TlaFunction, TlaSequence, TlaValue
from quorate.traces.differences import differences
from quorate.traces.participants.events import message_of
from quorate.traces.plain_values import in_form_of


def taken_by(label: Label, networks: Iterable[Value]) -> tuple[Value, ...]:
    """The message that a step takes, if it takes one: an argument that is in a network."""
    if not label.parameters:
        return ()
    message = message_of(label) or label.parameters[-1][1]
    is_there = any(holds_message(network, message) for network in networks)
    return (message,) if label.kind is Kind.DELIVER or is_there else ()


def only_lacks(ours: Value, theirs: Value, taken: Sequence[Value]) -> bool:
    """True if the code's network has no message beyond the spec's and the `taken` ones."""
    if not any(differences(ours, theirs, "")):
        return True
    if isinstance(ours, TlaValue):
        theirs = in_form_of(ours, theirs)
        if _is_bag(ours) and _is_bag(theirs):
            return only_lacks(FrozenBag(ours), dict(theirs), taken)
        if _has_channels(ours) and _has_channels(theirs) and len(ours) == len(theirs):
            return all(only_lacks(*pair, taken) for pair in zip(ours, theirs, strict=True))
    if isinstance(ours, Mapping) and isinstance(theirs, Mapping):
        if isinstance(ours, FrozenBag):
            return _is_part(Counter(theirs).elements(), [*Counter(dict(ours)).elements(), *taken])
        return all(only_lacks(ours.get(key, ()), part, taken) for key, part in theirs.items())
    is_collection = isinstance(theirs, frozenset | set | tuple | list | deque)
    if not is_collection or not isinstance(ours, frozenset | tuple):
        return False
    return _is_part(theirs, [*ours, *taken])


def _is_bag(value: Value) -> TypeGuard[Mapping[Value, int]]:
    """True for a bag of TLA+, which is a function from its elements to their numbers."""
    if isinstance(value, TlaFunction):
        return all(type(copies) is int for copies in value.values())
    return bool(value == ())


def _has_channels(value: Value) -> TypeGuard[Sequence[Value]]:
    """True for a function from the nodes `1..n` to their messages."""
    is_function = isinstance(value, TlaSequence)
    return is_function and all(isinstance(part, tuple | frozenset) for part in value)


def _is_part(theirs: Iterable[Value], ours: list[Value]) -> bool:
    for message in map(as_viewed, theirs):
        alike = (at for at, other in enumerate(ours) if not any(differences(other, message, "")))
        if (at := next(alike, None)) is None:
            return False
        del ours[at]
    return True
