"""Finds the nodes of a trace that are plain ints, and gives them names such as "node 3"."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from quorate.language.roles.table import UNDECLARED, SpecRoles
from quorate.language.roles.words import NODE_PARAMETER
from quorate.language.values.core import Node, Value
from quorate.language.values.labels import Label
from quorate.language.values.tla import (
    TlaFunction,
    TlaRecord,
    TlaSequence,
    TlaValues,
    entries_of,
    nodes_of,
)

from ..formatting import GenericRecord, is_record, record_fields, record_name, show
from ..state_edits import state_edits
from ..trace import Trace, declared_in
from .actors import NUMBERED, OF_THE_NETWORK
from .messages import OF_MESSAGES, fields_of, message_of, named_values, sent_by


def with_named_nodes(trace: Trace, labels: Sequence[Label]) -> list[Label]:
    """The steps with names for such nodes. A step's own node becomes its first parameter."""
    nodes = _NumberedNodes(trace, labels)
    if not nodes.are_present():
        return list(labels)
    return [nodes.named(number, label) for number, label in enumerate(labels, start=1)]


def plain_node(label: Label, roles: SpecRoles = UNDECLARED) -> Value | None:
    """The string or number that takes a step of a module, if its node is one of these."""
    nodes = {
        name: value
        for name, value in label.parameters
        if nodes_of(name) and value in nodes_of(name)
    }
    if label.kind in OF_MESSAGES:
        message = message_of(label)
        ends = {**nodes, **message} if isinstance(message, TlaRecord) else nodes
        receiver = next((ends[name] for name in roles.receivers if name in ends), None)
        if isinstance(receiver, int | str):
            return receiver
    return next(iter(nodes.values()), None)


