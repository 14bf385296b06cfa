"""The forms by which messages are known, and told apart."""

from __future__ import annotations

from collections.abc import Iterator

from quorate.language.base.kinds import Kind
from quorate.language.roles.table import Guess, Role, SpecRoles
from quorate.language.roles.words import WEAK_SENDERS
from quorate.language.values.core import Value
from quorate.language.values.labels import Label
from quorate.traces.formatting import is_record, record_fields
from quorate.traces.participants.messages import message_of

_HEAD = "#type"  # the text at the beginning of a tuple
_ROUTING = Role.TYPE_FIELDS, Role.RECEIVERS, Role.SENDERS


def named_message(label: Label) -> Value:
    """The record among a step's arguments or, in a delivery, the last of them; None if none."""
    record = message_of(label)
    if record is None and label.kind is Kind.DELIVER and label.parameters:
        return label.parameters[-1][1]
    return record


def is_compound(value: Value) -> bool:
    """True for a record or a tuple."""
    return is_record(value) or isinstance(value, tuple)


def looks_like_message(value: Value, roles: SpecRoles) -> bool:
    """True for a record or a tuple that has a type, a sender or a receiver."""
    names = [name for name, _ in _fields(value) if name not in WEAK_SENDERS]
    return _HEAD in names or any(roles.names(role, names) for role in _ROUTING)


def routing_guesses(own: Value, other: Value, label: Label, roles: SpecRoles) -> list[Guess] | None:
    """The guesses by which a message is for another step than a step's `own`.

    There are none if it differs only in content. None says that it is known to be for another.
    """
    ours = dict(_fields(own))
    theirs = dict(_fields(other))
    if own == other or type(own) is not type(other) or ours.keys() != theirs.keys():
        return None
    arguments = [value for _, value in label.parameters]
    different = [name for name in ours if ours[name] != theirs[name]]
    if _HEAD in different or any(_is_among(ours[name], arguments) for name in different):
        return None
    routing = (role for role in _ROUTING if role is not Role.SENDERS or own in arguments)
    found = [Guess(role, str(name)) for role in routing for name in roles.names(role, different)]
    return found if all(roles.guesses(role, [name]) for role, name in found) else None


def _is_among(value: Value, values: list[Value]) -> bool:
    return any(type(value) is type(other) and value == other for other in values)


def _fields(message: Value) -> Iterator[tuple[str, Value]]:
    """Yield the named parts of a message. A text at the beginning of a tuple is its type."""
    if is_record(message):
        yield from record_fields(message)
    elif isinstance(message, tuple):
        for at, part in enumerate(message):
            yield _HEAD if at == 0 and isinstance(part, str) else str(at), part
    else:
        yield "value", message
