"""Tells equal messages apart by the collection in which each waits, and by their order."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from quorate.language.ir.nodes import Kind
from quorate.language.values.core import Node, State, Value
from quorate.language.values.labels import Label

from ..formatting import is_record
from ..trace import Trace
from .messages import message_of

_MOST_COPIES = 1000  # A larger number under a record is an amount of something else.


class _Place(NamedTuple):
    """A collection: the index of its variable, and the keys that lead to it."""

    variable: int
    keys: tuple[Value, ...] = ()


_Counts = Counter[tuple[Value, _Place]]
_Copies = dict[_Place, list[int | None]]
"""The steps that have sent the copies of one message, the oldest first; None if not known."""


def sendings_of_copies(trace: Trace, labels: Sequence[Label]) -> dict[int, int]:
    """The step that sent the very copy which a label takes, by the label's index, if that shows."""
    waiting = defaultdict[Value, _Copies](dict)
    for (record, place), count in _changes(None, trace.states[0]).items():
        waiting[record][place] = [None] * count
    found: dict[int, int] = {}
    for index, label in enumerate(labels[: len(trace)]):
        states = trace.states[index : index + 2]  # A step that fails has no later state.
        changes = _changes(states[0], states[-1])
        message = message_of(label)
        taken = _place_taken_from(label, waiting[message], changes)
        if taken is not None and (step := waiting[message][taken][0]):
            found[index] = step
        for (record, place), change in changes.items():
            is_kept = (
                label.kind is Kind.DELIVER
                and record == message
                and (taken is None or place.variable != taken.variable)
            )
            copies = waiting[record].setdefault(place, [])
            if change < 0:
                del copies[:-change]
            else:
                copies += [found.get(index) if is_kept else index + 1] * change
    return found


def _place_taken_from(label: Label, copies: _Copies, changes: _Counts) -> _Place | None:
    """The one collection that loses a step's message, or else that has it for the step's node."""
    message = message_of(label)
    nodes = [value for _, value in label.parameters if isinstance(value, Node | str)]
    holding = [place for place, steps in copies.items() if steps]
    losing = [place for place in holding if changes[message, place] < 0]
    own = [place for place in holding if any(node in place.keys for node in nodes)]
    places = losing or own
    return places[0] if len(places) == 1 else None


def _changes(before: State | None, after: State) -> _Counts:
    """The number of copies of each record that each collection gains, or loses."""
    changes: _Counts = Counter()
    for variable, new in enumerate(after):
        old = None if before is None else before[variable]
        if old != new:
            changes.update(dict(_counts(new, _Place(variable))))
            changes.subtract(dict(_counts(old, _Place(variable))))
    return changes


def _counts(value: Value, place: _Place) -> Iterator[tuple[tuple[Value, _Place], int]]:
    if isinstance(value, frozenset | tuple):
        for record, count in Counter(filter(is_record, value)).items():
            yield (record, place), count
    if isinstance(value, tuple):  # It may be a list of inboxes.
        value = {index: item for index, item in enumerate(value) if not is_record(item)}
    if not isinstance(value, Mapping):
        return
    for key, item in value.items():
        if is_record(key) and type(item) is int and 0 <= item <= _MOST_COPIES:  # It may be a bag.
            yield (key, place), item
        else:
            yield from _counts(item, place._replace(keys=(*place.keys, key)))
