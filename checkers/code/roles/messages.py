"""The forms by which messages are known, and told apart."""

from __future__ import annotations

from collections.abc import Iterator

from quorate.language.base.kinds import Kind
from quorate.language.roles.words import RECEIVERS
from quorate.language.values.core import Value
from quorate.language.values.labels import Label
from quorate.traces.formatting import is_record, record_fields
from quorate.traces.participants.messages import message_of

_TYPES = "type", "kind", "tag", "mtype"
_SENDERS = "from", "sender", "source", "src", "msource"
ROUTING_FIELDS = frozenset({*_TYPES, *RECEIVERS})
"""The fields that say for which action, or which node, a message is."""


def named_message(label: Label) -> Value:
    """The record among a step's arguments or, in a delivery, the last of them; None if none."""
    record = message_of(label)
    if record is None and label.kind is Kind.DELIVER and label.parameters:
        return label.parameters[-1][1]
    return record


def is_compound(value: Value) -> bool:
    """True for a record or a tuple."""
    return is_record(value) or isinstance(value, tuple)


def looks_like_message(value: Value) -> bool:
    """True for a record or a tuple that has a type, a sender or a receiver."""
    return any(name in ROUTING_FIELDS or name in _SENDERS for name, _ in _fields(value))


def differs_in_content(own: Value, other: Value, label: Label) -> bool:
    """True if a message is of the same type as a step's `own`, and is for the same step."""
    ours = dict(_fields(own))
    theirs = dict(_fields(other))
    if own == other or type(own) is not type(other) or ours.keys() != theirs.keys():
        return False
    arguments = [value for _, value in label.parameters]
    routing = ROUTING_FIELDS.union(_SENDERS if own in arguments else ())
    different = (name for name in ours if ours[name] != theirs[name])
    return not any(name in routing or _is_among(ours[name], arguments) for name in different)


def _is_among(value: Value, values: list[Value]) -> bool:
    return any(type(value) is type(other) and value == other for other in values)


def _fields(message: Value) -> Iterator[tuple[str, Value]]:
    """Yield the named parts of a message. A text at the beginning of a tuple is its type."""
    if is_record(message):
        yield from record_fields(message)
    elif isinstance(message, tuple):
        for at, part in enumerate(message):
            yield "type" if at == 0 and isinstance(part, str) else str(at), part
    else:
        yield "value", message
