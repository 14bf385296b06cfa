"""Interprets the steps of a trace as events at processes and messages between them."""

from __future__ import annotations

import re
from collections.abc import Callable, Container, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from quorate.language.ir.nodes import Kind
from quorate.language.roles.table import UNDECLARED, Role, SpecRoles
from quorate.language.roles.words import CONTENTS
from quorate.language.values.core import Node, Text, Value
from quorate.language.values.labels import Label
from quorate.language.values.tla import ModelNode, TlaRecord

from ..formatting import GenericRecord, is_record, record_fields, record_name, show, step_text
from ..trace import DATA, Trace, declared_in
from .actors import ANY_STEP, OF_THE_NETWORK, RECEIVER_OF, WITHOUT_NODE
from .copies import sendings_of_copies
from .messages import OF_MESSAGES, added_records, fields_of, named_values
from .messages import message_of as message_of
from .numbered import with_named_nodes

SYSTEM = "system"
"""The process of a step that names none, until the roles of its spec are known."""

OPAQUE = "#message"
"""The parameter that has the text of a message between free nodes."""


@dataclass(frozen=True)
class DiagramEvent:
    """A step in a diagram: at `target` alone, or a message from `source` to `target`."""

    target: str
    text: str
    kind: Kind
    source: str | None = None


Participants = Callable[[Label], DiagramEvent | None]
"""A spec-specific mapping from labels to events. Returning None falls back to `infer_event`."""


def events(
    labels: Iterable[Label], participants: Participants | None = None, roles: SpecRoles = UNDECLARED
) -> list[DiagramEvent]:
    """Return the event of each label, from `participants` or else from `infer_event`."""
    labels = list(labels)
    names = _names_of_processes(labels, roles)
    return [
        (participants and participants(label)) or infer_event(label, names, roles)
        for label in labels
    ]


def events_of(
    trace: Trace, participants: Participants | None = None, *, forbidden: bool = False
) -> list[DiagramEvent]:
    """The events of a trace, with its failing step and, if asked for, its `forbidden` one.

    A step is at its actor in the trace's roles, else at the receiver of its message, else at its
    first node. A message comes from the process whose step sent it. But a first node is only a
    guess, so a sender that the message names wins, unless a delivery to a node has sent it.
    """
    labels = [*trace.labels, *([] if trace.meta.trap is None else [trace.meta.trap.label])]
    labels += [trace.meta.forbidden] if forbidden and trace.meta.forbidden else []
    roles = trace.meta.roles
    declared = declared_in(roles)
    data = roles.get(DATA, "").split()
    named = [_without_data(label, data) for label in with_named_nodes(trace, labels)]
    inferred = events(labels if participants else named, participants, declared)
    found: list[DiagramEvent] = []
    for at, origin in enumerate(_origins(trace, labels)):
        label = labels[at]
        event = inferred[at]
        sending = None if origin is None else found[origin]
        actor = _actor(roles.get(label.action), named[at])
        if event.target == SYSTEM and not (actor or participants):
            actor = _receiver(roles, label, named[at], sending.target if sending else None)
            if sending and not actor and _is_reply(label, event, sending, declared):
                actor = event.source
        if event.target == SYSTEM:
            target = actor or _default_actor(roles, label, named[at])
        else:
            target = event.target if participants else actor or event.target
        is_guess = origin is None or not _is_delivery_to_node(labels[origin], inferred[origin])
        is_named = bool(participants) or (is_guess and _has_sender(label, declared))
        is_open = event.source == SYSTEM or (event.target == SYSTEM and not event.source)
        if sending and (is_open or not is_named):
            source: str | None = sending.target
        else:
            source = roles.get(ANY_STEP, SYSTEM) if event.source == SYSTEM else event.source
        text = event.text if participants else step_text(label)
        found.append(DiagramEvent(target, text, event.kind, None if source == target else source))
    return found


def _origins(trace: Trace, labels: Sequence[Label]) -> list[int | None]:
    """For each label, the index of the one that sent its message, or the original of its copy."""
    if not any(label.kind in OF_MESSAGES for label in labels):
        return [None] * len(labels)
    found: list[int | None] = []
    for label, step in zip(labels, copies_sent_in(trace, labels), strict=True):
        if step is None or label.kind not in OF_MESSAGES or _route(label):
            found.append(None)
        else:
            found.append(found[step - 1] if labels[step - 1].kind is Kind.DUPLICATE else step - 1)
    return found


def _is_delivery_to_node(label: Label, event: DiagramEvent) -> bool:
    has_ends = message_of(label) is not None or event.source is not None
    return has_ends and event.kind is Kind.DELIVER and event.target != SYSTEM


