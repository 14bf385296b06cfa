"""Compares networks after a fault, which may swallow messages.

A lost message is no half of a step, since the spec's message may wait for ever as well.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Iterable, Mapping, Sequence

from ....harness.lockstep.torn_steps import holds_message
from ....language.base.kinds import Kind
from ....language.cpython.views import as_viewed
from ....language.values.core import FrozenBag, Value
from ....language.values.labels import Label
from ....traces.differences import differences
from ....traces.display.events import message_of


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
    if isinstance(ours, Mapping) and isinstance(theirs, Mapping):
        if isinstance(ours, FrozenBag):
            return _is_part(Counter(theirs).elements(), [*Counter(dict(ours)).elements(), *taken])
        return all(only_lacks(ours.get(key, ()), part, taken) for key, part in theirs.items())
    is_collection = isinstance(theirs, frozenset | set | tuple | list | deque)
    if not is_collection or not isinstance(ours, frozenset | tuple):
        return False
    return _is_part(theirs, [*ours, *taken])


def _is_part(theirs: Iterable[Value], ours: list[Value]) -> bool:
    for message in map(as_viewed, theirs):
        alike = (at for at, other in enumerate(ours) if not any(differences(other, message, "")))
        if (at := next(alike, None)) is None:
            return False
        del ours[at]
    return True