class _NumberedNodes:
    """The evidence in a trace of which ints are nodes."""

    def __init__(self, trace: Trace, labels: Sequence[Label]) -> None:
        self._trace = trace
        self._labels = labels
        self._roles = declared_in(trace.meta.roles)
        self._crashing = trace.meta.roles.get(NUMBERED, "")
        self._ends = [
            value
            for label in labels
            if label.kind in OF_MESSAGES
            for name, value in named_values(label)
            if name in self._roles.ends
        ]
        self._has_messages = any(type(value) is int for value in self._ends)
        self._senders: dict[int, int] = {}
        self._parameters: list[str] = []
        self._variables: set[str] = set()
        if self._has_messages:
            self._follow_messages()
        self._noun = self._crashing or _common_noun(labels)
        self._keyed = set(_keyed_actions(trace))

    def are_present(self) -> bool:
        """False if the spec's node sets take the places in which ints could be nodes."""
        values = self._ends or [value for label in self._labels for _, value in named_values(label)]
        return bool(self._crashing) or self._has_messages or not any(map(_is_name, values))

    def _follow_messages(self) -> None:
        """Note each step's sender, the parameters that equal it, and the variables by node."""
        agrees: dict[str, bool] = {}
        for number, label in enumerate(self._trace.labels, start=1):
            sent = [fields_of(message) for message in sent_by(self._trace, number)]
            senders = {_first(self._roles.senders, fields) for fields in sent}
            if label.kind in OF_MESSAGES:
                node = _first(self._roles.receivers, named_values(label))
            elif len(senders) == 1 and (node := senders.pop()) is not None:
                self._senders[number] = node
                for name, value in _ints(label).items():
                    agrees[name] = agrees.get(name, True) and value == node
            else:
                continue
            self._variables |= {name for name, index in self._entries(number) if index == node}
        self._parameters = [name for name, is_sender in agrees.items() if is_sender]

    def _entries(self, number: int) -> Iterator[tuple[str, int]]:
        """Yield the variable and the index of each entry that a step changes."""
        if number < len(self._trace):
            for edit in state_edits(self._trace.named(number - 1), self._trace.named(number)):
                if found := re.match(r"(\w+)\[(-?\d+)\]", edit.field):
                    yield found[1], int(found[2])

    def named(self, number: int, label: Label) -> Label:
        """The step of that number with names for its nodes."""
        parameters = label.parameters
        if self._has_messages or self._crashing:
            parameters = tuple(self._named_value(*pair) for pair in parameters)
        role = self._trace.meta.roles.get(label.action, "")
        if type(taker := dict(parameters).get(role)) is int:
            parameters = tuple(
                (dict(parameters) | {role: f"{self._noun_of(role)} {taker}"}).items()
            )
        has_node = any(isinstance(value, Node) for _, value in label.parameters)
        if not has_node and (actor := self._actor(number, label)):
            parameters = ((NUMBERED, actor), *parameters)
        return replace(label, parameters=parameters)

    def _noun_of(self, parameter: str) -> str:
        """The word for the numbers of a parameter that takes a step. `i` is none."""
        noun = NODE_PARAMETER.fullmatch(parameter)
        is_node = parameter in self._parameters or (noun and noun[1] != "client")
        if len(parameter) <= 2 or parameter == "self" or (self._has_messages and is_node):
            return self._noun
        return noun[1] if noun else parameter

    def _named_value(self, name: str, value: Value) -> tuple[str, Value]:
        if type(value) is int and name in (self._crashing, *self._roles.ends):
            return name, f"{self._noun} {value}"
        if is_record(value):
            fields = tuple(self._named_value(*pair) for pair in record_fields(value))
            if fields != record_fields(value):
                return name, GenericRecord(record_name(value), fields)
        return name, value

    def _actor(self, number: int, label: Label) -> str | None:
        ints = _ints(label)
        if label.kind in OF_THE_NETWORK or self._crashing in ints:
            return None
        if number in self._senders:
            return f"{self._noun} {self._senders[number]}"
        key = plain_node(label, self._roles)
        if key is None and label.action in self._keyed and label.parameters:
            _, key = label.parameters[0]
        if key is not None and label.kind not in OF_MESSAGES:
            return f"{self._noun} {key}" if type(key) is int else show(key)
        for name, value in ints.items():
            noun = NODE_PARAMETER.fullmatch(name)
            if noun and not self._has_messages:
                return f"{noun[1]} {value}"
            if name in self._parameters or (noun and noun[1] != "client"):
                return f"{self._noun} {value}"
        if not self._has_messages:
            return None
        changed = {index for name, index in self._entries(number) if name in self._variables}
        for name, value in ints.items():
            if name not in self._roles.senders and (
                label.kind in OF_MESSAGES or changed == {value}
            ):
                return f"{self._noun} {value}"
        return None


def _keyed_actions(trace: Trace) -> Iterator[str]:
    """Yield the actions of a module that change a function at their first argument."""
    for label, before, after in zip(trace.labels, trace.states, trace.states[1:], strict=False):
        if not (isinstance(label.parameters, TlaValues) and label.parameters):
            continue
        _, key = label.parameters[0]
        changed = (
            _entry(old, key) != _entry(new, key) for old, new in zip(before, after, strict=True)
        )
        if isinstance(key, int | str) and not isinstance(key, bool) and any(changed):
            yield label.action


def _entry(function: Value, key: Value) -> Value | None:
    return (
        entries_of(function).get(key) if isinstance(function, TlaFunction | TlaSequence) else None
    )


def _common_noun(labels: Sequence[Label]) -> str:
    """The word for the ends of messages. Clients talk to others, so that one does not fit."""
    matches = (NODE_PARAMETER.fullmatch(name) for label in labels for name in _ints(label))
    nouns = {found[1] for found in matches if found}
    return min(nouns) if len(nouns) == 1 and "client" not in nouns else "node"


def _ints(label: Label) -> dict[str, int]:
    return {name: value for name, value in label.parameters if type(value) is int}


def _first(names: Sequence[str], fields: Sequence[tuple[str, Value]]) -> int | None:
    ints = {name: value for name, value in fields if type(value) is int}
    return next((ints[name] for name in names if name in ints), None)


def _is_name(value: Value) -> bool:
    """True for a node. A trace without types has plain strings for them."""
    return isinstance(value, Node) or type(value) is str
