"""The field of a message with which an event's `node` is compared.

It is `to`, unless the manifest lists others as `receivers` under `[roles]`. If the parameters
supply an action's node, `node` may be any name. But a delivery whose only node is its message's
receiver cannot be at another node of that set.
"""

from __future__ import annotations

from collections.abc import Container, Iterator
from dataclasses import replace

from quorate.language.instance import Instance
from quorate.language.ir.types import NodeType, RecordType, Type, UnionType
from quorate.language.roles.table import Role
from quorate.language.values.core import Node
from quorate.support.omissions import Omission

from .patterns import ExactPattern, FieldsPattern, OneOfPattern, Pattern

_DEFAULT = "to"
"""The format of logs gives this field its meaning, so it is no guess."""


class Receivers:
    """The receivers of one spec, and the effects that their names have had on one log."""

    def __init__(self, instance: Instance) -> None:
        self._universe = instance.universe
        self._roles = instance.roles
        self._is_declared = Role.RECEIVERS in self._roles.declared
        is_strict = instance.compiled and not self._is_declared
        self._names = (_DEFAULT,) if is_strict else self._roles.receivers
        self.used: set[str] = set()
        self.passed_over: set[str] = set()
        """The fields that hold nodes, in steps where an event's node was compared with nothing."""

    def among(self, fields: Container[object]) -> str:
        """The receiver among the fields of a message; empty if it has none."""
        name = next((name for name in self._names if name in fields), "")
        if name:
            self.used.add(name)
        return name

    def node_type(self, kind: Type) -> NodeType | None:
        """The type of a message's receiver, if all its variants agree on one."""
        variants = (dict(record.fields) for record in _records(kind))
        found = {fields.get(self.among(fields)) for fields in variants}
        receiver = found.pop() if len(found) == 1 else None
        return receiver if isinstance(receiver, NodeType) else None

    def pass_over(self, kind: Type, node: str, told: Pattern | None) -> None:
        """Note the fields of a message that could hold a node, unless all are logged to hold it."""
        holders = {
            name: peer
            for record in _records(kind)
            for name, field in record.fields
            if isinstance(field, NodeType)
            for peer in self._universe.nodes[field.sort.name]
            if peer.name == node
        }
        if not all(_is_logged_as(told, name, peer) for name, peer in holders.items()):
            self.passed_over.update(holders)

    def received(self, kind: Type, node: ExactPattern, told: Pattern | None) -> Pattern:
        """The pattern of a received message. Its destination defaults to the node."""
        match told, kind:
            case FieldsPattern(parts, record), _ if record is not None:
                to = self._of_record(kind, record)
                return told if to in dict(parts) else FieldsPattern((*parts, (to, node)), record)
            case None, UnionType(variants):
                return OneOfPattern(tuple(self.received(one, node, None) for one in variants))
            case None, RecordType(name):
                return self.received(kind, node, FieldsPattern((), self._universe.records[name]))
            case OneOfPattern(patterns), _:
                return OneOfPattern(tuple(self.received(kind, node, one) for one in patterns))
        assert told is not None
        return told

    def _of_record(self, kind: Type, record: type) -> str:
        own = (x for x in _records(kind) if self._universe.records[x.name] is record)
        return self.among(dict(next(own).fields))

    def addressed(self, message: Pattern, node: ExactPattern) -> Pattern:
        """Restrict the pattern of a received message to those whose receiver can be this node."""
        match message:
            case ExactPattern(value):
                to = self.among([name for name in self._names if hasattr(value, name)])
                if getattr(value, to) == node.value:
                    return message
            case FieldsPattern(parts, kind):
                fields = dict(parts)
                to = self.among(fields)
                if fields[to].admits(node.value):
                    return FieldsPattern(tuple((fields | {to: node}).items()), kind)
            case OneOfPattern(patterns):
                return OneOfPattern(tuple(self.addressed(one, node) for one in patterns))
        return OneOfPattern(())

    def guesses(self, *, is_refused: bool) -> Iterator[Omission]:
        """Yield the guesses on which a log's verdict may have turned."""
        if self._is_declared:
            return
        used = sorted(self.used)
        if is_refused:
            for name in sorted(self.used - {_DEFAULT}):
                effect = "its events have to be at that node"
                yield replace(self._roles.doubt(Role.RECEIVERS, name, effect, used), is_doubt=False)
            return
        for name in sorted(self.passed_over.difference(self._roles.declared.get(Role.SENDERS, ()))):
            effect = "no event's node was compared with it"
            yield self._roles.unrecognised(Role.RECEIVERS, name, effect, used)


def _is_logged_as(message: Pattern | None, field: str, node: Node) -> bool:
    match message:
        case ExactPattern(value):
            return getattr(value, field, node) == node
        case FieldsPattern(parts):
            return dict(parts).get(field) == ExactPattern(node)
    return False


def _records(kind: Type) -> tuple[RecordType, ...]:
    if isinstance(kind, UnionType):
        return kind.variants
    return (kind,) if isinstance(kind, RecordType) else ()
