"""Finds the messages that the steps of a trace send and receive."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from quorate.language.ir.nodes import Kind
from quorate.language.values.core import FrozenBag, Value
from quorate.language.values.labels import Label
from quorate.language.values.tla import TlaFunction, TlaSequence, entries_of

from ..formatting import is_record, record_fields
from ..trace import Trace

OF_MESSAGES = (Kind.DELIVER, Kind.DROP, Kind.DUPLICATE)


def sent_by(trace: Trace, number: int) -> Iterator[Value]:
    """Yield the records that a step adds to collections."""
    return (record for _, record in added_records(trace, number))


def added_records(trace: Trace, number: int) -> Iterator[tuple[int, Value]]:
    """Yield the same records, each after the index of its variable."""
    values = zip(trace.states[number - 1], trace.states[number], strict=True)
    for variable, (before, after) in enumerate(values):
        yield from ((variable, record) for record in _added(before, after) if is_record(record))


def _added(before: Value, after: Value) -> Iterator[Value]:
    """Yield the elements that a step added to collections, which include its messages."""
    match before, after:
        case FrozenBag(), FrozenBag():
            yield from (one for one in after if after[one] > before.get(one, 0))
        case frozenset(), frozenset():
            yield from after - before
        case tuple(), tuple():
            if len(before) == len(after):  # It may be a list of inboxes.
                for old, new in zip(before, after, strict=True):
                    yield from () if is_record(new) else _added(old, new)
            yield from after[len(before) :]
        case TlaFunction() | TlaSequence(), TlaFunction():
            known = entries_of(before)
            for key, value in after.items():
                had = known.get(key, 0)
                if type(value) is int and type(had) is int and value > had:  # It may be a bag.
                    yield key
                yield from _added(had, value)
        case Mapping(), Mapping():
            for key, value in after.items():
                empty = type(value)() if type(value) in (tuple, frozenset) else None
                yield from _added(before.get(key, empty), value)


def message_of(label: Label) -> Value | None:
    """The first record among the parameters of a step."""
    return next((value for _, value in label.parameters if is_record(value)), None)


def fields_of(message: Value) -> tuple[tuple[str, Value], ...]:
    """The fields of a message, after those of a message that it carries."""
    own = record_fields(message)
    carried = (field for _, value in own if is_record(value) for field in record_fields(value))
    return (*carried, *own)


def named_values(label: Label) -> tuple[tuple[str, Value], ...]:
    """The fields of a step's message, and then its parameters."""
    return (*fields_of(message_of(label)), *label.parameters)