def _default_actor(roles: Mapping[str, str], label: Label, without_data: Label) -> str:
    """The process of a step that has no actor, receiver or node."""
    if roles and label.kind in OF_THE_NETWORK and not message_of(label):
        return "network"
    role = roles.get(WITHOUT_NODE + label.action)
    return _actor(role, without_data) or roles.get(ANY_STEP, SYSTEM)


def _actor(role: str | None, label: Label) -> str | None:
    """The argument or the message's node of that name, or else the role. No record takes a step."""
    arguments = _nodes_in_message(label) | dict(label.parameters)
    if role is None or role not in arguments:
        return role
    value = arguments[role]
    if isinstance(value, Node | str):
        return show(value)
    return f"{role} {value}" if type(value) is int else None


def _receiver(
    roles: Mapping[str, str], label: Label, without_data: Label, sender: str | None
) -> str | None:
    """The receiver of a message without an address. A node in it may be data, or the sender."""
    message = message_of(label)
    if message is None or label.kind not in OF_MESSAGES:
        return None
    role = roles.get(RECEIVER_OF + record_name(message))
    if role is None or role not in dict(fields_of(message)):
        return role
    node = _nodes_in_message(without_data).get(role)
    return None if node is None or show(node) == sender else show(node)


def _is_reply(label: Label, event: DiagramEvent, sending: DiagramEvent, roles: SpecRoles) -> bool:
    """True if the only node in a module's message is the one whose own message caused it.

    `event` has taken that node for the sender. A class has docstrings to name its receivers.
    """
    is_unsigned = isinstance(message_of(label), TlaRecord) and not _has_sender(label, roles)
    return is_unsigned and event.source is not None and event.source == sending.source


def _nodes_in_message(label: Label) -> dict[str, Value]:
    return {name: value for name, value in fields_of(message_of(label)) if isinstance(value, Node)}


def _has_sender(label: Label, roles: SpecRoles) -> bool:
    return any(name in roles.senders for name, _ in named_values(label))


def _has_field(record: Value, names: Container[str]) -> bool:
    return any(name in names for name, _ in fields_of(record))


def _without_data(label: Label, sets: Container[str]) -> Label:
    """A step without the nodes that are data, in its arguments and in the fields of its message."""

    def is_data(value: Value) -> bool:
        return isinstance(value, Node) and value.set_name in sets

    def cleaned(value: Value) -> Value:
        if not (is_record(value) and any(is_data(field) for _, field in fields_of(value))):
            return value
        kept = tuple(pair for pair in fields_of(value) if not is_data(pair[1]))
        return value if _route(label) else GenericRecord(record_name(value), kept)

    return replace(
        label,
        parameters=tuple(
            (name, cleaned(value))
            for name, value in label.parameters
            if is_record(value) or not (name in CONTENTS or is_data(value))
        ),
    )


def sent_in(trace: Trace, labels: Sequence[Label]) -> list[int | None]:
    """For each step, the last one before it that sent the message which it is about.

    A receiver that adds its message to another variable than the sender did only keeps it.
    The same goes for an earlier message that names its sender.
    """
    roles = declared_in(trace.meta.roles)
    sent: dict[Value, int] = {}
    networks = set[tuple[int, Value]]()
    found = []
    for number, label in enumerate(labels, start=1):
        message = message_of(label)
        found.append(sent.get(message))
        for variable, record in added_records(trace, number) if number < len(trace) else ():
            is_earlier = sent.get(record, number) < number and _has_field(record, roles.senders)
            is_received = label.kind is Kind.DELIVER and (record == message or is_earlier)
            if not is_received or (variable, record) in networks:
                networks.add((variable, record))
                sent[record] = number
    return found


def copies_sent_in(trace: Trace, labels: Sequence[Label]) -> list[int | None]:
    """As `sent_in`, but exact for messages that lack an end: their copies take different ways."""
    roles = declared_in(trace.meta.roles)
    found = sent_in(trace, labels)
    ambiguous = [
        index
        for index, label in enumerate(labels)
        if label.kind in OF_MESSAGES and (message := message_of(label)) is not None
        if not (_has_sender(label, roles) and _has_field(message, roles.receivers))
    ]
    exact = sendings_of_copies(trace, labels) if ambiguous else {}
    for index in ambiguous:
        found[index] = exact.get(index, found[index])
    return found


def _names_of_processes(labels: Iterable[Label], roles: SpecRoles) -> set[str]:
    """The strings that stand for processes; all others are payload.

    They are those that a step calls sender or receiver. A trace without types has plain strings for
    nodes, so there the parameters of steps count too.
    """
    found = set()
    for label in labels:
        found |= {value for _, value in label.parameters if type(value) is str}
        found |= {v for name, v in named_values(label) if name in roles.ends and isinstance(v, str)}
    return found


def lanes(found: Iterable[DiagramEvent]) -> list[str]:
    """The processes that take part: roles, then nodes with their numbers in order."""
    names = {name for one in found for name in (one.source, one.target) if name is not None}
    return sorted(names, key=lambda name: (name != SYSTEM, name[-1:].isdigit(), _natural(name)))


def infer_event(
    label: Label, names: Container[str] | None = None, roles: SpecRoles = UNDECLARED
) -> DiagramEvent:
    """Infer a label's event from the nodes in its parameters and its message.

    A delivery has a record parameter, the message, or names both ends in its own parameters. The
    sender is a field, else a parameter, among the senders of the `roles`. The receiver is one
    of their receivers, else the node among the parameters. If a message holds only one node,
    that is the sender. `names` are the strings that stand for nodes; by default all without a type.
    A message with a method `route` says itself from where to where it goes.
    """
    nodes = {
        name: show(value)
        for name, value in label.parameters
        if _is_node(value, names) and _may_act(name, value, roles)
    }
    message = message_of(label)
    if label.kind in OF_MESSAGES and (message is not None or _both_ends(nodes, roles)):
        source, target = _route(label) or _ends(message, nodes, names, roles)
        sender = None if source == target else source
        return DiagramEvent(target, step_text(label), label.kind, sender)
    return DiagramEvent(next(iter(nodes.values()), SYSTEM), step_text(label), label.kind)


def _route(label: Label) -> tuple[str, str] | None:
    """The ends that a message's method `route` returns, where None is the system."""
    try:
        source, target = message_of(label).route()  # type: ignore[union-attr]
    except Exception:  # noqa: BLE001 - there is none, or the user's means something else
        return None
    if not all(one is None or isinstance(one, Node) for one in (source, target)):
        return None
    return SYSTEM if source is None else show(source), SYSTEM if target is None else show(target)


def message_text(label: Label, event: DiagramEvent) -> str:
    """The label of a step's arrow: its message without the ends, or else its action."""
    message = message_of(label)
    if message is None:
        return str(dict(label.parameters).get(OPAQUE, label.action))
    ends = (event.source, event.target)
    numbers = [end.rpartition(" ")[2] for end in ends if end]
    rest = [
        (name, value)
        for name, value in record_fields(message)
        if not (name in UNDECLARED.ends and show(value) in numbers)
    ]
    if isinstance(message, TlaRecord):
        return show(TlaRecord(rest) or message)
    fields = [(name, show(value)) for name, value in rest]
    inner = ", ".join(f"{n}={text}" for n, text in fields if n in CONTENTS or text not in ends)
    return record_name(message) + (f"({inner})" if inner else "")


def _ends(
    message: Value | None, nodes: dict[str, str], names: Container[str] | None, roles: SpecRoles
) -> tuple[str, str]:
    fields = {name: show(value) for name, value in fields_of(message) if _is_node(value, names)}
    source = _first(roles.senders, fields) or _first(roles.senders, nodes)
    target = _first(roles.receivers, fields) or _first(roles.receivers, nodes)
    if target is None:
        target = next((one for one in nodes.values() if one != source), SYSTEM)
    if source is None:
        others = [n for name, n in fields.items() if n != target and name not in CONTENTS]
        source = others[0] if len(others) == 1 else SYSTEM
    return source, target


def _both_ends(nodes: dict[str, str], roles: SpecRoles) -> bool:
    return _first(roles.senders, nodes) is not None and _first(roles.receivers, nodes) is not None


def _first(names: tuple[str, ...], nodes: dict[str, str]) -> str | None:
    return next((nodes[name] for name in names if name in nodes), None)


def _is_node(value: Value, names: Container[str] | None) -> bool:
    if isinstance(value, ModelNode):
        return value.is_member
    if not isinstance(value, str):
        return isinstance(value, Node)
    return not isinstance(value, Text) if names is None else value in names


def _may_act(parameter: str, value: Value, roles: SpecRoles) -> bool:
    """False for a member of a set that the declared nodes leave out."""
    declared = roles.declared.get(Role.NODES)
    if declared is None or not isinstance(value, Node):
        return True
    return value.set_name in declared or parameter in declared


def _natural(name: str) -> list[tuple[int, str]]:
    parts = re.findall(r"\d+|\D+", name)
    return [(int(part), "") if part.isdigit() else (-1, part) for part in parts]
